/** The adapter's side of `FailSafe`: sends an entity's fallback value when its sender has gone. */

import type { Neuron } from "../../core/neuron.ts";
import type { State } from "../../core/state.ts";
import type { Subscription } from "../../core/subscription.ts";
import { background, type ClockTimer, systemClock } from "../../io/clock.ts";
import { ClosedError, TransportError, UsageError } from "../../util/errors.ts";
import { because } from "../../util/text/failure-reason.ts";
import type { Wait } from "../../util/waiting/wait.ts";
import { type PreparedCommand, prepare, refuse } from "./commands.ts";
import { ArmFallback, Fallback, FallbackLease, silenceMsMax } from "./fallback-types.ts";
import type { Value } from "./platforms.ts";
import type { Registry } from "./registry.ts";
import { SetFlag, SetNumber, SetText } from "./types.ts";

const checkIntervalMs = 500;
/** A broker may take this long to notice that a device has gone. */
const outageNoticedMs = 300_000;
const commands = new Map<string, Neuron>(
  [SetFlag, SetNumber, SetText].map((neuron) => [neuron.typeName, neuron]),
);

interface Armed {
  state: Fallback;
  readonly fallback: PreparedCommand;
  /** The lease may arrive after the request, until this time. */
  leaseDueMs: number;
  sending?: Promise<void> | undefined;
  /** True after an attempt to send it. Only the first failure is reported. */
  hasTried?: boolean;
  /** True if the broker has got it while the device was offline. */
  awaitsDevice?: boolean;
}

/** By plexus: its adapters, which share one handler, since a plexus has one for each question. */
const groups = new Map<string, { members: Set<Fallbacks>; responder: Subscription | undefined }>();

export class Fallbacks {
  readonly #registry: Registry;
  /** By entity, so their number is limited like that of the entities. */
  readonly #armed = new Map<string, Armed>();
  /** The fallbacks that have fired recently, and that their devices may have missed. */
  readonly #fired = new Map<string, { armed: Armed; outageCount: number; atMs: number }>();
  readonly #started: () => Wait;
  readonly #leases: State<FallbackLease> | undefined;
  #timer: Pick<ClockTimer, "cancel"> | undefined;
  #isClosing = false;

  /** @param started Returns a promise while the retained configs are being read. */
  constructor(registry: Registry, started: () => Wait) {
    this.#registry = registry;
    this.#started = started;
    const { sender } = registry.host;
    const members = groups.get(sender.id)?.members ?? new Set<Fallbacks>();
    const responder =
      groups.get(sender.id)?.responder ??
      sender.answer(ArmFallback, async (request, call) => {
        for (const each of members) await each.#started();
        call.signal.throwIfAborted();
        const { entity, lease } = request;
        const owner = [...members].find((each) => each.#registry.get(entity) !== undefined);
        if (owner !== undefined) return await owner.#arm(request, call.sender);
        // No incident, since the entity may belong to the broker of another adapter.
        return { entity, lease, status: "unknown", reason: "no such entity is announced" };
      });
    groups.set(sender.id, { members: members.add(this), responder });
    this.#leases = responder && sender.state(FallbackLease);
    this.#leases?.on("change", () => this.#check());
  }

  /** Fires all fallbacks. Resolves when the broker has them, or has failed. */
  fireAll(): Wait {
    this.#isClosing = true;
    if (this.#armed.size === 0) return undefined;
    for (const armed of this.#armed.values()) this.#fire(armed, "the adapter has closed");
    const sent = [...this.#armed.values()].flatMap(({ sending }) => sending ?? []);
    return Promise.all(sent).then(() => {});
  }

  close(): void {
    this.#isClosing = true;
    this.#timer?.cancel();
    const { id } = this.#registry.host.sender;
    const group = groups.get(id);
    if (group?.members.delete(this) && group.members.size === 0) {
      group.responder?.unsubscribe();
      groups.delete(id);
    }
    this.#leases?.close();
    for (const entity of this.#armed.keys()) {
      const text = `the fallback value of ${entity} may not have reached its device: the adapter has closed`;
      this.#registry.host.dropped("closed", new ClosedError(text, { details: { entity } }));
    }
    this.#armed.clear();
    this.#fired.clear();
  }

  async #arm(request: ArmFallback, requester: string | undefined): Promise<Fallback> {
    const { entity, lease } = request;
    const registry = this.#registry;
    const { sender } = registry.host;
    const neuron = commands.get(request.command);
    if (neuron === undefined) throw new UsageError("this command takes no fallback value");
    const refused = (reason: string): Fallback => {
      // The sender no longer wants the value that is in effect.
      const before = this.#armed.get(entity);
      if (before?.state.lease === lease) this.#fire(before, reason);
      return { entity, lease, status: "refused", reason };
    };
    // Only a request in a session is known not to be late.
    if (requester === undefined) return refused("its sender does not use FailSafe");
    if (this.#isClosing) return refused("the adapter is closing");
    const prepared = (json: string): ReturnType<typeof prepare> =>
      prepare(registry, neuron, { entity, value: JSON.parse(json) as Value });
    const [command, fallback] = [prepared(request.value), prepared(request.fallback)];
    if ("why" in command) return refused(refuse(registry, neuron, entity, command));
    if ("why" in fallback) return refused(refuse(registry, neuron, entity, fallback));
    const state =
      requester === sender.id
        ? { entity, lease, status: "not-armed", reason: "a crash would end the adapter too" }
        : { entity, lease, status: "armed" };
    // Armed first, because a command that the broker does not confirm may still have arrived.
    const armed = { state, fallback, leaseDueMs: systemClock.nowMs() + silenceMsMax };
    this.#armed.set(entity, armed);
    this.#fired.delete(entity);
    this.#publish(armed, state);
    this.#check();
    try {
      await command();
      return state;
    } catch (cause) {
      const why = because("the broker did not confirm it", cause);
      return refused(refuse(registry, neuron, entity, { reason: "not-sent", why }));
    }
  }

  #check(): void {
    this.#timer?.cancel();
    for (const [entity, { armed, outageCount, atMs }] of this.#fired) {
      const wasOffline = (this.#registry.get(entity)?.outageCount ?? 0) > outageCount;
      if (wasOffline || systemClock.nowMs() > atMs + outageNoticedMs) this.#fired.delete(entity);
      if (!wasOffline) continue;
      armed.awaitsDevice = true;
      this.#armed.set(entity, armed);
      this.#fire(armed, armed.state.reason ?? "");
    }
    for (const armed of this.#armed.values()) {
      const entry = this.#leases?.entry(armed.state.lease);
      // A sender that is back after a silence may have sent this command before a heartbeat.
      if (entry?.isStale === false) armed.leaseDueMs = 0;
      const isGone = entry?.isStale !== false && systemClock.nowMs() >= armed.leaseDueMs;
      if (isGone || armed.state.status === "firing")
        this.#fire(armed, `its sender is gone (${entry?.stale?.reason ?? "closed"})`);
    }
    if (this.#armed.size + this.#fired.size > 0)
      this.#timer = background.startTimer(checkIntervalMs, () => this.#check());
  }

  /** Makes one attempt. `#check` repeats it until the broker has the value while the device is online. */
  #fire(armed: Armed, reason: string): void {
    const { entity, status } = armed.state;
    if (status !== "firing") this.#publish(armed, { ...armed.state, status: "firing", reason });
    const { host } = this.#registry;
    const { isAvailable: isOnline = true, outageCount = 0 } = this.#registry.get(entity) ?? {};
    if (armed.sending || !host.broker.isConnected || (armed.awaitsDevice && !isOnline)) return;
    const sent = (): void => {
      armed.awaitsDevice = !isOnline;
      if (!isOnline || this.#armed.get(entity) !== armed) return;
      this.#armed.delete(entity);
      this.#fired.set(entity, { armed, outageCount, atMs: systemClock.nowMs() });
      this.#publish(armed, { ...armed.state, status: "fired" });
    };
    const failed = (cause: unknown): void => {
      if (armed.hasTried) return;
      const text = because(`the fallback value of ${entity} was not sent; retrying`, cause);
      host.dropped("unsendable", new TransportError(text, { details: { entity } }));
    };
    armed.sending = armed
      .fallback()
      .then(sent, failed)
      .then(() => {
        armed.hasTried = true;
        armed.sending = undefined;
      });
  }

  /** A fallback fires even if its status cannot be published. */
  #publish(armed: Armed, state: Fallback): void {
    armed.state = state;
    const { host } = this.#registry;
    void (async () => await host.sender.transmit(Fallback, state))().catch((cause: unknown) => {
      if (cause instanceof Error && !(cause instanceof ClosedError))
        host.dropped("unsendable", cause);
    });
  }
}
