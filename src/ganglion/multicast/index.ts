/**
 * "plexo/multicast": MulticastGanglion, which connects any number of processes on one network. The
 * processes need not know each other's addresses. Without a key or `open`, it stays on this machine.
 *
 * Each type has its own multicast group. The nodes agree on its address with a variant of Paxos.
 * Messages travel by EPGM, libzmq's reliable multicast, in a format that all visible nodes can
 * read. A process joins only the groups of the types that it wants.
 */

import type { AdaptOptions } from "../../core/ganglion.ts";
import type { Impulse } from "../../core/impulse.ts";
import { lookAlikeOf } from "../../core/incident.ts";
import { closeWithin } from "../../core/linger.ts";
import { type Neuron, topicOf } from "../../core/neuron.ts";
import type { Patience } from "../../core/queue.ts";
import type { Counts, Stats } from "../../core/stats.ts";
import type { Talk } from "../../core/talk.ts";
import { isPattern, type TopicPattern } from "../../core/topic.ts";
import { systemClock, timerMsMax } from "../../io/clock.ts";
import { environmentKeyPath, readEnvironmentKey } from "../../io/key-file.ts";
import type { MulticastInterface } from "../../io/multicast-interface.ts";
import { decideReach, type Reach } from "../../io/reach.ts";
import { AddressSpace } from "../../protocol/consensus/address-space.ts";
import type { RouteOutput } from "../../protocol/consensus/output.ts";
import { checkOptions } from "../../util/checks/options.ts";
import { ClosedError, ConsensusError } from "../../util/errors.ts";
import { unlessAborted } from "../../util/waiting/abort.ts";
import { callSafely } from "../../util/waiting/call-safely.ts";
import type { Wait } from "../../util/waiting/wait.ts";
import type { EpgmNode } from "../epgm/node.ts";
import { unlessFailed } from "../opening.ts";
import { TransportGanglion } from "../transport.ts";
import { MulticastControlCarrier } from "./control-carrier.ts";
import { type Assignment, ControlPlane, type MulticastPeer } from "./control-plane.ts";
import { MulticastDataPlane } from "./data-plane.ts";
import { IncidentReporter } from "./incident-reporter.ts";
import { LoopbackCheck } from "./loopback-check.ts";
import { NoSubscriberCheck } from "./no-subscriber-check.ts";
import { epgmOptionsOf, NodeSockets } from "./node-sockets.ts";
import { type MulticastOptions, multicastOptionTable } from "./options.ts";
import { MulticastSynapse } from "./synapse.ts";

export type { MulticastInterface } from "../../io/multicast-interface.ts";
export type { Assignment, MulticastPeer } from "./control-plane.ts";
export type { MulticastOptions } from "./options.ts";

const networkDefault = "239.255.0.0/16";
const portDefault = 5560;

/**
 * The multicast transport: a node of a multicast network. It opens automatically. `opened` resolves
 * when the node has joined the control groups, and rejects if the operating system refuses.
 */
export class MulticastGanglion extends TransportGanglion<MulticastSynapse> {
  readonly #reach: Reach;
  readonly #controlPlane: ControlPlane;
  readonly #reporter = new IncidentReporter((each) => this.report(each), this.otherCounters);
  readonly #sockets: NodeSockets;
  readonly #loopbackCheck: LoopbackCheck;
  readonly #noSubscriberCheck = new NoSubscriberCheck(
    (topic) => this.#mayHaveSubscriber(topic),
    (topic) => this.tellNobodyListens(topic),
  );
  readonly #dataPlane: MulticastDataPlane;
  readonly #controlCarrier: MulticastControlCarrier;
  readonly #patterns = new Set<TopicPattern>();
  readonly #peerListeners = new Set<() => void>();
  #isOpen = false;
  #isReferenced = true;
  /** True once shutdown has reached the point where no further type may be used. */
  #isShuttingDown = false;

  /** @throws {UsageError} if an option is invalid, or leads to other machines without a key or `open`. */
  constructor(options: MulticastOptions = {}) {
    checkOptions("MulticastGanglion", options, multicastOptionTable);
    const { network = networkDefault, port = portDefault } = options;
    super(options, `multicast://${network}:${port}`);
    const space = new AddressSpace(network);
    const epgm = epgmOptionsOf(options, network, port);
    const hasKey = options.groupKey !== undefined || environmentKeyPath() !== undefined;
    this.#reach = decideReach("multicast://", { ...epgm, open: options.open, hasKey });
    this.#controlPlane = new ControlPlane(space, options.heartbeatIntervalMs, {
      route: (route) => this.#route(route),
      recorded: ({ typeName }) => this.#recorded(typeName),
      changed: (topics) => this.#changed(topics),
      leftEarly: () => this.#noSubscriberCheck.cancelAll(),
      incident: (incident) => this.#reporter.disagreed(incident),
      malformed: (cause) => this.#reporter.malformed(cause),
      misplaced: (cause) => this.#reporter.misplaced(cause),
      refused: (reason) => this.#reporter.refused(reason),
      failed: (cause) => this.#reporter.failed(cause),
      watches: () => this.junction?.watches !== undefined,
      declines: () => this.junction !== undefined && this.#controlCarrier.declines,
    });
    this.#sockets = new NodeSockets(
      { ...epgm, interface: this.#reach.interface },
      {
        rejoin: () => this.#rejoin(),
        interfaceChanged: (cause) => this.#reporter.interfaceChanged(cause),
        peerHosts: () => this.#controlPlane.peerHosts.take(),
        awaitsInterface: (name, family) => this.#reporter.awaitsInterface(name, family),
        loopbackOnly: (others) => this.#reporter.loopbackOnly(others),
        virtualOnly: (via, lan) => this.#reporter.virtualOnly(via, lan),
        failed: (cause) => this.#reporter.failed(cause),
      },
    );
    this.#dataPlane = new MulticastDataPlane(options, {
      space,
      control: this.#controlPlane,
      sockets: this.#sockets,
      reporter: this.#reporter,
      deliver: (...arrived) => this.arrivedAt(...arrived),
    });
    this.#controlCarrier = new MulticastControlCarrier({
      space,
      control: this.#controlPlane,
      sockets: this.#sockets,
      reporter: this.#reporter,
      messageBytesMax: this.#dataPlane.messageBytesMax,
      host: this.carrierHost,
      willSend: (synapse) => this.#willSend(synapse),
      received: ({ message, from }) => this.junction?.heard?.(message, this, from),
      changed: () => this.junction?.talkersChanged?.(this),
    });
    this.#loopbackCheck = new LoopbackCheck({
      traffic: () => this.#controlPlane.ownTraffic,
      neverReceived: () => {
        if (this.interface === undefined || this.#sockets.isAwaitingInterface) return;
        this.#reporter.noLoopback(this.interface, port, network);
      },
      checked: () => {
        const silence = this.#controlPlane.silentPeers.take(this.interface?.address);
        if (silence === undefined) return;
        this.#sockets.peersFellSilent(silence.hosts);
        this.#reporter.fellSilent(silence, this.#sockets.hasLostLink);
      },
      stoppedReceiving: () => this.#sockets.stoppedReceiving(),
    });
    this.opening.begin(this.#open(options.groupKey));
  }

  /** @internal */
  override get confinement(): string | undefined {
    return this.#reach.confinement;
  }

  /** @internal The sockets, for tests; undefined until the ganglion has opened. */
  get node(): EpgmNode | undefined {
    return this.#sockets.node;
  }

  /** @internal True if no message waits for an address, or for room in its channels; for tests. */
  get isDrained(): boolean {
    return [...this.synapses.values()].every((synapse) => synapse.isDrained);
  }

  /** The network interface in use; undefined until the ganglion has opened. */
  get interface(): MulticastInterface | undefined {
    return this.node?.interface;
  }

  /** The other nodes that this node receives heartbeats from. */
  get peers(): readonly MulticastPeer[] {
    return this.#controlPlane.peers;
  }

  /** The group addresses of all types that this node knows. */
  get assignments(): readonly Assignment[] {
    return this.#controlPlane.assignments;
  }

  /**
   * How many control messages from other nodes were rejected, by reason. `elsewhere` counts all
   * datagrams that were ignored because they came from the network of another interface.
   * `otherGroup` counts the messages that a socket on Windows received from groups that it has not
   * joined.
   */
  get refusals(): Readonly<Record<string, number>> {
    const elsewhere = this.node?.elsewhereCount ?? 0;
    const otherGroup = this.#reporter.otherGroupCount;
    return {
      ...this.#controlPlane.refusals,
      ...(elsewhere > 0 && { elsewhere }),
      ...(otherGroup > 0 && { otherGroup }),
    };
  }

  /**
   * Calls `listener` whenever `peers` or `assignments` may have changed. If the listener throws,
   * the error is reported as an incident.
   * @returns A function that removes the listener.
   */
  watch(listener: () => void): () => void {
    this.#peerListeners.add(listener);
    return () => this.#peerListeners.delete(listener);
  }

  async #open(givenKey: Uint8Array | undefined): Promise<void> {
    const groupKey = givenKey ?? (await readEnvironmentKey());
    const node = await this.#sockets.open(groupKey);
    try {
      // Messages transmitted before `close` are still sent.
      if (this.isClosing && this.isDrained) return;
      void this.#controlCarrier.join();
      await this.#controlPlane.open(node);
      // pyplexo cannot read an encrypted network.
      if (groupKey === undefined) this.#dataPlane.forms.expectPyplexoNodes();
    } catch (cause) {
      await this.#controlCarrier.close(0);
      await this.#sockets.close();
      throw cause;
    }
    this.#isOpen = true;
    this.#nameInterface(node);
    this.#sockets.checkReach();
    this.#loopbackCheck.begin();
    for (const pattern of this.#patterns) this.#controlPlane.subscribeToPattern(pattern, true);
    for (const synapse of this.synapses.values()) this.#update(synapse);
  }

  #nameInterface({ interface: via }: EpgmNode): void {
    const name = this.#sockets.awaitedInterface ?? via.name;
    this.rename(`${this.name.split("?")[0]}?interface=${name}`);
  }

  /** Rejoins all groups on new sockets, after the network address has changed. */
  async #rejoin(): Promise<void> {
    const { node } = this.#sockets;
    if (!this.#isOpen || this.#isShuttingDown || node === undefined) return;
    this.#nameInterface(node);
    // The old sockets are closed in any case, so one failure must not keep the others from joining.
    const joined = await Promise.allSettled([
      this.#controlPlane.open(node),
      this.#controlCarrier.join(),
      ...[...this.synapses.values()].map((synapse) => synapse.rejoin()),
    ]);
    for (const each of joined) if (each.status === "rejected") throw each.reason;
    this.#loopbackCheck.begin();
  }

  // Subscriptions.

  /** Reports to the address agreement whether this node sends or subscribes to a topic. */
  #update(synapse: MulticastSynapse): void {
    if (!this.#isOpen || this.#isShuttingDown) return;
    const { topic, sends } = synapse;
    const listens = this.#listens(synapse);
    if (listens || sends || synapse.isAdapted) {
      synapse.isUsed = true;
      this.#controlPlane.use(topic, { sends, listens });
    } else if (synapse.isUsed) {
      synapse.isUsed = false;
      this.#controlPlane.release(topic);
    }
  }

  /** Whether a local reactant, or the plexus, wants the topic. */
  #listens(synapse: MulticastSynapse): boolean {
    return synapse.hasReceptors || this.wantsUnknown(synapse.topic);
  }

  protected override interestChanged(target: TopicPattern, wanted: boolean): void {
    if (this.isClosing) return;
    if (isPattern(target)) this.#patternChanged(target, wanted);
    for (const synapse of this.synapses.matching(target)) this.#update(synapse);
  }

  protected override junctionWants(target: TopicPattern, wanted: boolean): void {
    const isNamed = wanted && !isPattern(target) && !this.isClosing;
    if (isNamed && this.capable(target)) this.obtainSynapse(target, undefined);
    super.junctionWants(target, wanted);
  }

  /**
   * Announces a pattern subscription, so that the first sender of a matching topic waits until this
   * node has joined the topic's group.
   */
  #patternChanged(pattern: TopicPattern, wanted: boolean): void {
    const isWanted = wanted || this.#isPatternWanted(pattern);
    if (isWanted) this.#patterns.add(pattern);
    else this.#patterns.delete(pattern);
    if (!this.#isOpen) return;
    this.#controlPlane.subscribeToPattern(pattern, isWanted);
    if (wanted)
      for (const { topic } of this.#controlPlane.assignments) this.#obtainByPattern(topic);
  }

  /** True if a local reactant, or the plexus, wants the pattern. */
  #isPatternWanted(pattern: TopicPattern): boolean {
    for (const target of this.interests) if (target === pattern) return true;
    return this.isNamedAround(pattern);
  }

  /** Called when a type has been assigned an address. A subscribed pattern may match the type. */
  #recorded(topic: string): void {
    this.#obtainByPattern(topic);
    this.#changed([topic]);
  }

  #obtainByPattern(topic: string): void {
    if (this.isClosing || this.synapses.find(topic) !== undefined) return;
    if (!this.wantsUnknown(topic) || !this.capable(topic)) return;
    const synapse = this.synapseForArrival(topic);
    if (typeof synapse === "string") this.droppedElsewhere(synapse, topic);
    else this.#update(synapse);
  }

  // Control messages.

  protected override get plexusTalk(): Talk {
    return this.#controlCarrier;
  }

  // Addresses.

  async #route({ typeName, send, listen }: RouteOutput): Promise<void> {
    await this.synapses.find(typeName)?.route({ send, listen });
    this.#changed([typeName]);
  }

  // Sending.

  protected override makeWireSynapse(topic: string, neuron: Neuron | undefined): MulticastSynapse {
    const synapse = new MulticastSynapse(topic, neuron, this, this.#dataPlane);
    if (!this.#isReferenced) synapse.unref();
    return synapse;
  }

  protected override checkSize(synapse: MulticastSynapse, byteCount: number): void {
    this.#dataPlane.checkSize(synapse, byteCount);
  }

  /** @internal */
  protected override hasQueuedMessages(synapse: MulticastSynapse): boolean {
    return synapse.hasUnsent;
  }

  protected override offer(
    synapse: MulticastSynapse,
    impulse: Impulse,
    patience: Patience | undefined,
  ): Wait {
    // Check for subscribers only here: callers of `ready` already know, bridges need not know, and
    // a kept value is also meant for late subscribers.
    const isMeantForNow = impulse.source === undefined && synapse.neuron?.isKept !== true;
    if (!synapse.sends && isMeantForNow) this.#noSubscriberCheck.sent(synapse.topic);
    this.#willSend(synapse);
    return synapse.offer(impulse, patience);
  }

  /** Goes by announcements, because `receivers` may count a node only after it has got a message. */
  #mayHaveSubscriber(topic: string): boolean {
    const control = this.#controlPlane;
    // pyplexo peers do not announce their subscriptions.
    if (control.hasPyplexoPeers || control.hasActiveSubscriber(topic)) return true;
    if (this.junction?.hasHandler?.(topic, this) === true) return true;
    if (this.junction?.isHeard(topic) ?? control.hasSubscriber(topic)) return true;
    // A sensor whose only subscriber is a logger is healthy, unless its type seems misspelt.
    if (control.isJoining || !control.hasSubscriber(topic)) return false;
    return lookAlikeOf(topic, this.wantedByPeers()) === undefined;
  }

  #willSend(synapse: MulticastSynapse): void {
    if (synapse.sends) return;
    synapse.sends = true;
    this.#update(synapse);
  }

  // Readiness and lifecycle.

  /**
   * Resolves when the type has a group address.
   * @throws {ConsensusError} (rejects) if the nodes agree on none in time.
   */
  override async adapt(target: Neuron | TopicPattern, options: AdaptOptions = {}): Promise<void> {
    await super.adapt(target, options);
    const topic = topicOf(target, "the target given to adapt");
    if (isPattern(topic)) return;
    const synapse = this.obtainSynapse(topic, undefined);
    synapse.isAdapted = true;
    this.#update(synapse);
    options.signal?.throwIfAborted();
    const timeout = AbortSignal.timeout(Math.min(this.sendTimeoutMs, timerMsMax));
    const hasAddress = (): boolean => {
      // `untilReady` is not given this signal: `AbortSignal.any` does not react to a polyfilled one.
      options.signal?.throwIfAborted();
      this.checkOpen();
      this.opening.check();
      return this.#controlPlane.hasRecord(topic);
    };
    try {
      await unlessAborted(this.untilReady(hasAddress, timeout, topic), options.signal);
    } catch (cause) {
      if (!timeout.aborted || options.signal?.aborted) throw cause;
      throw new ConsensusError(
        `no address was agreed on for ${topic} within ${this.sendTimeoutMs} ms; can the nodes reach each other in both directions?`,
        { cause, details: { topic, timeoutMs: this.sendTimeoutMs } },
      );
    }
  }

  protected override receivers(topic: string): number {
    return this.#controlPlane.receiverCount(topic);
  }

  protected override watchers(topic: string): number {
    return this.#controlPlane.watcherCount(topic);
  }

  protected override wantedByPeers(): Iterable<TopicPattern> {
    return this.#controlPlane.subscribedTopics;
  }

  protected override isReady(topic: string, receivers: number = 1 + this.watchers(topic)): boolean {
    this.checkSends();
    const synapse = this.obtainSynapse(topic, undefined);
    // A caller of `ready` is about to send, so start the address agreement now.
    this.#willSend(synapse);
    if (!synapse.hasOutgoing || this.receivers(topic) < receivers) return false;
    // While the type moves, a new subscriber does not receive on the old address.
    return receivers === 0 || synapse.sendsOn(this.#controlPlane.addressOf(topic));
  }

  protected override inEffect(target: TopicPattern): Promise<void> {
    const isInEffect = (): boolean => {
      if (this.isClosing) return true;
      this.opening.check();
      if (!this.#isOpen || !this.#controlPlane.hasAnnouncedSubscription(target)) return false;
      return this.synapses
        .matching(target)
        .every((each) => each.hasIncoming || !this.#listens(each));
    };
    return this.untilReady(isInEffect, undefined, isPattern(target) ? undefined : target);
  }

  override stats(): Stats {
    for (const synapse of this.synapses.values()) this.#dataPlane.countDepth(synapse);
    return super.stats();
  }

  override statsOf(target: Neuron | string): Counts {
    const synapse = this.synapses.find(topicOf(target, "the target given to statsOf"));
    if (synapse !== undefined) this.#dataPlane.countDepth(synapse);
    return super.statsOf(target);
  }

  /**
   * Adapts to changes among the nodes, and wakes the callers that wait for `topics` (default: all).
   */
  #changed(topics?: readonly string[]): void {
    this.#dataPlane.adaptToNodes(this.synapses.values());
    this.#controlCarrier.refresh();
    this.#noSubscriberCheck.update(topics);
    if (topics === undefined || this.isClosing) this.readinessChanged();
    else for (const topic of topics) this.readinessChanged(topic);
    for (const watcher of this.#peerListeners) {
      callSafely(watcher, (cause) => this.#reporter.watcherFailed(cause));
    }
  }

  protected override async flushed(signal: AbortSignal | undefined): Promise<void> {
    this.opening.check();
    const synapses = [...this.synapses.values()];
    const flushes = synapses.map((synapse) => synapse.flushed(signal));
    await unlessFailed(this.opening, Promise.all(flushes));
    if (synapses.some(({ hasOutgoing }) => hasOutgoing)) this.#sockets.checkAddress();
  }

  protected override async shut(endsMs: number): Promise<void> {
    this.#reporter.closing();
    await this.opening.settled();
    // A message with a known address can leave before this node has learnt of its subscribers.
    const knowsSubscribers = (): boolean =>
      !this.#controlPlane.isJoining || !this.#noSubscriberCheck.isPending;
    const drained = this.untilReady(() => !this.#isOpen || (this.isDrained && knowsSubscribers()));
    await closeWithin(endsMs, (lingerOver) => Promise.race([drained, lingerOver]));
    this.#isShuttingDown = true;
    this.#loopbackCheck.end();
    for (const { topic, hasOutgoing } of this.synapses.values()) {
      // The linger time was too short to find the subscribers.
      if (!hasOutgoing || this.#controlPlane.isJoining) this.#noSubscriberCheck.cancel(topic);
    }
    this.#noSubscriberCheck.end();
    const lingerMs = Math.max(0, endsMs - systemClock.nowMs());
    const why = new ClosedError(`${this.name} was closed while the message waited to be sent`);
    const synapses = [...this.synapses.values()];
    await Promise.all([
      this.#controlCarrier.close(lingerMs),
      ...synapses.map((synapse) => synapse.close(lingerMs, why)),
    ]);
    // Send the close notice last, so that peers get all messages before they see this node leave.
    await this.#controlPlane.close(Math.max(0, endsMs - systemClock.nowMs()));
    this.#dataPlane.close();
    await this.#sockets.close();
  }

  override ref(): void {
    this.#isReferenced = true;
    for (const each of [this.#controlPlane, this.#sockets, ...this.synapses.values()]) each.ref();
  }

  override unref(): void {
    this.#isReferenced = false;
    for (const each of [this.#controlPlane, this.#sockets, ...this.synapses.values()]) each.unref();
  }
}
