/** The adapter's side of `FailSafe`: holds an entity at its sender's value, and at the fallback when the sender has gone. */

import type { Neuron } from "../../core/neuron.ts";
import type { State } from "../../core/state.ts";
import type { Subscription } from "../../core/subscription.ts";
import { background, type ClockTimer, nextRealTask, systemClock } from "../../io/clock.ts";
import { ClosedError, TransportError, UsageError } from "../../util/errors.ts";
import { because } from "../../util/text/failure-reason.ts";
import type { Wait } from "../../util/waiting/wait.ts";
import { type AnyCommand, type PreparedCommand, prepare, refuse } from "./commands.ts";
import { ArmFallback, Fallback, FallbackLease, silenceMsMax } from "./fallback-types.ts";
import { entitiesMax } from "./limits.ts";
import { type Demand, Output } from "./output.ts";
import type { Value } from "./platforms.ts";
import type { Targets } from "./targets.ts";
import { SetFlag, SetNumber, SetText } from "./types.ts";
import { type Observation, reports, type WantedValue } from "./wanted-value.ts";

const checkIntervalMs = 250;
/** A closing adapter waits this long for its devices: enough for one repeat, and less than the default `lingerMs`. */
const closingMs = 1_500;
const closingIntervalMs = 20;
/** A broker may take this long to notice that a device has gone. */
const outageNoticedMs = 300_000;
const commands = new Map<string, Neuron>(
  [SetFlag, SetNumber, SetText].map((neuron) => [neuron.typeName, neuron]),
);

interface Armed {
  /** As last published. */
  state: Fallback;
  demand: Demand;
  readonly output: Output;
  readonly neuron: Neuron;
  /** By value, for the times when the entity is offline or no longer announced. */
  readonly prepared: ReadonlyMap<Value, PreparedCommand>;
  readonly canReport: boolean;
  /** True if the sender is in the adapter's own plexus. */
  readonly isLocal: boolean;
  /** The lease may arrive after the request, until this time. */
  leaseDueMs: number;
  /** Why the fallback is wanted. */
  trigger?: string;
  /** At the last attempt to send. */
  sent: Observation;
  /** True once the device has the fallback. From then on, a person may switch it. */
  hasFired?: boolean;
  /** Only the first failure to send is reported. */
  hasFailed?: boolean;
  /** When its status was withdrawn. Its rest still holds, and its device still gets the fallback. */
  withdrawnMs?: number | undefined;
}

/** By plexus: its adapters, which share one handler, since a plexus has one for each question. */
const groups = new Map<string, { members: Set<Fallbacks>; responder: Subscription | undefined }>();

export class Fallbacks {
  readonly #targets: Targets;
  /** By entity. Those that have fired stay, for their rest time. */
  readonly #armed = new Map<string, Armed>();
  readonly #started: () => Wait;
  readonly #leases: State<FallbackLease> | undefined;
  #timer: Pick<ClockTimer, "cancel"> | undefined;
  #isClosing = false;

  /** @param started Returns a promise while the retained configs are being read. */
  constructor(targets: Targets, started: () => Wait) {
    this.#targets = targets;
    this.#started = started;
    const { sender } = targets.host;
    const members = groups.get(sender.id)?.members ?? new Set<Fallbacks>();
    const responder =
      groups.get(sender.id)?.responder ??
      sender.answer(ArmFallback, async (request, call) => {
        for (const each of members) await each.#started();
        call.signal.throwIfAborted();
        const { entity, lease } = request;
        const owner = [...members].find((each) => each.#targets.get(entity) !== undefined);
        if (owner !== undefined) return await owner.#arm(request, call.sender);
        // No incident, since the entity may belong to the broker of another adapter.
        return { entity, lease, status: "unknown", reason: "no such entity is announced" };
      });
    groups.set(sender.id, { members: members.add(this), responder });
    this.#leases = responder && sender.state(FallbackLease);
    this.#leases?.on("change", () => this.#check());
  }

  /**
   * Withdraws the status of a triggered fallback, until a controller arms it again.
   * Does nothing unless the plexus with this id has its adapter in this process.
   */
  static withdraw(plexusId: string, entity: string): void {
    for (const each of groups.get(plexusId)?.members ?? []) {
      const armed = each.#armed.get(entity);
      if (armed?.trigger === undefined) continue;
      armed.withdrawnMs = systemClock.nowMs();
      each.#targets.host.sender.withdraw(Fallback, entity);
    }
  }

  /** Fires all fallbacks. Resolves when the devices have them, or after `closingMs`. */
  fireAll(): Wait {
    this.#isClosing = true;
    if (this.#unfired().length === 0) return undefined;
    for (const armed of this.#unfired()) this.#fire(armed, "the adapter has closed");
    return this.#untilFired(systemClock.nowMs() + closingMs);
  }

  async #untilFired(endsMs: number): Promise<void> {
    const { broker } = this.#targets.host;
    while (this.#unfired().length > 0 && broker.isConnected && systemClock.nowMs() < endsMs) {
      await nextRealTask(closingIntervalMs);
      this.#check();
    }
  }

  /** Refuses a command without a fallback if it would start a resting device. @returns True if it has. */
  refuseEarlyStart(neuron: Neuron, { entity, value }: AnyCommand): boolean {
    const armed = this.#armed.get(entity);
    if (armed === undefined || value === armed.demand.fallback) return false;
    const seen = this.#observe(entity, armed.canReport);
    if (!armed.output.forbidsStart(armed.demand, seen, !armed.hasFired)) return false;
    const why = `a FailSafe with a rest time of ${armed.demand.restMs / 1_000} s holds it at its fallback`;
    refuse(this.#targets, neuron, entity, { reason: "resting", why });
    return true;
  }

  #unfired(): Armed[] {
    return [...this.#armed.values()].filter(({ hasFired }) => !hasFired);
  }

  close(): void {
    this.#isClosing = true;
    this.#timer?.cancel();
    const { id } = this.#targets.host.sender;
    const group = groups.get(id);
    if (group?.members.delete(this) && group.members.size === 0) {
      group.responder?.unsubscribe();
      groups.delete(id);
    }
    this.#leases?.close();
    for (const entity of this.#unfired().map(({ state }) => state.entity)) {
      const text = `the fallback value of ${entity} may not have reached its device: the adapter has closed`;
      this.#targets.host.dropped("closed", new ClosedError(text, { details: { entity } }));
    }
    this.#armed.clear();
  }

  async #arm(request: ArmFallback, requester: string | undefined): Promise<Fallback> {
    const { entity, lease } = request;
    const targets = this.#targets;
    const { sender } = targets.host;
    const neuron = commands.get(request.command);
    if (neuron === undefined) throw new UsageError("this command takes no fallback value");
    const before = this.#armed.get(entity);
    const refused = (reason: string): Fallback => {
      // The sender no longer wants the value that is in effect.
      const current = this.#armed.get(entity);
      if (current?.state.lease === lease) this.#fire(current, reason);
      return { entity, lease, status: "refused", reason };
    };
    // Only a request in a session is known not to be late.
    if (requester === undefined) return refused("its sender does not use FailSafe");
    if (this.#isClosing) return refused("the adapter is closing");
    if (before === undefined && this.#armed.size >= entitiesMax)
      return refused(`the adapter is limited to ${entitiesMax} fallbacks`);
    const demand: Demand = {
      value: JSON.parse(request.valueAfterRest ?? request.value) as Value,
      fallback: JSON.parse(request.fallback) as Value,
      restMs: request.restMs ?? 0,
    };
    const command = prepare(targets, neuron, { entity, value: demand.value });
    const fallback = prepare(targets, neuron, { entity, value: demand.fallback });
    if ("why" in command) return refused(refuse(targets, neuron, entity, command));
    if ("why" in fallback) return refused(refuse(targets, neuron, entity, fallback));
    const canReport = targets.get(entity)?.definition.state !== undefined;
    const seen = this.#observe(entity, canReport);
    const armed: Armed = {
      state: { ...before?.state, entity, lease, status: "not-armed" },
      demand,
      output: before?.output ?? new Output(demand, seen),
      neuron,
      prepared: new Map([
        [demand.value, command],
        [demand.fallback, fallback],
      ]),
      canReport,
      sent: seen,
      isLocal: requester === sender.id,
      leaseDueMs: seen.nowMs + silenceMsMax,
    };
    // Armed first, because a command that the broker does not confirm may still have arrived.
    this.#armed.set(entity, armed);
    const wanted = armed.output.decide(demand, seen);
    const sent = this.#send(armed, wanted, seen);
    const state = stateOf(armed, wanted, seen);
    this.#publish(armed, state);
    this.#check();
    try {
      await sent;
      return armed.trigger === undefined ? armed.state : state;
    } catch (cause) {
      const why = because("the broker did not confirm it", cause);
      return refused(refuse(targets, neuron, entity, { reason: "not-sent", why }));
    }
  }

  #observe(entity: string, canReport: boolean): Observation {
    const target = this.#targets.get(entity);
    const description = target?.definition.description;
    return {
      nowMs: systemClock.nowMs(),
      isOnline: target?.isAvailable ?? this.#targets.host.broker.isConnected,
      outageCount: target?.outageCount ?? 0,
      canReport,
      report: target?.report,
      step: description && "step" in description ? Number(description.step) : undefined,
    };
  }

  #check(): void {
    for (const armed of this.#armed.values()) {
      const entry = this.#leases?.entry(armed.state.lease);
      // A sender that is back after a silence may have sent this command before a heartbeat.
      if (entry?.isStale === false) armed.leaseDueMs = 0;
      else if (systemClock.nowMs() >= armed.leaseDueMs)
        this.#fire(armed, `its sender is gone (${entry?.stale?.reason ?? "closed"})`);
      this.#reconcile(armed);
    }
    this.#timer?.cancel();
    if (this.#armed.size > 0)
      this.#timer = background.startTimer(checkIntervalMs, () => this.#check());
  }

  #fire(armed: Armed, reason: string): void {
    if (armed.trigger !== undefined) return;
    armed.trigger = reason;
    armed.demand = { ...armed.demand, value: armed.demand.fallback };
    armed.output.decide(armed.demand, this.#observe(armed.state.entity, armed.canReport)).renew();
    this.#reconcile(armed);
  }

  /** Sends the wanted value if it is due, and publishes a changed status. */
  #reconcile(armed: Armed): void {
    const { entity } = armed.state;
    const { host } = this.#targets;
    const seen = this.#observe(entity, armed.canReport);
    const isInDoubt = armed.trigger !== undefined && mayHaveMissed(armed.sent, seen);
    if (armed.hasFired && !isInDoubt) {
      const isResting = restsAfterFiring(armed, seen);
      if (isResting !== armed.state.isResting) this.#publish(armed, { ...armed.state, isResting });
      return;
    }
    const wanted = armed.output.decide(armed.demand, seen);
    if (isInDoubt && wanted.wasDelivered) wanted.renew(seen.nowMs);
    armed.hasFired = armed.trigger !== undefined && wanted.isReached;
    if (host.broker.isConnected && wanted.isDue(seen)) {
      this.#send(armed, wanted, seen).catch((cause: unknown) => {
        if (armed.hasFailed) return;
        armed.hasFailed = true;
        const text = because(`a command for ${entity} was not sent; retrying`, cause);
        host.dropped("unsendable", new TransportError(text, { details: { entity } }));
      });
    }
    const state = stateOf(armed, wanted, seen);
    const isBack = runsAfterWithdrawal(armed, seen);
    if (isBack) armed.withdrawnMs = undefined;
    if (isBack || JSON.stringify(state) !== JSON.stringify(armed.state))
      this.#publish(armed, state);
  }

  async #send(armed: Armed, wanted: WantedValue, seen: Observation): Promise<void> {
    const { value } = wanted;
    armed.sent = seen;
    wanted.noteSent(seen);
    // Prepared again, because a renamed device has another topic.
    const command = prepare(this.#targets, armed.neuron, { entity: armed.state.entity, value });
    await ("why" in command ? armed.prepared.get(value)?.() : command());
    if (seen.isOnline) wanted.noteDelivered();
  }

  /** A fallback fires even if its status cannot be published. */
  #publish(armed: Armed, state: Fallback): void {
    const { host } = this.#targets;
    const isNewDifference = state.isDiffering && !armed.state.isDiffering;
    armed.state = state;
    if (armed.withdrawnMs !== undefined) return;
    if (isNewDifference) {
      const message = `${state.entity} does not follow its commands: ${state.reason}`;
      host.report({ kind: "device-differs", message });
    }
    void (async () => await host.sender.transmit(Fallback, state))().catch((cause: unknown) => {
      if (cause instanceof Error && !(cause instanceof ClosedError))
        host.dropped("unsendable", cause);
    });
  }
}

/** Whether a device that cannot report may have been offline already when its fallback was sent. */
function mayHaveMissed(sent: Observation, seen: Observation): boolean {
  const isRecent = seen.nowMs <= sent.nowMs + outageNoticedMs;
  return !seen.canReport && isRecent && seen.outageCount > sent.outageCount;
}

/** Whether the device has reported another value than its fallback since the status was withdrawn. */
function runsAfterWithdrawal({ withdrawnMs, demand }: Armed, seen: Observation): boolean {
  const { heardMs, value = null } = seen.report ?? {};
  if (withdrawnMs === undefined || heardMs === undefined || value === null) return false;
  return heardMs > withdrawnMs && !reports(seen, demand.fallback);
}

function restsAfterFiring({ hasFired, output, demand }: Armed, seen: Observation): boolean {
  return hasFired === true && output.forbidsStart(demand, seen, false);
}

function stateOf(armed: Armed, wanted: WantedValue, seen: Observation): Fallback {
  const { entity, lease } = armed.state;
  const difference = wanted.difference(seen);
  const isResting = wanted.value !== armed.demand.value || restsAfterFiring(armed, seen);
  const doubt = difference ?? (armed.isLocal ? "a crash would end the adapter too" : undefined);
  const rest = isResting ? `it rests for ${armed.demand.restMs / 1_000} s` : undefined;
  const [status, reasons] =
    armed.trigger === undefined
      ? [doubt ? "not-armed" : "armed", [doubt, rest]]
      : [armed.hasFired ? "fired" : "firing", [armed.trigger, difference]];
  const reason = reasons.filter(Boolean).join("; ") || undefined;
  return { entity, lease, status, reason, isDiffering: difference !== undefined, isResting };
}
