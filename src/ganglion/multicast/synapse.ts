/**
 * MulticastSynapse: a neuron on multicast, with the channels on which it is sent and heard now.
 *
 * Messages wait here, not in a channel, so that they can move to another address. Everything the old
 * channel has taken is on the network before anything goes to the new one.
 */
import type { EpgmChannel } from "../../epgm/channel.ts";
import type { SourceId } from "../../epgm/listener.ts";
import { ClosedError, TransportError } from "../../errors.ts";
import type { Impulse } from "../../impulse.ts";
import { type ClockTimer, systemClock } from "../../io/clock.ts";
import type { Neuron } from "../../neuron.ts";
import { BoundedQueue, type CompleteQueueOptions, type Patience } from "../../queue.ts";
import type { SynapseOwner } from "../../synapse.ts";
import type { Wait } from "../../waiting/wait.ts";
import { WireSynapse } from "../transport.ts";

/** Time before another attempt to join a group. */
const retryMs = 1_000;

/** What a synapse needs of its ganglion. */
export interface SynapseHome extends SynapseOwner {
  /** Something has changed that callers of `ready` may wait for. */
  readinessChanged(topic: string): void;
}

/** What a synapse needs to send and to hear. */
export interface SynapseTraffic {
  readonly queue: CompleteQueueOptions;
  readonly queueBytesMax: number;
  /** Joins the group at this offset to send to it, or, with `receive`, to hear it. */
  join(synapse: MulticastSynapse, address: number, receive: boolean): Promise<EpgmChannel>;
  /** The frames of a message; undefined if it was dropped. */
  framesOf(synapse: MulticastSynapse, impulse: Impulse): Uint8Array[] | undefined;
  /** A group could not be joined. The synapse will try again. */
  joinFailed(cause: TransportError): void;
  /** Called after each change; `hears` is true if every group to listen to is joined. */
  setHearing(synapse: MulticastSynapse, hears: boolean): void;
  /** How long a channel answers repair requests when it is left; undefined for the default. */
  graceMs(synapse: MulticastSynapse): number | undefined;
}

/** The addresses to send to, and to listen on. */
export interface Route {
  readonly send: readonly number[];
  readonly listen: readonly number[];
}

export class MulticastSynapse extends WireSynapse {
  /** True if something is sent from here, or about to be. */
  sends = false;
  /** True if somebody wants an address for it, though nothing is sent or heard yet. */
  isAdapted = false;
  /** True if the agreement knows that the type is used here. */
  isUsed = false;
  readonly #home: SynapseHome;
  readonly #traffic: SynapseTraffic;
  readonly #outgoing = new Map<number, EpgmChannel>();
  readonly #incoming = new Map<number, EpgmChannel>();
  /** Channels of old addresses that still have something to send, or answer repair requests. */
  readonly #leaving = new Set<EpgmChannel>();
  /** Messages that wait for an address, or for room in the channels. */
  readonly #waiting: BoundedQueue<Impulse>;
  #wanted: Route = { send: [], listen: [] };
  #reconciling: Promise<void> | undefined;
  #retry: ClockTimer | undefined;
  #isClosed = false;
  /** The part of `queueDepth` that `countDepth` has put there. */
  #countedDepth = 0;

  constructor(
    topic: string,
    neuron: Neuron | undefined,
    home: SynapseHome,
    traffic: SynapseTraffic,
  ) {
    super(topic, neuron, home);
    this.#home = home;
    this.#traffic = traffic;
    this.#waiting = new BoundedQueue<Impulse>({
      what: `send queue of ${topic}`,
      ...traffic.queue,
      bytes: { max: traffic.queueBytesMax, countOf: ({ bytes }) => bytes.length },
      dropped: (_impulse, reason, cause) => this.dropped(reason, 1, cause),
    });
  }

  /** Never: the network knows its address, and this node shares in keeping it. */
  override get isIdle(): boolean {
    return false;
  }

  /** Whether a group to send to is joined. */
  get hasOutgoing(): boolean {
    return this.#outgoing.size > 0;
  }

  /** Whether messages go to this address, perhaps among others. */
  sendsOn(address: number | undefined): boolean {
    return address !== undefined && this.#outgoing.has(address);
  }

  /** Whether a group to listen to is joined. */
  get hasIncoming(): boolean {
    return this.#incoming.size > 0;
  }

  /** True if no message waits here for an address, or for room in the channels. */
  get isDrained(): boolean {
    return this.#waiting.depth === 0;
  }

  /** The open sources that are heard on any of its addresses. */
  *openSources(): Generator<SourceId> {
    for (const channel of this.#incoming.values()) yield* channel.openSources;
  }

  /** Whether one socket receives both sources. */
  hearsTogether(one: SourceId, other: SourceId): boolean {
    return [...this.#incoming.values()].some(
      ({ openSources }) => openSources.includes(one) && openSources.includes(other),
    );
  }

  get channels(): EpgmChannel[] {
    return [...this.#outgoing.values(), ...this.#leaving, ...this.#incoming.values()];
  }

  /** Announces the next messages, because there may be new listeners. */
  introduce(): void {
    for (const channel of this.#outgoing.values()) channel.introduce();
  }

  /** Updates `queueDepth`, which also counts messages that wait for reactants. */
  countDepth(waitingToBeHeard: number): void {
    const depth = this.#waiting.depth + waitingToBeHeard;
    this.queueDepth += depth - this.#countedDepth;
    this.#countedDepth = depth;
  }

  offer(impulse: Impulse, patience: Patience | undefined): Wait {
    if (this.#waiting.depth > 0 || !this.#hasRoom) return this.#waiting.offer(impulse, patience);
    this.#send(impulse);
    return undefined;
  }

  /** Sends waiting messages in order, as far as the channels have room. */
  pump(): void {
    if (this.#waiting.depth === 0) return;
    while (this.#hasRoom) {
      const impulse = this.#waiting.shift();
      if (impulse === undefined) break;
      this.#send(impulse);
    }
    if (this.isDrained) this.#home.readinessChanged(this.topic);
  }

  /**
   * Resolves when all messages that wait now, here or in the channels, are on the network.
   * @throws {ClosedError | TransportError} (rejects) if `close` or `rejoin` drops some of them.
   */
  async flushed(signal?: AbortSignal): Promise<void> {
    await this.#waiting.passed(signal);
    const channels = [...this.#outgoing.values(), ...this.#leaving];
    try {
      await Promise.all(channels.map((channel) => channel.flush()));
    } catch (cause) {
      if (this.#isClosed || !(cause instanceof ClosedError)) throw cause;
      throw new TransportError(
        `the network interface changed before all messages of ${this.topic} were sent; the rest are dropped`,
        { cause, details: { topic: this.topic } },
      );
    }
  }

  /** Lets senders that wait here keep the process alive until their patience is over; the default. */
  ref(): void {
    this.#waiting.ref();
  }

  unref(): void {
    this.#waiting.unref();
  }

  /** Changes the addresses. Resolves when all groups to listen to are joined. */
  route(wanted: Route): Promise<void> {
    if (this.#isClosed) return Promise.resolve();
    this.#wanted = wanted;
    this.#reconciling ??= this.#reconcile();
    return this.#reconciling;
  }

  /** Leaves all groups and joins them anew, because the sockets have changed. */
  async rejoin(): Promise<void> {
    await this.#reconciling;
    const channels = this.channels;
    this.#outgoing.clear();
    this.#incoming.clear();
    const closed = channels.map((channel) => channel.close({ lingerMs: 0, graceMs: 0 }));
    await Promise.all([this.route({ ...this.#wanted }), ...closed]);
  }

  /**
   * Sends what is in the channels. Messages that still wait for an address, or for room there, are
   * dropped.
   */
  async close(lingerMs: number, why: Error): Promise<void> {
    this.#isClosed = true;
    this.#retry?.cancel();
    await this.#reconciling;
    const left = this.#waiting.clear(why).length;
    if (left > 0) this.dropped("closed", left);
    const channels = this.channels;
    this.#outgoing.clear();
    this.#incoming.clear();
    const graceMs = this.#traffic.graceMs(this);
    await Promise.all(channels.map((channel) => channel.close({ lingerMs, graceMs })));
  }

  /**
   * Opens and closes channels until they match `#wanted`. New groups are joined before old ones are
   * left.
   */
  async #reconcile(): Promise<void> {
    let done: Route | undefined;
    try {
      while (done !== this.#wanted) {
        const wanted = this.#wanted;
        await this.#open(this.#incoming, wanted.listen, true);
        await this.#open(this.#outgoing, wanted.send, false);
        for (const channel of takeOthers(this.#incoming, wanted.listen)) void channel.close();
        for (const channel of takeOthers(this.#outgoing, wanted.send)) void this.#leave(channel);
        done = wanted;
      }
    } catch (cause) {
      this.#joinFailed(cause);
    } finally {
      // Before the calls below, which may set another route: it needs a new run.
      this.#reconciling = undefined;
    }
    if (!this.#isClosed) this.#traffic.setHearing(this, this.#hearsAll);
    this.pump();
    this.#home.readinessChanged(this.topic);
  }

  get #hearsAll(): boolean {
    return this.#wanted.listen.every((address) => this.#incoming.has(address));
  }

  #joinFailed(cause: unknown): void {
    if (this.#isClosed || cause instanceof ClosedError) return;
    if (!(cause instanceof TransportError)) throw cause;
    this.#traffic.joinFailed(cause);
    this.#retry?.cancel();
    this.#retry = systemClock.startTimer(retryMs, () => void this.route(this.#wanted));
    // The sockets decide whether the process stays alive.
    this.#retry.unref();
  }

  async #open(
    channels: Map<number, EpgmChannel>,
    addresses: readonly number[],
    receive: boolean,
  ): Promise<void> {
    for (const address of addresses) {
      if (channels.has(address)) continue;
      const channel = await this.#traffic.join(this, address, receive);
      channels.set(address, channel);
      if (receive) continue;
      try {
        await channel.openSource();
      } catch (cause) {
        channels.delete(address);
        await channel.close();
        throw cause;
      }
    }
  }

  /**
   * Closes a channel once all its messages are on the network. It answers repair requests for some
   * time.
   */
  async #leave(channel: EpgmChannel): Promise<void> {
    this.#leaving.add(channel);
    // If the channel is closed meanwhile, its owner counts the dropped messages.
    await channel.flush().catch(() => {});
    const closed = channel.close({ graceMs: this.#traffic.graceMs(this) });
    this.pump();
    await closed;
    this.#leaving.delete(channel);
  }

  /** Whether a message can be sent now: on all its addresses, and after everything sent to old ones. */
  get #hasRoom(): boolean {
    if (this.#outgoing.size === 0) return false;
    for (const channel of this.#leaving) if (!channel.isIdle) return false;
    for (const channel of this.#outgoing.values()) if (!channel.hasRoom) return false;
    return true;
  }

  /** Call it only while there is room, so that nothing waits in a channel. */
  #send(impulse: Impulse): void {
    const frames = this.#traffic.framesOf(this, impulse);
    if (frames === undefined) return;
    for (const channel of this.#outgoing.values()) void channel.offer(frames);
  }
}

/** Removes and returns the channels of all other addresses. */
function takeOthers(
  channels: Map<number, EpgmChannel>,
  addresses: readonly number[],
): EpgmChannel[] {
  const others = [...channels].filter(([address]) => !addresses.includes(address));
  for (const [address] of others) channels.delete(address);
  return others.map(([, channel]) => channel);
}
