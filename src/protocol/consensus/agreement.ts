/**
 * The state machine by which the nodes of a network give each type its own multicast address,
 * without a server or configuration. It runs a variant of Paxos among the nodes that can reach each
 * other, with one instance per type and epoch.
 *
 * `AddressAgreement` dispatches each message to the component that handles it.
 * The README of this folder specifies the rules.
 */
import type { Machine } from "../state-machine.ts";
import { TokenBucket } from "../token-bucket.ts";
import { Acceptor } from "./acceptor.ts";
import { type Ballot, isPyplexoId } from "./ballot.ts";
import { BallotResponder } from "./ballot-responder.ts";
import { Decisions } from "./decisions.ts";
import { Discovery } from "./discovery.ts";
import { HeartbeatSchedule } from "./heartbeat-schedule.ts";
import { JoinPhase } from "./join-phase.ts";
import { markUnreceivable, OwnListenedTypes } from "./listened-types.ts";
import { Membership, type Node } from "./membership.ts";
import type {
  Assignment,
  ControlMessage,
  Heartbeat,
  Preparation,
  Proposal,
} from "./messages/message.ts";
import { type AgreementOptions, withDefaults } from "./options.ts";
import type { AgreementOutput } from "./output.ts";
import { PyplexoAddresses } from "./pyplexo/pyplexo-addresses.ts";
import { PyplexoInterop, pyplexoHeartbeat } from "./pyplexo/pyplexo-interop.ts";
import type { AddressRecord } from "./record.ts";
import { hasValidBuckets, RecordExchange } from "./record-exchange.ts";
import { RecordTable } from "./record-table.ts";
import { RefusalCounts } from "./refusal-counts.ts";
import { Routes, type Use } from "./routes.ts";
import { VoteDispatcher } from "./vote-dispatcher.ts";

/**
 * The longest time that a new voter waits for all nodes in view to become voters. Nodes that start
 * together become voters at about the same time, and two of them must not each decide alone.
 */
const firstBallotMs = 50;

/** A node replies to a new node with a heartbeat within this time. */
const helloReplyMs = 30;

/**
 * The maximum number of types with votes, or with addresses of pyplexo nodes, however large the
 * network is.
 */
const typesMax = 65_536;

/**
 * - `idle`: not started.
 * - `joining`: receives messages, but does not vote yet.
 * - `closed`: ignores all input.
 */
export type AgreementState = "idle" | "joining" | "voting" | "closed";

/** - `pyplexoTypes`: types for which pyplexo nodes hold addresses. */
type SizeName = "records" | "nodes" | "undecided" | "attempts" | "pyplexoTypes";

export class AddressAgreement implements Machine<ControlMessage, AgreementOutput> {
  readonly #instanceId: bigint;
  readonly #heartbeatIntervalMs: number;
  readonly #outputs: AgreementOutput[] = [];
  readonly #refusals = new RefusalCounts();
  readonly #table: RecordTable;
  readonly #membership: Membership;
  readonly #listened: OwnListenedTypes;
  readonly #acceptor: Acceptor;
  readonly #joinPhase: JoinPhase;
  readonly #discovery = new Discovery();
  readonly #heartbeats: HeartbeatSchedule;
  readonly #exchange: RecordExchange;
  readonly #routes: Routes;
  readonly #decisions: Decisions;
  readonly #responder: BallotResponder;
  readonly #votes: VoteDispatcher;
  readonly #held: PyplexoAddresses;
  readonly #pyplexo: PyplexoInterop;
  #state: AgreementState = "idle";
  #membershipVersion = 0;
  #view: readonly bigint[];
  /** True while the first ballots wait for nodes that are about to become voters. */
  #waitsForVoters = false;
  /** Whether this node has joined the group for control messages between plexuses. */
  #isInControlGroup = false;
  #invitesPeers = false;
  readonly #isPassive: () => boolean;
  readonly #declines: (() => boolean) | undefined;

  /** @throws {UsageError} if an interval or a limit is not above 0. */
  constructor(options: AgreementOptions) {
    const { instanceId, space, random, firstProposalId, matches, watches } = options;
    const { heartbeatIntervalMs, nodesMax, answersPerSecondMax, namesPerHeartbeat } =
      withDefaults(options);
    const trackedMax = Math.min(space.capacity, typesMax);
    const replyTokens = new TokenBucket(answersPerSecondMax);
    this.#instanceId = instanceId;
    this.#isPassive = watches ?? (() => false);
    this.#declines = options.declines;
    this.#heartbeatIntervalMs = heartbeatIntervalMs;
    this.#table = new RecordTable(space);
    this.#membership = new Membership(instanceId, nodesMax, matches);
    this.#view = this.#membership.view;
    this.#listened = new OwnListenedTypes(namesPerHeartbeat);
    this.#acceptor = new Acceptor(firstProposalId, trackedMax);
    this.#joinPhase = new JoinPhase(this.#membership, this.#table);
    this.#heartbeats = new HeartbeatSchedule(heartbeatIntervalMs, random);
    this.#held = new PyplexoAddresses(trackedMax);
    // The options of all components; each component uses some of them.
    const shared = {
      instanceId,
      space,
      heartbeatIntervalMs,
      random,
      table: this.#table,
      membership: this.#membership,
      acceptor: this.#acceptor,
      held: this.#held,
      refusals: this.#refusals,
      emit: (output: AgreementOutput): void => {
        this.#outputs.push(output);
      },
      send: (message: ControlMessage): void => this.#send(message),
      reply: (message: ControlMessage, nowMs: number): void => {
        if (replyTokens.take(nowMs)) this.#send(message);
        else this.#refusals.count("throttled");
      },
    };
    const cannotReceive = (name: string): boolean => this.#listened.has(markUnreceivable(name));
    this.#exchange = new RecordExchange({ ...shared, cannotReceive });
    this.#routes = new Routes({
      ...shared,
      heldAddresses: (typeName) => this.#held.of(typeName),
    });
    const parts = { ...shared, exchange: this.#exchange, routes: this.#routes };
    this.#decisions = new Decisions({
      ...parts,
      offeredExcept: (typeName) => this.#pyplexo.rounds.offeredExcept(typeName),
      changed: (typeName, nowMs) => {
        // Senders wait until this node has shown that it has the record.
        if (this.#listened.has(typeName)) this.#heartbeats.sendSoon(nowMs);
      },
    });
    this.#pyplexo = new PyplexoInterop({ ...parts, decisions: this.#decisions });
    this.#responder = new BallotResponder({ ...parts, pyplexo: this.#pyplexo });
    const { proposer } = this.#decisions;
    this.#votes = new VoteDispatcher({ ...shared, proposer, pyplexo: this.#pyplexo });
  }

  get state(): AgreementState {
    return this.#state;
  }

  /** The voters in view, in ascending order, including this node once it votes. */
  get voters(): readonly bigint[] {
    return this.#membership.voters;
  }

  /** The other nodes in view. */
  get nodes(): Iterable<Readonly<Node>> {
    return this.#membership.nodes;
  }

  isInView(instanceId: bigint): boolean {
    return this.#membership.get(instanceId) !== undefined;
  }

  /** True while there may be nodes that this one has not received a heartbeat from yet. */
  get isDiscovering(): boolean {
    return !this.#discovery.isOver;
  }

  /** The number of messages that this node has refused or ignored, by reason. */
  get refusals(): Readonly<Record<string, number>> {
    return this.#refusals.counts;
  }

  record(typeName: string): AddressRecord | undefined {
    return this.#table.get(typeName);
  }

  records(): Iterable<AddressRecord> {
    return this.#table.records();
  }

  /** A version that changes whenever a node may start listening, or move to another address. */
  get audience(): string {
    return this.#membership.audience;
  }

  /** The types and patterns that other nodes listen to, as far as they have announced. */
  get listenedTypes(): readonly string[] {
    return this.#membership.listenedTypes;
  }

  /** Whether a pyplexo node is in view. */
  get hasPyplexoNodes(): boolean {
    return this.#membership.pyplexoCount > 0;
  }

  /** Whether there are other nodes, and all of them read messages in the compact form. */
  get isCompact(): boolean {
    return this.#membership.isCompact;
  }

  /**
   * Changes whenever a node joins or leaves the group for control messages between plexuses, or
   * starts or stops inviting peers to it.
   */
  get controlGroupVersion(): number {
    return this.#membership.controlGroupVersion;
  }

  /** Whether this node has announced that it listens to a type or pattern. */
  hasAnnounced(typeName: string): boolean {
    return this.#state !== "idle" && this.#listened.hasAnnounced(typeName);
  }

  /** The nodes that have announced that they listen to the type, acknowledged or not. */
  listenersTo(typeName: string): Iterable<Readonly<Node>> {
    return this.#membership.listenersTo(typeName);
  }

  /** The number of nodes known to listen on the type's address. */
  receiverCount(typeName: string): number {
    return this.#routes.receiverCount(typeName);
  }

  /** How many of the type's receivers are passive, so that senders need not wait for them. */
  watcherCount(typeName: string): number {
    return this.#routes.watcherCount(typeName);
  }

  /** The sizes of all tables, as a measure of memory. */
  get sizes(): Readonly<Record<SizeName, number>> {
    return {
      records: this.#table.size,
      nodes: this.#membership.size,
      undecided: this.#acceptor.size,
      attempts: this.#decisions.proposer.size,
      pyplexoTypes: this.#held.size,
    };
  }

  /** Sends the first hello and starts the join phase. A later call restarts only the discovery. */
  start(nowMs: number): void {
    this.#discovery.start(nowMs);
    if (this.#state !== "idle") return;
    this.#state = "joining";
    this.#joinPhase.start(nowMs);
    this.#heartbeats.start(nowMs);
    this.wake(nowMs);
  }

  /**
   * Records that this node sends or listens to the type, and gets an address if the type has none.
   */
  use(typeName: string, use: Use, nowMs: number): void {
    if (this.#state === "closed") return;
    this.#announce(typeName, use.listens, nowMs);
    this.#routes.use(typeName, use, nowMs);
    this.#decisions.reconcile(typeName, nowMs);
    this.wake(nowMs);
  }

  /** Sets whether this node listens to all types that match a pattern, including future ones. */
  listenToAll(pattern: string, listens: boolean, nowMs: number): void {
    if (this.#state === "closed") return;
    this.#announce(pattern, listens, nowMs);
    this.wake(nowMs);
  }

  /**
   * Sets whether this node can receive a type that it listens to. Senders do not count a node that
   * cannot as a receiver.
   * @returns Whether the setting has changed.
   */
  setReceivable(typeName: string, isReceivable: boolean, nowMs: number): boolean {
    if (this.#state === "closed") return false;
    const isChanged = this.#announce(markUnreceivable(typeName), !isReceivable, nowMs);
    // The caller now drops its queued heartbeats, so the names in them must be announced again.
    if (isChanged) this.#listened.announceAll();
    return isChanged;
  }

  /**
   * Sets whether this node has joined the group for control messages between plexuses, and whether
   * it invites its peers to that group. Announces a change in an early heartbeat.
   */
  setControlGroup(isMember: boolean, invitesPeers: boolean, nowMs: number): void {
    if (
      this.#state === "closed" ||
      (this.#isInControlGroup === isMember && this.#invitesPeers === invitesPeers)
    )
      return;
    this.#isInControlGroup = isMember;
    this.#invitesPeers = invitesPeers;
    this.#heartbeats.sendSoon(nowMs);
    this.wake(nowMs);
  }

  /** Sends the next heartbeat now if it is nearly due; see `HeartbeatSchedule.align`. */
  alignHeartbeat(nowMs: number): void {
    this.#heartbeats.align(nowMs, this.#membership.size + 1);
    if (this.#heartbeats.deadlineMs <= nowMs) this.wake(nowMs);
  }

  /** Records that this node no longer uses the type. The decision about its address stays. */
  release(typeName: string, nowMs: number): void {
    if (this.#state === "closed") return;
    this.#announce(typeName, false, nowMs);
    this.#routes.release(typeName);
    this.#decisions.reconcile(typeName, nowMs);
  }

  #announce(listened: string, isListened: boolean, nowMs: number): boolean {
    const isChanged = this.#listened.set(listened, isListened);
    if (isChanged) this.#heartbeats.sendSoon(nowMs);
    return isChanged;
  }

  /**
   * Sends a last heartbeat with `leaving`, so that no peer waits for this node. Ignores later
   * input.
   */
  close(nowMs: number): void {
    if (this.#state === "joining" || this.#state === "voting") this.#sendHeartbeat(nowMs, true);
    this.#state = "closed";
  }

  receive(message: ControlMessage, nowMs: number): void {
    if (this.#state === "idle" || this.#state === "closed") return;
    // The process may have been paused for a long time, so remove expired nodes first: votes in an
    // outdated view must not count.
    this.#membership.wake(nowMs);
    this.#applyMembershipChanges(nowMs);
    switch (message.kind) {
      case "heartbeat":
        this.#handleHeartbeat(message, nowMs);
        break;
      case "assignment":
        this.#handleAssignment(message, nowMs);
        break;
      case "preparation":
        this.#handlePreparation(message, nowMs);
        break;
      case "promise":
        this.#votes.handlePromise(message, nowMs);
        break;
      case "rejection":
        this.#votes.handleRejection(message, nowMs);
        break;
      case "proposal":
        this.#handleProposal(message, nowMs);
        break;
      case "approval":
        this.#votes.handleApproval(message, nowMs);
        break;
      default:
        message satisfies never;
    }
    this.#discovery.check(this.#membership.viewDigest, nowMs);
    this.#applyMembershipChanges(nowMs);
  }

  wake(nowMs: number): void {
    if (this.#state === "idle" || this.#state === "closed") return;
    this.#membership.wake(nowMs);
    if (this.#state === "joining" && this.#joinPhase.isOver(nowMs)) this.#beginVoting(nowMs);
    this.#applyMembershipChanges(nowMs);
    if (this.#discovery.check(this.#membership.viewDigest, nowMs)) {
      this.#outputs.push({ kind: "view", voters: this.#view });
    }
    this.#acceptor.wake(nowMs);
    this.#decisions.proposer.wake(nowMs);
    this.#pyplexo.wake(nowMs);
    this.#exchange.wake(nowMs);
    this.#routes.wake(nowMs);
    if (this.#heartbeats.deadlineMs <= nowMs) this.#sendHeartbeat(nowMs, false);
  }

  drain(): AgreementOutput[] {
    return this.#outputs.splice(0);
  }

  get deadlineMs(): number | undefined {
    if (this.#state === "idle" || this.#state === "closed") return undefined;
    return Math.min(
      this.#membership.deadlineMs,
      this.#state === "joining" ? this.#joinPhase.deadlineMs : Number.POSITIVE_INFINITY,
      this.#discovery.deadlineMs,
      this.#acceptor.deadlineMs,
      this.#decisions.proposer.deadlineMs,
      this.#pyplexo.deadlineMs,
      this.#exchange.deadlineMs,
      this.#routes.deadlineMs,
      this.#heartbeats.deadlineMs,
    );
  }

  #beginVoting(nowMs: number): void {
    this.#state = "voting";
    this.#membership.becomeVoter();
    this.#waitsForVoters = true;
    this.#decisions.proposer.startAt(nowMs + firstBallotMs);
    this.#heartbeats.sendSoon(nowMs);
  }

  #sendHeartbeat(nowMs: number, leaving: boolean): void {
    const nodeCount = this.#membership.size + 1;
    const isPeriodic = this.#heartbeats.isPeriodic && !leaving;
    const hello = this.#heartbeats.sent(nowMs, nodeCount);
    const message: Heartbeat = {
      ...this.#listened.nextAnnouncement(),
      kind: "heartbeat",
      instanceId: this.#instanceId,
      intervalMs: this.#heartbeats.intervalMs(nodeCount),
      voter: this.#state === "voting",
      hello: hello && this.#state === "joining",
      leaving,
      compact: true,
      talks: this.#isInControlGroup,
      calls: this.#invitesPeers,
      watches: this.#isPassive(),
      probes: true,
      declines: this.#declines?.(),
      viewDigest: this.#discovery.isOver ? this.#membership.viewDigest : undefined,
      digest: this.#listened.isAnnouncingUnreceivable ? 0n : this.#table.digest,
    };
    this.#outputs.push({ kind: "send", message, isPeriodic });
    if (this.#listened.isAnnouncing) this.#heartbeats.sendSoon(nowMs);
  }

  #handleHeartbeat(heartbeat: Heartbeat, nowMs: number): void {
    const { instanceId, hello, voter } = heartbeat;
    if (instanceId === this.#instanceId) return;
    const result = this.#membership.handleHeartbeat(heartbeat, nowMs);
    if (result === "refused") this.#refusals.count("node");
    if (result === "refused" || result === "left") return;
    this.#discovery.confirm(heartbeat.viewDigest);
    if (result === "new" || hello) this.#replyToHello(heartbeat, result === "new", nowMs);
    if (heartbeat.intervalMs === 0 || this.#state !== "voting") return;
    if (heartbeat.digest === this.#table.digest) this.#routes.acknowledgeAll(instanceId, nowMs);
    else if (voter) this.#exchange.digestDiffers(nowMs, this.#heartbeatIntervalMs);
  }

  /** Replies to a new node, or to a hello. */
  #replyToHello(
    { instanceId, intervalMs, digest, voter }: Heartbeat,
    isNew: boolean,
    nowMs: number,
  ): void {
    this.#heartbeats.sendSoon(nowMs, helloReplyMs);
    if (isNew) {
      this.#listened.announceAll();
      this.#joinPhase.nodeAppeared(nowMs);
    }
    if (this.#state !== "voting") return;
    if (intervalMs === 0) this.#pyplexo.query(this.#routes.typeNames(), nowMs);
    else if (!voter && digest !== this.#table.digest) this.#exchange.syncNewNode(instanceId, nowMs);
  }

  #handleAssignment(assignment: Assignment, nowMs: number): void {
    if (assignment.instanceId === this.#instanceId) return;
    if (!hasValidBuckets(assignment)) {
      this.#refusals.count("buckets");
      return;
    }
    const { instanceId, records, digest } = assignment;
    for (const record of records) {
      this.#decisions.adopt(record, nowMs);
      if (this.#table.covers(record))
        this.#routes.acknowledge(instanceId, record, nowMs, digest !== 0n);
    }
    if (this.#state === "joining") this.#joinPhase.handleAssignment(assignment);
    this.#exchange.handleAssignment(assignment, nowMs);
  }

  #handlePreparation(preparation: Preparation, nowMs: number): void {
    const { typeName, ballot } = preparation;
    if (ballot.instanceId === this.#instanceId) return;
    this.#discoverPyplexoNode(ballot, nowMs);
    this.#pyplexo.cancelQuery(typeName);
    this.#decisions.proposer.rivalPrepared(typeName, ballot.instanceId, nowMs);
    this.#responder.handlePreparation(preparation, nowMs);
  }

  #handleProposal(proposal: Proposal, nowMs: number): void {
    this.#discoverPyplexoNode(proposal.ballot, nowMs);
    this.#responder.handleProposal(proposal, nowMs);
  }

  /** Adds a pyplexo node whose ballot arrives before its first heartbeat, which can take 30 s. */
  #discoverPyplexoNode({ proposalId, instanceId }: Ballot, nowMs: number): void {
    const isKnown = instanceId === this.#instanceId || this.#membership.get(instanceId);
    if (!isKnown && isPyplexoId(proposalId))
      this.#handleHeartbeat(pyplexoHeartbeat(instanceId), nowMs);
  }

  #applyMembershipChanges(nowMs: number): void {
    if (this.#membership.version === this.#membershipVersion) return;
    const { version, view, pyplexoCount } = this.#membership;
    this.#membershipVersion = version;
    if (pyplexoCount === 0) this.#pyplexo.forget(nowMs);
    this.#routes.viewChanged(nowMs);
    if (this.#waitsForVoters && this.#state === "voting" && this.#membership.allPeersVote) {
      this.#waitsForVoters = false;
      this.#decisions.proposer.startAt(nowMs);
    }
    if (view === this.#view) return;
    this.#view = view;
    this.#outputs.push({ kind: "view", voters: view });
    this.#decisions.proposer.viewChanged(nowMs);
  }

  #send(message: ControlMessage): void {
    this.#outputs.push({ kind: "send", message });
  }
}
