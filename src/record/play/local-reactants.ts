/** Keeps the reactants and states of this process in step with a replay. */

import type { Ganglion } from "../../core/ganglion.ts";
import type { Receptor } from "../../core/receptor.ts";
import { systemClock } from "../../io/clock.ts";
import { nextImmediate } from "../../io/immediate.ts";
import type { PlexusHost } from "../../plexus/host.ts";
import type { PlexusInternals } from "../../plexus/internals.ts";
import type { KeptValues, RecordedTime } from "../../plexus/kept/kept-values.ts";
import { Plexus } from "../../plexus/plexus.ts";
import { unlessAborted } from "../../util/waiting/abort.ts";
import { ReplayedSender } from "./replayed-sender.ts";

/** Reactants that keep each other busy forever must not keep `play` from resolving. */
const chainLengthMax = 100;

/** A reactant, or one call of a state's listener. */
type Work = Pick<Receptor, "isBusy" | "idle">;

export class LocalReactants implements RecordedTime {
  readonly #host: PlexusHost;
  /** One of them may be the caller of `play`. */
  readonly #busyBefore: ReadonlySet<Work>;
  /** They have exceeded a time limit, and are not awaited again until they have been idle. */
  readonly #overtaken = new Set<Work>();
  readonly #listenerCalls = new Set<Work>();
  readonly #states = new Set<KeptValues>();
  /** The recorded time: from `fromMs` to `toMs`, at `rate` times the system clock. */
  #span = { fromMs: 0, toMs: 0, rate: 0, startedMs: 0 };

  constructor(plexus: Plexus) {
    this.#host = plexus.internals.host;
    this.#busyBefore = new Set(this.#busy(() => true));
  }

  /**
   * @param includesChains Also waits for the messages that the reactants send in turn. On a live
   *   network, those cannot be told from other traffic.
   */
  async idle(isPlayed: (topic: string) => boolean, includesChains: boolean): Promise<void> {
    await Promise.all(this.#busy(isPlayed).map((receptor) => receptor.idle()));
    if (!includesChains) return;
    for (let length = 1; length < chainLengthMax; length++) {
      const busy = this.#busy(() => true).filter((each) => !this.#busyBefore.has(each));
      if (busy.length === 0) return;
      await Promise.all(busy.map((receptor) => receptor.idle()));
    }
  }

  /**
   * Waits until the events so far have had all their effects.
   * @param limitMs A reactant may be waiting for a later message.
   * @returns False if the limit was reached.
   */
  async catchUp(limitMs: number, signal: AbortSignal | undefined): Promise<boolean> {
    for (let length = 0; length < chainLengthMax; length++) {
      // States call their listeners in microtasks.
      await nextImmediate();
      const busy = [...this.#busy(() => true), ...this.#listenerCalls].filter(
        (each) => each.isBusy && !this.#busyBefore.has(each) && !this.#overtaken.has(each),
      );
      if (busy.length === 0) break;
      let cancel = (): void => {};
      const inTime = new Promise<boolean>((resolve) => {
        const timer = systemClock.startTimer(limitMs, () => resolve(false));
        cancel = () => timer.cancel();
        void Promise.all(busy.map((each) => each.idle())).then(() => resolve(true));
      });
      if (await unlessAborted(inTime, signal).finally(cancel)) continue;
      for (const each of busy) {
        this.#overtaken.add(each);
        void each.idle().then(() => this.#overtaken.delete(each));
      }
      return false;
    }
    return true;
  }

  listenerCalled(outcome: PromiseLike<unknown>): void {
    const end = (): void => void this.#listenerCalls.delete(call);
    const ended = Promise.resolve(outcome).then(end, end);
    const call: Work = { isBusy: true, idle: () => ended };
    this.#listenerCalls.add(call);
  }

  startAge(): () => number {
    const startMs = this.#nowMs;
    return () => this.#nowMs - startMs;
  }

  /** Lets kept values age by `lengthMs`, while the replay pauses at this speed. */
  beginPause(lengthMs: number, speed: number): void {
    const [fromMs, rate] = [this.#span.toMs, Number.isFinite(speed) ? speed : 0];
    this.#span = { fromMs, toMs: fromMs + lengthMs, rate, startedMs: systemClock.nowMs() };
  }

  /** @returns True if values may have expired. */
  endPause(): boolean {
    const { fromMs, toMs } = this.#span;
    this.#span.fromMs = toMs;
    let mayHaveExpired = false;
    for (const ganglion of localGanglia(this.#host.outermost().plexus)) {
      const kept = ganglion instanceof Plexus && ganglion.internals.control.services?.kept;
      if (!kept) continue;
      this.#states.add(kept);
      kept.recordedTime = this;
      if (kept.skip(toMs - fromMs)) mayHaveExpired = true;
    }
    return mayHaveExpired;
  }

  /** From now on, kept values age in real time. */
  release(): void {
    const [fromMs, startedMs] = [this.#nowMs, systemClock.nowMs()];
    this.#span = { fromMs, toMs: Number.POSITIVE_INFINITY, rate: 1, startedMs };
    for (const kept of this.#states) {
      kept.recordedTime = undefined;
      kept.skip(Number.POSITIVE_INFINITY);
    }
  }

  get #nowMs(): number {
    const { fromMs, toMs, rate, startedMs } = this.#span;
    return Math.min(toMs, fromMs + rate * (systemClock.nowMs() - startedMs));
  }

  #busy(isWanted: (topic: string) => boolean): Receptor[] {
    const busy: Receptor[] = [];
    for (const ganglion of localGanglia(this.#host.outermost().plexus)) {
      // "as": the built-in ganglia have this table, but protect it from their users.
      const { synapses } = ganglion as Partial<Pick<PlexusInternals, "synapses">>;
      for (const { topic, receptors } of synapses?.values() ?? []) {
        if (!isWanted(topic)) continue;
        for (const receptor of receptors) if (receptor.isBusy) busy.push(receptor);
      }
    }
    return busy;
  }
}

function* localGanglia(ganglion: Ganglion): Generator<Ganglion> {
  if (ganglion instanceof Plexus) {
    yield ganglion;
    for (const { ganglion: inner } of ganglion.internals.host.ganglia())
      if (!(inner instanceof ReplayedSender)) yield* localGanglia(inner);
  } else if (!ganglion.external) yield ganglion;
}
