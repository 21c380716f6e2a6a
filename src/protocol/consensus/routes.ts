/**
 * Decides on which addresses this node sends and listens for each type it uses, and moves a type to
 * another address without losing, duplicating or reordering a message.
 *
 * A peer acknowledges a record by sending the record itself, or a heartbeat with a matching digest.
 * A type's first message waits until all known listeners have acknowledged its record.
 *
 * In a move, a receiver joins the new address at once and keeps the old one. A sender stays on the
 * old address until every node in view has acknowledged the new record.
 */
import type { Membership, Node } from "./membership.ts";
import type { RouteOutput } from "./output.ts";
import type { AddressRecord } from "./record.ts";
import type { RecordTable } from "./record-table.ts";

/**
 * A receiver leaves an old address this long after all nodes in view have acknowledged the new
 * record. By then, all packets in flight on the old address are repaired or given up.
 */
const leaveMs = 30_000;

/** A receiver leaves an old address after this time at the latest. */
const leaveMsMax = 600_000;

/**
 * The maximum number of old addresses per type. Each is a group to listen to, and no real network
 * moves a type more often in this time. Beyond the limit, the earliest addresses are kept, because
 * senders still use those.
 */
const oldMax = 8;

/** The longest time that a sender waits for nodes in view that do not acknowledge the record. */
const switchMsMax = 20_000;

/** The longest time that the first message waits for listeners that are about to join the group. */
const beginMsMax = 500;

export interface Use {
  readonly sends: boolean;
  readonly listens: boolean;
}

interface Route {
  readonly typeName: string;
  use: Use;
  /** The address to send to; undefined while this node does not send. */
  sendOn: number | undefined;
  /** The address in the record; undefined before there is one. */
  target: number | undefined;
  /** When that record arrived. */
  targetMs: number;
  /**
   * The nodes that have sent that record, each with the `heartbeatCount` at the time, or infinity if
   * the node may have failed to join the group.
   */
  acknowledgedBy: Map<bigint, number>;
  /**
   * Old addresses still listened on, each with the time when all nodes had acknowledged the target.
   */
  readonly old: Map<number, { readonly sinceMs: number; acknowledgedMs: number | undefined }>;
}

export interface RoutesOptions {
  readonly table: RecordTable;
  readonly membership: Membership;
  /** Addresses that pyplexo nodes hold for a type besides the one in the record. */
  readonly heldAddresses: (typeName: string) => Iterable<number>;
  readonly emit: (output: RouteOutput) => void;
}

export class Routes {
  readonly #options: RoutesOptions;
  readonly #routes = new Map<string, Route>();
  /** Routes that have an old address or wait to switch. */
  readonly #moving = new Set<Route>();
  readonly #emitted = new Map<string, RouteOutput>();

  constructor(options: RoutesOptions) {
    this.#options = options;
  }

  get deadlineMs(): number {
    let deadlineMs = Number.POSITIVE_INFINITY;
    for (const route of this.#moving) deadlineMs = Math.min(deadlineMs, dueMs(route));
    return deadlineMs;
  }

  /** The types that this node uses. */
  typeNames(): Iterable<string> {
    return this.#routes.keys();
  }

  /**
   * The number of nodes that listen to the type and can receive it. A node that has sent the record
   * counts only from its next heartbeat on: a heartbeat reports a failed join, and
   * the record may arrive first, because it uses another group.
   */
  receiverCount(typeName: string): number {
    return [...this.#receivers(typeName)].length;
  }

  /** How many of the type's receivers are passive. */
  watcherCount(typeName: string): number {
    return [...this.#receivers(typeName)].filter(({ watches }) => watches).length;
  }

  *#receivers(typeName: string): Generator<Node> {
    const { table, membership } = this.#options;
    if (table.get(typeName) === undefined) return;
    const acknowledgedBy = this.#routes.get(typeName)?.acknowledgedBy;
    for (const node of membership.listenersTo(typeName)) {
      // The rest of the node's list may mark this type as unreceivable.
      if (node.digest === 0n && !node.listened.isComplete) continue;
      const acknowledgedAt = acknowledgedBy?.get(node.instanceId) ?? Number.POSITIVE_INFINITY;
      if (this.#hasMatchingDigest(node, typeName) || node.lastHeartbeat > acknowledgedAt)
        yield node;
    }
  }

  uses(typeName: string): boolean {
    return this.#routes.has(typeName);
  }

  use(typeName: string, use: Use, nowMs: number): void {
    const route = this.#routes.get(typeName) ?? this.#add(typeName, use);
    // The wait for listeners starts only now that this node sends.
    if (use.sends && !route.use.sends) route.targetMs = nowMs;
    route.use = use;
    if (!use.sends) route.sendOn = undefined;
    this.update(typeName, nowMs);
  }

  release(typeName: string): void {
    const route = this.#routes.get(typeName);
    if (route === undefined) return;
    this.#routes.delete(typeName);
    this.#moving.delete(route);
    this.#emit({ kind: "route", typeName, send: [], listen: [] });
    this.#emitted.delete(typeName);
  }

  /** Call this when the type's record, or the addresses held by pyplexo nodes, may have changed. */
  update(typeName: string, nowMs: number): void {
    const route = this.#routes.get(typeName);
    if (route === undefined) return;
    const target = this.#options.table.get(typeName)?.address;
    if (target !== route.target) this.#setTarget(route, target, nowMs);
    this.#proceed(route, nowMs);
  }

  /**
   * Records that a node has sent this record, and so acknowledged it.
   * @param canReceive False if the node may have failed to join the group. The record then does not
   *   make it a receiver.
   */
  acknowledge(instanceId: bigint, record: AddressRecord, nowMs: number, canReceive = true): void {
    const route = this.#routes.get(record.typeName);
    if (route === undefined || record.address !== route.target) return;
    const at = canReceive ? this.#options.membership.heartbeatCount : Number.POSITIVE_INFINITY;
    route.acknowledgedBy.set(instanceId, Math.min(at, route.acknowledgedBy.get(instanceId) ?? at));
    if (this.#moving.has(route)) this.#proceed(route, nowMs);
  }

  /** Records that a node's digest matches, which acknowledges all records of this node. */
  acknowledgeAll(instanceId: bigint, nowMs: number): void {
    const { table, membership } = this.#options;
    const node = membership.get(instanceId);
    if (node !== undefined) node.sharedVersion = table.version;
    for (const route of this.#moving) this.#proceed(route, nowMs);
  }

  /** Call this when nodes have joined or left. */
  viewChanged(nowMs: number): void {
    for (const route of this.#moving) this.#proceed(route, nowMs);
  }

  wake(nowMs: number): void {
    for (const route of this.#moving) if (dueMs(route) <= nowMs) this.#proceed(route, nowMs);
  }

  #add(typeName: string, use: Use): Route {
    const route: Route = {
      typeName,
      use,
      sendOn: undefined,
      target: undefined,
      targetMs: 0,
      acknowledgedBy: new Map(),
      old: new Map(),
    };
    this.#routes.set(typeName, route);
    return route;
  }

  #setTarget(route: Route, target: number | undefined, nowMs: number): void {
    if (route.target !== undefined && route.use.listens && route.old.size < oldMax) {
      route.old.set(route.target, { sinceMs: nowMs, acknowledgedMs: undefined });
    }
    if (target !== undefined) route.old.delete(target);
    route.target = target;
    route.targetMs = nowMs;
    route.acknowledgedBy = new Map();
  }

  #proceed(route: Route, nowMs: number): void {
    const { target, use } = route;
    if (target !== undefined && use.sends) {
      const isNew = route.sendOn === undefined;
      const isTime = isNew ? this.#canBegin(route, nowMs) : this.#canSwitch(route, nowMs);
      if (isTime) route.sendOn = target;
    }
    this.#leaveOld(route, nowMs);
    const isMoving = route.old.size > 0 || (use.sends && route.sendOn !== target);
    if (isMoving) this.#moving.add(route);
    else this.#moving.delete(route);
    this.#publish(route);
  }

  #canBegin({ typeName, targetMs }: Route, nowMs: number): boolean {
    if (nowMs >= targetMs + beginMsMax) return true;
    for (const node of this.#options.membership.listenersTo(typeName)) {
      if (!node.pyplexo && !this.#hasAcknowledged(node, typeName)) return false;
    }
    return true;
  }

  #canSwitch(route: Route, nowMs: number): boolean {
    if (route.sendOn === route.target) return false;
    if (nowMs >= route.targetMs + switchMsMax) return true;
    return this.#isAcknowledgedByAll(route);
  }

  #leaveOld(route: Route, nowMs: number): void {
    if (route.old.size === 0) return;
    const isAcknowledged = this.#isAcknowledgedByAll(route);
    for (const [address, leaving] of route.old) {
      if (isAcknowledged) leaving.acknowledgedMs ??= nowMs;
      if (leaveAtMs(leaving) <= nowMs) route.old.delete(address);
    }
  }

  /**
   * Whether every node has acknowledged the record. That includes nodes that are not known to
   * listen, because their announcement may be in flight. pyplexo nodes never acknowledge, and do
   * not move.
   */
  #isAcknowledgedByAll({ typeName }: Route): boolean {
    for (const node of this.#options.membership.nodes) {
      if (!node.pyplexo && !this.#hasAcknowledged(node, typeName)) return false;
    }
    return true;
  }

  /** Whether a node has acknowledged the type's address, by a record or by a digest. */
  #hasAcknowledged(node: Node, typeName: string): boolean {
    const { acknowledgedBy } = this.#routes.get(typeName) ?? {};
    return this.#hasMatchingDigest(node, typeName) || acknowledgedBy?.has(node.instanceId) === true;
  }

  /**
   * Whether a node's digest has acknowledged the type's address. This stays true when other types
   * get addresses later.
   */
  #hasMatchingDigest(node: Node, typeName: string): boolean {
    const { table } = this.#options;
    if (node.digest !== table.digest) return node.sharedVersion >= table.versionOf(typeName);
    // `acknowledgeAll` misses a digest that arrives before the records, or during the join phase.
    node.sharedVersion = table.version;
    return true;
  }

  #publish({ typeName, use, sendOn, target, old }: Route): void {
    const held = target === undefined ? [] : [...this.#options.heldAddresses(typeName)];
    const send = new Set(sendOn === undefined ? [] : [sendOn]);
    // Not during a move: listeners receive on both the old and the held addresses, and would get
    // every message twice.
    if (sendOn === target) for (const address of held) send.add(address);
    const listen = new Set(
      use.listens && target !== undefined ? [target, ...held, ...old.keys()] : [],
    );
    this.#emit({ kind: "route", typeName, send: [...send], listen: [...listen] });
  }

  #emit(output: RouteOutput): void {
    const before = this.#emitted.get(output.typeName) ?? { send: [], listen: [] };
    if (isEqual(before.send, output.send) && isEqual(before.listen, output.listen)) return;
    this.#emitted.set(output.typeName, output);
    this.#options.emit(output);
  }
}

function dueMs({ use, sendOn, target, targetMs, old }: Route): number {
  const waitMsMax = sendOn === undefined ? beginMsMax : switchMsMax;
  let earliestMs = use.sends && sendOn !== target ? targetMs + waitMsMax : Number.POSITIVE_INFINITY;
  for (const leaving of old.values()) earliestMs = Math.min(earliestMs, leaveAtMs(leaving));
  return earliestMs;
}

function leaveAtMs(leaving: {
  readonly sinceMs: number;
  readonly acknowledgedMs: number | undefined;
}): number {
  const latestMs = leaving.sinceMs + leaveMsMax;
  return leaving.acknowledgedMs === undefined
    ? latestMs
    : Math.min(latestMs, leaving.acknowledgedMs + leaveMs);
}

function isEqual(left: readonly number[], right: readonly number[]): boolean {
  return left.length === right.length && left.every((address) => right.includes(address));
}
