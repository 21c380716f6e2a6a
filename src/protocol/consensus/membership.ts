/**
 * Tracks the nodes whose heartbeats this node receives, and which of them vote.
 *
 * A node is in view while its last heartbeat is at most 3.5 of its own announced intervals old.
 */
import { isUnreceivable, markUnreceivable, PeerListenedTypes } from "./listened-types.ts";
import type { Heartbeat } from "./messages/message.ts";
import { TypeIndex } from "./type-index.ts";

/**
 * How many nodes vote on a ballot: those with the lowest ids. A ballot therefore costs the same in
 * a network of a thousand nodes as in a network of nine.
 */
const electorsMax = 9;

/** A node expires after this many of its intervals without a heartbeat. */
const intervalsMax = 3.5;

/** How long late heartbeats are ignored from a node that has announced that it leaves. */
const tombstoneMs = 60_000;

/** Announced intervals are clamped to this range. */
const intervalBoundsMs = { min: 10, max: 3_600_000 } as const;

/** pyplexo does not announce its interval. This is its default. */
export const pyplexoIntervalMs = 30_000;

export interface Node {
  readonly instanceId: bigint;
  /** True for a pyplexo node, whose heartbeat contains only its instance id. */
  readonly pyplexo: boolean;
  readonly listened: PeerListenedTypes;
  voter: boolean;
  /** Whether the node reads messages in the compact form. */
  compact: boolean;
  /** Whether the node has joined the group for control messages between plexuses. */
  talks: boolean;
  /** Whether the node invites its peers to that group. */
  calls: boolean;
  /** Whether the node is passive, so that senders need not wait for it. */
  watches: boolean;
  /** Whether the node detects the loss of periodic messages without quick SPMs. */
  probes: boolean;
  /** Whether the node ignores invitations to the group for control messages. */
  declines: boolean;
  intervalMs: number;
  digest: bigint;
  /** The number of its last heartbeat with a digest other than 0; see `Membership.heartbeatCount`. */
  lastHeartbeat: number;
  /** The version of the local record table when the peer's digest last matched it; 0 for never. */
  sharedVersion: number;
  expiresMs: number;
}

/**
 * - `new`: the sender was not in view.
 * - `refused`: the node limit is reached, or the sender has already left.
 */
export type HeartbeatResult = "new" | "known" | "left" | "refused";

export class Membership {
  readonly #instanceId: bigint;
  readonly #nodesMax: number;
  readonly #matches: (pattern: string, typeName: string) => boolean;
  readonly #nodes = new Map<bigint, Node>();
  readonly #typeIndex = new TypeIndex();
  readonly #tombstonesUntilMs = new Map<bigint, number>();
  /** No node expires before this time. */
  #expiryMs = Number.POSITIVE_INFINITY;
  #isVoter = false;
  #version = 0;
  #digestVersion = 0;
  #heartbeatCount = 0;
  #listeningVersion = 0;
  readonly #voters: bigint[] = [];
  #view: readonly bigint[] = [];
  #pyplexoCount = 0;
  #compactCount = 0;
  #controlGroupVersion = 0;
  #viewDigest: bigint;

  /**
   * @param instanceId The id of this node.
   * @param matches Whether a pattern that a node listens to matches a type. Default: never.
   */
  constructor(
    instanceId: bigint,
    nodesMax: number,
    matches: (pattern: string, typeName: string) => boolean = () => false,
  ) {
    this.#instanceId = instanceId;
    this.#viewDigest = instanceId;
    this.#nodesMax = nodesMax;
    this.#matches = matches;
  }

  /** The voters in view, in ascending order, including this node once it votes. */
  get voters(): readonly bigint[] {
    return this.#voters;
  }

  /** The voters for a ballot of this node. The array is replaced whenever they change. */
  get view(): readonly bigint[] {
    const lowest = this.voters.slice(0, electorsMax);
    const isSame =
      lowest.length === this.#view.length && lowest.every((id, index) => id === this.#view[index]);
    if (!isSame) this.#view = lowest;
    return this.#view;
  }

  /** Whether this node votes. */
  get isVoter(): boolean {
    return this.#isVoter;
  }

  /** Whether all other nodes vote, apart from those of pyplexo. */
  get allPeersVote(): boolean {
    for (const { pyplexo, voter } of this.#nodes.values()) if (!pyplexo && !voter) return false;
    return true;
  }

  /**
   * Whether this node responds to ballots. Proposers with slightly different views may count other
   * voters among the lowest, so twice as many nodes respond as a ballot needs.
   */
  get isElector(): boolean {
    const rank = this.voters.indexOf(this.#instanceId);
    return rank >= 0 && rank < 2 * electorsMax;
  }

  /** Changes whenever a node joins, leaves or becomes a voter. */
  get version(): number {
    return this.#version;
  }

  /** Changes whenever a node reports different records. */
  get digestVersion(): number {
    return this.#digestVersion;
  }

  /**
   * The number of heartbeats with a nonzero digest received from all nodes. A digest of 0 means
   * that the sender has no records, or has not yet announced all types that it cannot receive. The
   * count does not restart when a node returns.
   */
  get heartbeatCount(): number {
    return this.#heartbeatCount;
  }

  /**
   * A version string that changes whenever a node may start listening, or move to another address.
   */
  get audience(): string {
    return `${this.#version} ${this.#digestVersion} ${this.#listeningVersion}`;
  }

  get nodes(): Iterable<Node> {
    return this.#nodes.values();
  }

  /** The lower 32 bits of the XOR of the ids of all plexo nodes in view, including this one. */
  get viewDigest(): bigint {
    return BigInt.asUintN(32, this.#viewDigest);
  }

  /** The number of other nodes in view. */
  get size(): number {
    return this.#nodes.size;
  }

  /** The types and patterns that other nodes listen to, as far as they have announced. */
  get listenedTypes(): string[] {
    return [...this.#typeIndex.names].filter((typeName) => !isUnreceivable(typeName));
  }

  /**
   * The nodes that listen to a type, by name or by pattern, and can receive it, as far as they have
   * announced.
   */
  *listenersTo(typeName: string): Generator<Node> {
    const patterns = [...this.#typeIndex.patterns].filter(([pattern]) =>
      this.#matches(pattern, typeName),
    );
    for (const node of this.#nodes.values()) {
      const { listened } = node;
      const listens =
        listened.has(typeName) || patterns.some(([, index]) => listened.hasIndex(index));
      if (listens && !listened.has(markUnreceivable(typeName))) yield node;
    }
  }

  get pyplexoCount(): number {
    return this.#pyplexoCount;
  }

  /** Whether there are other nodes, and all of them read messages in the compact form. */
  get isCompact(): boolean {
    return this.#compactCount > 0 && this.#compactCount === this.#nodes.size;
  }

  /**
   * Changes whenever a node joins or leaves the group for control messages between plexuses, or
   * starts or stops inviting peers to it.
   */
  get controlGroupVersion(): number {
    return this.#controlGroupVersion;
  }

  get deadlineMs(): number {
    return this.#expiryMs;
  }

  get(instanceId: bigint): Node | undefined {
    return this.#nodes.get(instanceId);
  }

  isPyplexo(instanceId: bigint): boolean {
    return this.#nodes.get(instanceId)?.pyplexo === true;
  }

  /** Makes this node a voter. */
  becomeVoter(): void {
    if (this.#isVoter) return;
    this.#isVoter = true;
    this.#setVoter(this.#instanceId, true);
  }

  handleHeartbeat(heartbeat: Heartbeat, nowMs: number): HeartbeatResult {
    const { instanceId } = heartbeat;
    if (heartbeat.leaving) {
      this.#addTombstone(instanceId, nowMs);
      return this.#remove(instanceId) ? "left" : "refused";
    }
    if (this.#hasLeft(instanceId, nowMs)) return "refused";
    const known = this.#nodes.get(instanceId);
    const node = known ?? this.#add(heartbeat, nowMs);
    if (node === undefined) return "refused";
    if (!node.pyplexo) this.#update(node, heartbeat);
    node.expiresMs = nowMs + node.intervalMs * intervalsMax;
    this.#expiryMs = Math.min(this.#expiryMs, node.expiresMs);
    return known === undefined ? "new" : "known";
  }

  /** Removes nodes that have been silent for too long. */
  wake(nowMs: number): void {
    if (nowMs < this.#expiryMs) return;
    this.#expiryMs = Number.POSITIVE_INFINITY;
    for (const { instanceId, expiresMs } of this.#nodes.values()) {
      if (expiresMs <= nowMs) this.#remove(instanceId);
      else this.#expiryMs = Math.min(this.#expiryMs, expiresMs);
    }
  }

  #add({ instanceId, intervalMs }: Heartbeat, nowMs: number): Node | undefined {
    if (this.#nodes.size >= this.#nodesMax) return undefined;
    const node: Node = {
      instanceId,
      pyplexo: intervalMs === 0,
      listened: new PeerListenedTypes(this.#typeIndex),
      voter: false,
      compact: false,
      talks: false,
      calls: false,
      watches: false,
      probes: false,
      declines: false,
      intervalMs: pyplexoIntervalMs,
      digest: 0n,
      lastHeartbeat: 0,
      sharedVersion: 0,
      expiresMs: nowMs,
    };
    this.#nodes.set(instanceId, node);
    this.#version += 1;
    if (node.pyplexo) this.#pyplexoCount += 1;
    else this.#viewDigest ^= instanceId;
    return node;
  }

  #update(node: Node, heartbeat: Heartbeat): void {
    const { min, max } = intervalBoundsMs;
    node.intervalMs = Math.min(max, Math.max(min, heartbeat.intervalMs));
    if (node.digest !== heartbeat.digest) this.#digestVersion += 1;
    node.digest = heartbeat.digest;
    if (heartbeat.digest !== 0n) node.lastHeartbeat = ++this.#heartbeatCount;
    if (node.listened.merge(heartbeat)) this.#listeningVersion += 1;
    if (node.compact !== heartbeat.compact) this.#compactCount += heartbeat.compact ? 1 : -1;
    node.compact = heartbeat.compact;
    const isSame = node.talks === heartbeat.talks && node.calls === heartbeat.calls;
    if (!isSame) this.#controlGroupVersion += 1;
    node.talks = heartbeat.talks;
    node.calls = heartbeat.calls;
    if (node.watches !== heartbeat.watches) this.#listeningVersion += 1;
    node.watches = heartbeat.watches;
    node.probes = heartbeat.probes;
    node.declines = heartbeat.declines === true;
    if (node.voter === heartbeat.voter) return;
    node.voter = heartbeat.voter;
    this.#setVoter(node.instanceId, node.voter);
  }

  #remove(instanceId: bigint): boolean {
    const node = this.#nodes.get(instanceId);
    if (node === undefined) return false;
    this.#nodes.delete(instanceId);
    node.listened.forget();
    if (node.pyplexo) this.#pyplexoCount -= 1;
    else this.#viewDigest ^= instanceId;
    if (node.compact) this.#compactCount -= 1;
    if (node.talks) this.#controlGroupVersion += 1;
    this.#version += 1;
    if (node.voter) this.#setVoter(instanceId, false);
    return true;
  }

  /** Keeps the voters sorted. A full sort on each change would cost more than all other work. */
  #setVoter(instanceId: bigint, votes: boolean): void {
    this.#version += 1;
    let at = this.#voters.findIndex((voterId) => voterId >= instanceId);
    if (at < 0) at = this.#voters.length;
    if (votes) this.#voters.splice(at, 0, instanceId);
    else this.#voters.splice(at, 1);
  }

  #addTombstone(instanceId: bigint, nowMs: number): void {
    const [oldest] = this.#tombstonesUntilMs.keys();
    if (this.#tombstonesUntilMs.size >= this.#nodesMax && oldest !== undefined) {
      this.#tombstonesUntilMs.delete(oldest);
    }
    this.#tombstonesUntilMs.set(instanceId, nowMs + tombstoneMs);
  }

  #hasLeft(instanceId: bigint, nowMs: number): boolean {
    const untilMs = this.#tombstonesUntilMs.get(instanceId);
    if (untilMs === undefined) return false;
    if (nowMs < untilMs) return true;
    this.#tombstonesUntilMs.delete(instanceId);
    return false;
  }
}
