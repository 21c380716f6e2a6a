/** Follows the value and the availability of one entity, and keeps them in the plexus. */

import type { DropReason } from "../../core/incident.ts";
import { Alarm } from "../../io/alarm.ts";
import { systemClock } from "../../io/clock.ts";
import { ClosedError, CodecError } from "../../util/errors.ts";
import { because } from "../../util/text/failure-reason.ts";
import type { DeviceHost } from "../host.ts";
import { silentMsOf } from "../silence-limit.ts";
import type { Definition, DeviceInfo, Source } from "./definition.ts";
import type { Value } from "./platforms.ts";
import type { Report } from "./targets.ts";
import { notDefined } from "./template/operations.ts";
import { NoValueError, UnknownStateError } from "./template/values.ts";
import type { Payload, Topics } from "./topics.ts";
import { Entity, Reading } from "./types.ts";

export interface EntityHost {
  readonly host: DeviceHost;
  readonly topics: Topics;
  /** The silence limit; infinite if the user has set none. */
  readonly staleAfterMs: number;
  /** Set at the first `ClosedError`, which spares the other entities theirs. */
  isPlexusClosed: boolean;
  deviceOf(definition: Definition): DeviceInfo;
  /** The entities of the same device. */
  siblingsOf(definition: Definition): Iterable<TrackedEntity>;
  /** Asks for a call of `refresh`. */
  changed(entity: TrackedEntity): void;
}

export class TrackedEntity {
  /** How often its device has been reported offline. */
  outageCount = 0;
  report: Report | undefined;
  readonly #owner: EntityHost;
  #definition: Definition;
  #unlisten: readonly (() => void)[] = [];
  /** As last known. */
  #availability = new Availability(0, "all");
  /** From the messages of the current connection alone. */
  #currentAvailability = this.#availability;
  #value: Value = null;
  /** Why the value is null, if Home Assistant may have one. */
  #problem: string | undefined;
  /** The payload that gave the value, and what it said. `off_delay` does not change it. */
  #source: (Pick<Payload, "isReplay" | "arrival"> & { readonly value: Value }) | undefined;
  /** Messages up to this serial number were sent in an earlier unit. */
  #oldUnitSerial = -1;
  /** True if an earlier value was replayed. The device may have returned to it during an outage. */
  #isInDoubt = false;
  /** True if a live message has given the value, on the current connection. */
  #isLive = false;
  /** True if the config has arrived on the current connection. */
  #isAnnounced = true;
  /** When a live message or a command gave the value. Undefined if its age is unknown. */
  #heardMs: number | undefined;
  /** When its device last reported a measurement. Undefined if it has reported none. */
  #measuredMs: number | undefined;
  #alarm: Alarm | undefined;
  /** What the plexus has. */
  #kept: { isOutdated: boolean; isStale: boolean } | undefined;
  readonly #reported = new Set<DropReason>();
  readonly #limitChanged = (): void => {
    this.#setAlarm();
    this.#owner.changed(this);
  };

  constructor(owner: EntityHost, definition: Definition) {
    this.#owner = owner;
    this.#definition = definition;
    this.#problem = definition.initialProblem;
    owner.host.others?.watchers.add(this.#limitChanged);
    this.#listen();
  }

  get definition(): Definition {
    return this.#definition;
  }

  /** Whether Home Assistant would send it a command. */
  get isAvailable(): boolean {
    return this.#owner.host.broker.isConnected && this.#availability.isAvailable;
  }

  get #isFresh(): boolean {
    if (!this.isAvailable || this.#expiresMs <= systemClock.nowMs()) return false;
    if (this.#isLive) return true;
    if (this.#isInDoubt) return false;
    // A replayed value may be of any age, unless its device is known to be online.
    const hasTopics = this.#definition.availability.length > 0;
    return (
      this.#isAnnounced &&
      (hasTopics ? this.#currentAvailability.isAvailable : this.#value === null)
    );
  }

  get #expiresMs(): number {
    const { expireAfterMs } = this.#definition;
    if (expireAfterMs === 0) return this.#silentMs;
    const arrivalMs = this.#source?.arrival.arrivalMs ?? Number.NEGATIVE_INFINITY;
    return Math.min(arrivalMs + expireAfterMs, this.#silentMs);
  }

  /** Other entities report only changes, so their own silence means nothing. */
  get #isMeasurement(): boolean {
    const { neuron, description } = this.#definition;
    return neuron === Reading && description.command === undefined;
  }

  /** When the silence limit is reached. A replay may be of any age, and so does not count. */
  get #silentMs(): number {
    const { host, staleAfterMs: ownMs } = this.#owner;
    const staleAfterMs = Math.min(ownMs, host.others?.staleAfterMs ?? ownMs);
    // An unknown value claims nothing that could be outdated.
    if (staleAfterMs === Infinity && this.#value === null) return Infinity;
    const reports = {
      isMeasurement: this.#isMeasurement,
      heardMs: this.#heardMs,
      measuredMs: this.#measuredMs,
      periodMs: this.#definition.expireAfterMs,
    };
    return silentMsOf(reports, staleAfterMs);
  }

  /** A live measurement shows that the whole device works. */
  #noteMeasurement(atMs: number): void {
    for (const each of this.#owner.siblingsOf(this.#definition)) {
      if (each.#isMeasurement) continue;
      each.#measuredMs = atMs;
      each.#setAlarm();
      if (each.#kept?.isStale === true) this.#owner.changed(each);
    }
  }

  get #turnsOffMs(): number {
    const { offDelayMs } = this.#definition;
    if (offDelayMs === 0 || this.#value !== true) return Number.POSITIVE_INFINITY;
    return (this.#source?.arrival.arrivalMs ?? 0) + offDelayMs;
  }

  /** Applies a changed config. The value stays if it has the same type, topic and unit. */
  redefine(definition: Definition): void {
    const old = this.#definition;
    if (old.neuron !== definition.neuron) this.withdraw();
    const isRelabeled = unitOf(old) !== undefined && unitOf(old) !== unitOf(definition);
    if (old.state?.topic !== definition.state?.topic) this.#oldUnitSerial = -1;
    else if (isRelabeled) this.#oldUnitSerial = this.#owner.topics.lastSerial;
    if (meaningOf(old) !== meaningOf(definition)) {
      if (this.#value !== null) this.#problem = "its config has changed since its last value";
      this.#value = null;
      this.#source = undefined;
      this.report = undefined;
      this.#heardMs = undefined;
      this.#isInDoubt = false;
      this.#isLive = false;
    }
    if (this.#source === undefined) this.#problem ??= definition.initialProblem;
    this.#definition = definition;
    this.#isAnnounced = true;
    this.#reported.clear();
    this.#listen();
    this.#setAlarm();
    this.outdate();
  }

  /** The same config has arrived again. */
  confirm(): void {
    this.#isAnnounced = true;
    this.#owner.changed(this);
  }

  /** The description or the value has changed, without a message for handlers. */
  outdate(): void {
    if (this.#kept) this.#kept.isOutdated = true;
    this.#owner.changed(this);
  }

  connectionLost(): void {
    const { availability, availabilityMode } = this.#definition;
    this.#currentAvailability = new Availability(availability.length, availabilityMode);
    this.#isLive = false;
    this.#isAnnounced = false;
    if (this.#kept) this.refresh();
  }

  /** Takes the value of a command, for an entity that does not report its state. */
  assume(value: Value): void {
    this.#value = value;
    this.#problem = undefined;
    this.#isLive = true;
    this.#heardMs = systemClock.nowMs();
    this.#setAlarm();
    this.#transmit();
  }

  /** Updates the plexus, if it does not have the current value and staleness. */
  refresh(): void {
    const isStale = !this.#isFresh;
    const kept = this.#kept;
    if (kept?.isOutdated === false && kept.isStale === isStale) return;
    const { sender } = this.#owner.host;
    const { neuron, description } = this.#definition;
    const replay = { isStale, heardMs: this.#heardMs, isUnknown: this.#source === undefined };
    this.#keep(isStale, () => {
      if (isStale && kept?.isOutdated === false) sender.markStale(neuron, description.entity);
      else sender.keepStored(neuron, this.#message(), replay);
    });
  }

  withdraw(): void {
    const { neuron, description } = this.#definition;
    if (this.#kept)
      this.#keep(false, () => this.#owner.host.sender.withdraw(neuron, description.entity));
    this.#kept = undefined;
  }

  close(): void {
    this.#owner.host.others?.watchers.delete(this.#limitChanged);
    this.#alarm?.set(undefined);
    for (const unlisten of this.#unlisten) unlisten();
  }

  #listen(): void {
    const { topics } = this.#owner;
    const { availability, availabilityMode, state, otherStates } = this.#definition;
    const old = this.#unlisten;
    this.#availability = new Availability(availability.length, availabilityMode);
    this.#currentAvailability = new Availability(availability.length, availabilityMode);
    const added = availability.map((source, index) =>
      topics.listen(source.topic, (payload) => {
        const isOnline = this.#read(source, payload);
        if (typeof isOnline !== "boolean") return;
        if (!isOnline && !payload.isReplay) this.outageCount += 1;
        this.#availability.set(index, isOnline);
        this.#currentAvailability.set(index, isOnline);
        this.#owner.changed(this);
      }),
    );
    for (const source of state ? [state, ...otherStates] : [])
      added.push(
        topics.listen(source.topic, (payload, isNews) => this.#receive(source, payload, isNews)),
      );
    this.#unlisten = added;
    // Afterwards, so that a topic of both configs stays subscribed.
    for (const unlisten of old) unlisten();
  }

  #receive(state: Source<Value>, payload: Payload, isNews: boolean): void {
    if (payload.arrival.serial <= this.#oldUnitSerial) return;
    // An empty message deletes a retained one. Otherwise the platform decides what it means.
    const isDeleted = payload.value === "" && this.#source?.isReplay === true;
    const given = isDeleted ? new NoValueError("it was cleared") : this.#read(state, payload);
    const value = given instanceof UnknownStateError ? null : given;
    if (value === undefined) return;
    const { isReplay, arrival } = payload;
    const old = this.#source;
    if (!isNews && old !== undefined) {
      const isSame = value === old.value;
      const isKnown = arrival.serial === old.arrival.serial;
      // A known message is read again only if a changed config gives it another meaning.
      if (arrival.serial < old.arrival.serial || (isKnown && isSame)) {
        if (isKnown || arrival.isSuperseded) this.#isInDoubt = !isSame && !this.#isLive;
        this.#owner.changed(this);
        return;
      }
    }
    this.#isInDoubt = false;
    this.#value = value;
    this.#problem = given instanceof UnknownStateError ? given.message : undefined;
    this.#source = { isReplay, arrival, value };
    const isReread = arrival.serial === old?.arrival.serial;
    this.#isLive = !isReplay || (this.#isLive && isReread);
    const { cachedMs } = payload;
    if (!isReread) this.#heardMs = isReplay ? undefined : (cachedMs ?? arrival.arrivalMs);
    const changedMs = this.report?.value === value ? this.report.changedMs : systemClock.nowMs();
    this.report = { value, heardMs: this.#heardMs, changedMs };
    if (isNews && this.#isMeasurement) this.#noteMeasurement(cachedMs ?? arrival.arrivalMs);
    this.#setAlarm();
    if (isNews) this.#transmit();
    // A message has no age, so a cached state is then kept with its own.
    if (!isNews || cachedMs !== undefined) this.outdate();
  }

  #read<T>(source: Source<T>, payload: Payload): T | UnknownStateError | undefined {
    try {
      return source.read(payload, this.#value);
    } catch (cause) {
      const isIgnored =
        cause === notDefined || cause instanceof NoValueError || payload.value === "";
      if (!isIgnored) this.#drop("undecodable", `cannot read a message of ${source.topic}`, cause);
      return cause instanceof UnknownStateError ? cause : undefined;
    }
  }

  #transmit(): void {
    if (!this.#isFresh) {
      this.outdate();
      return;
    }
    this.#keep(false, () => {
      // Devices cannot be slowed down. The plexus limits how many senders wait.
      const wait = this.#owner.host.sender.transmit(this.#definition.neuron, this.#message());
      wait?.catch((cause: unknown) => this.#drop("queue-full", "was not delivered", cause));
    });
  }

  #keep(isStale: boolean, change: () => unknown): void {
    if (this.#owner.isPlexusClosed) return;
    const previous = this.#kept;
    // Set first, because a handler may cause the next change.
    this.#kept = { isOutdated: false, isStale };
    try {
      change();
    } catch (cause) {
      this.#kept = previous && { ...previous, isOutdated: true };
      this.#owner.isPlexusClosed = cause instanceof ClosedError;
      this.#drop("unsendable", "cannot be kept", cause);
    }
  }

  #message(): object {
    const { neuron, description } = this.#definition;
    const device = this.#owner.deviceOf(this.#definition);
    const name = [device.device, description.name].filter(Boolean).join(" ") || description.entity;
    const value = neuron === Entity ? undefined : this.#value;
    // The spread keeps this order of fields, so that the value is easy to find in a terminal.
    const first: object = { entity: description.entity, name, value };
    const problem = description.problem ?? (value === null ? this.#problem : undefined);
    return { ...first, ...description, ...device, name, problem };
  }

  #setAlarm(): void {
    const expiresMs =
      this.#expiresMs > systemClock.nowMs() ? this.#expiresMs : Number.POSITIVE_INFINITY;
    const deadlineMs = Math.min(expiresMs, this.#turnsOffMs);
    if (this.#alarm === undefined && Number.isFinite(deadlineMs)) {
      this.#alarm = new Alarm(systemClock, () => this.#wake());
      this.#alarm.unref();
    }
    this.#alarm?.set(deadlineMs);
  }

  #wake(): void {
    if (this.#turnsOffMs <= systemClock.nowMs()) {
      this.#value = false;
      if (this.#isLive) this.#transmit();
      else this.outdate();
    }
    this.#setAlarm();
    this.#owner.changed(this);
  }

  /** Counts every loss, and reports the first of each kind. */
  #drop(reason: DropReason, what: string, cause: unknown): void {
    if (cause instanceof ClosedError) return;
    const { host } = this.#owner;
    if (this.#reported.has(reason)) {
      host.dropped(reason);
      return;
    }
    this.#reported.add(reason);
    const { entity } = this.#definition.description;
    host.dropped(
      reason,
      new CodecError(because(`${entity} ${what}`, cause), { details: { entity } }),
    );
  }
}

function meaningOf(definition: Definition): string {
  return JSON.stringify([definition.neuron.name, definition.state?.topic, unitOf(definition)]);
}

function unitOf({ description }: Definition): unknown {
  return "unit" in description ? description.unit : undefined;
}

/** Combines the availability topics of one entity. */
class Availability {
  readonly #mode: string;
  /** By topic; undefined until a message arrives, which counts as offline. */
  readonly #online: (boolean | undefined)[];
  #latest = false;

  constructor(topicCount: number, mode: string) {
    this.#mode = mode;
    this.#online = new Array<boolean | undefined>(topicCount).fill(undefined);
  }

  /** An entity without availability topics is always available. */
  get isAvailable(): boolean {
    if (this.#online.length === 0 || this.#mode === "all") return this.#online.every(Boolean);
    return this.#mode === "any" ? this.#online.includes(true) : this.#latest;
  }

  set(index: number, isOnline: boolean): void {
    this.#online[index] = isOnline;
    this.#latest = isOnline;
  }
}
