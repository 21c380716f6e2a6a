/** The plexuses that stand in for the senders of one recording, inside one plexus. */

import { replayNameOf } from "../../inspect/monitor/programs.ts";
import { nextImmediate } from "../../io/immediate.ts";
import type { PlexusHost } from "../../plexus/host.ts";
import type { Plexus } from "../../plexus/plexus.ts";
import { UsageError } from "../../util/errors.ts";
import { ReplayedSender } from "./replayed-sender.ts";
import { ReplayedValues } from "./replayed-values.ts";

/** Beyond this count, senders without fresh values are closed. Each `plexo send` was a sender. */
const idleSendersMax = 64;
const sendersMax = 1_000;

/** They outlast a call of `play`, so that the next call replaces their values. */
const sendersByPlexus = new WeakMap<Plexus, WeakMap<object, Senders>>();

export class Senders {
  /** True if the last call of `play` has allowed external transports. */
  isLive = false;
  readonly values: ReplayedValues = new ReplayedValues();
  readonly #plexus: Plexus;
  readonly #host: PlexusHost;
  readonly #isForbidden = (): boolean => !this.isLive && this.reachesNetwork;
  /** By recorded id, oldest first. */
  readonly #byId = new Map<string | undefined, ReplayedSender>();
  /**
   * Sends all requests. Responders do not act on the plain messages of a plexus that also calls
   * `ask`.
   */
  #requester: ReplayedSender | undefined;

  static of(plexus: Plexus, recording: object): Senders {
    const byRecording = sendersByPlexus.get(plexus) ?? new WeakMap<object, Senders>();
    const senders = byRecording.get(recording) ?? new Senders(plexus);
    sendersByPlexus.set(plexus, byRecording.set(recording, senders));
    return senders;
  }

  private constructor(plexus: Plexus) {
    this.#plexus = plexus;
    this.#host = plexus.internals.host;
  }

  /** True if a message could reach another process, also through an inner or outer plexus. */
  get reachesNetwork(): boolean {
    return this.#host.outermost().plexus.external;
  }

  /** @throws {ClosedError} */
  get requester(): ReplayedSender {
    if (this.#requester?.isClosed !== false) {
      this.#requester = new ReplayedSender("replay", this.#isForbidden);
      this.#plexus.infuse(this.#requester);
    }
    return this.#requester;
  }

  find(id: string | undefined): ReplayedSender | undefined {
    const sender = this.#byId.get(id);
    return sender?.isClosed === false ? sender : undefined;
  }

  /** @throws {UsageError} (rejects) if there are too many. @throws {ClosedError} (rejects) */
  async add(id: string | undefined, name: string | undefined): Promise<ReplayedSender> {
    await this.#makeRoom();
    const fullName = replayNameOf(name);
    const sender = new ReplayedSender(fullName, this.#isForbidden, id);
    this.#byId.set(id, sender);
    this.#plexus.infuse(sender);
    for (const { internals } of [sender, this.#plexus]) internals.control.obtain();
    // The states of this process subscribe to the new sender meanwhile.
    await nextImmediate();
    return sender;
  }

  async #makeRoom(): Promise<void> {
    for (const [id, sender] of this.#byId) {
      const isSpare = this.#byId.size >= idleSendersMax && !this.values.hasFresh(sender);
      if (!isSpare && !sender.isClosed) continue;
      this.#byId.delete(id);
      this.values.forget(sender);
      await sender.close();
    }
    if (this.#byId.size < sendersMax) return;
    throw new UsageError(
      `more than ${sendersMax} recorded senders have kept values at the same time; play fewer topics`,
      { details: { sendersMax } },
    );
  }
}
