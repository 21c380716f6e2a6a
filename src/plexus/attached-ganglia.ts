/** The ganglia of one plexus: propagates subscriptions between them, and computes the routes. */

import type { Ganglion, Junction } from "../core/ganglion.ts";
import { type Counts, countsOf, type Stats, sumOf } from "../core/stats.ts";
import { isPattern, type TopicPattern } from "../core/topic.ts";
import { isSameList } from "../util/collections/same-list.ts";
import { AttachedGanglion } from "./attached-ganglion.ts";
import { isReserved } from "./control/reserved-topics.ts";
import { type Holder, Interest } from "./interest.ts";
import type { Segment } from "./loops/segment.ts";
import { Routes } from "./routes.ts";

/** Holds the subscriptions that a plexus with two or more external ganglia needs as a bridge. */
const bridge: Holder = {};
/** Holds the patterns given to `adapt`, which are only forwarded. */
const adapted: Holder = {};

export class AttachedGanglia {
  readonly #plexus: Junction & Ganglion;
  readonly #interest = new Interest();
  /** The part of the interest that only states have. */
  readonly #ofStates = new Interest();
  #all: readonly AttachedGanglion[] = [];
  /** The routes found since the last `regroup`. Topics with equal routes share them. */
  #routes: Routes[] = [];
  #parent: Junction | undefined;
  #isSegmented = false;
  /** The sum of the ganglia that have closed. */
  #closedStats: readonly Stats[] = [];

  constructor(plexus: Junction & Ganglion) {
    this.#plexus = plexus;
  }

  get all(): readonly AttachedGanglion[] {
    return this.#all;
  }

  get external(): readonly AttachedGanglion[] {
    return this.#all.filter(({ ganglion }) => ganglion.external);
  }

  /** The external ganglia that can send. */
  get outgoing(): readonly AttachedGanglion[] {
    return this.external.filter(({ sends }) => sends);
  }

  /** True while two ganglia reach the same network, whether or not they can send. */
  get isSegmented(): boolean {
    return this.#isSegmented;
  }

  /** @throws what `attach` of the ganglion throws. */
  add(ganglion: Ganglion): void {
    const attached = new AttachedGanglion(ganglion, this.#plexus);
    const before = this.#all;
    // Before `attach`, in which the ganglion reports its own subscriptions.
    this.#all = [...before, attached];
    try {
      attached.attach();
    } catch (cause) {
      this.#all = before;
      throw cause;
    }
    this.regroup();
    for (const target of this.#interest.targets()) this.#updateSubscription(target, attached);
    attached.joined();
  }

  remove(ganglion: Ganglion): void {
    const attached = this.of(ganglion);
    if (attached === undefined) return;
    for (const target of this.#interest.targets()) this.setInterest(target, attached, false);
    this.#all = this.#all.filter((other) => other !== attached);
    this.regroup();
  }

  /** Detaches all ganglia, without closing them. */
  release(): void {
    for (const attached of this.#all) {
      this.remove(attached.ganglion);
      attached.detach();
    }
  }

  of(ganglion: Ganglion | Junction | undefined): AttachedGanglion | undefined {
    return this.#all.find((attached) => attached.ganglion === ganglion);
  }

  /** The identity that the ganglia announce to their peers has changed. */
  identityChanged(): void {
    for (const attached of this.#all) attached.identityChanged();
  }

  /** Sets or clears the parent plexus. */
  setParent(parent: Junction | undefined): void {
    const before = this.#parent;
    this.#parent = parent;
    for (const target of this.#interest.targets()) {
      if (before !== undefined) this.setInterest(target, before, false);
      this.#updateParent(target);
    }
  }

  /**
   * Where a message of the topic may go: to external ganglia that can send it, and to in-process
   * ganglia that have a subscriber.
   */
  routesOf(topic: string): Routes {
    const able = this.#all.filter((attached) => attached.sends && attached.ganglion.capable(topic));
    // In-process ganglia come last: what their reactants transmit immediately must not overtake the
    // message.
    const ganglia = [
      ...able.filter(({ ganglion }) => ganglion.external),
      ...able.filter(
        (attached) => !attached.ganglion.external && this.#interest.isWantedBy(attached, topic),
      ),
    ];
    const known = this.#routes.find((routes) => isSameList(routes.ganglia, ganglia));
    if (known !== undefined) return known;
    const routes = new Routes(ganglia);
    this.#routes.push(routes);
    return routes;
  }

  /**
   * Adds or removes the interest of `holder` in `target`, and updates all ganglia and the parent.
   */
  setInterest(target: TopicPattern, holder: Holder, wanted: boolean, forStates = false): void {
    const hasNewRole = this.#ofStates.set(target, holder, wanted && forStates);
    if (!this.#interest.set(target, holder, wanted) && !hasNewRole) return;
    for (const attached of this.#all) this.#updateSubscription(target, attached);
    this.#updateParent(target);
    this.subscribersChanged(target);
  }

  subscribersChanged(target: TopicPattern): void {
    for (const { control } of this.#all) control?.calls?.subscribersChanged?.(target);
  }

  /** True if the plexus has nowhere to forward a message. */
  get isLeaf(): boolean {
    return this.#all.length === 1 && this.#parent === undefined;
  }

  /** A bridge subscribes to every known topic that two external ganglia can carry. */
  bridgeTopic(topic: string): void {
    // Only control messages carry these, and MQTT would refuse the subscription.
    if (isReserved(topic)) return;
    const capable = this.external.filter(({ ganglion }) => ganglion.capable(topic));
    this.setInterest(topic, bridge, capable.length >= 2);
  }

  /** The plexus has forgotten these topics. */
  forget(topics: readonly string[]): void {
    for (const topic of topics) this.setInterest(topic, bridge, false);
    for (const attached of this.#all) attached.forgetEntries();
  }

  /** Whether any holder subscribes to exactly this topic or pattern. */
  hasExact(target: TopicPattern): boolean {
    return this.#interest.hasExact(target);
  }

  /** The subscribed patterns, with their holders. */
  get patterns(): ReadonlyMap<TopicPattern, readonly Holder[]> {
    return this.#interest.patterns;
  }

  wantedPatterns(): { readonly pattern: TopicPattern; readonly isListened: boolean }[] {
    return Array.from(this.patterns, ([pattern, holders]) => {
      // A nested plexus only passes messages up for its parent's pattern, and receives none for it.
      const isListened = holders.some((each) => each !== adapted && each !== this.#parent);
      return { pattern, isListened };
    });
  }

  adaptPattern(pattern: TopicPattern): void {
    this.setInterest(pattern, adapted, true);
  }

  /** Whether any holder subscribes to the topic, by name or by a pattern. */
  covers(topic: string): boolean {
    return this.#interest.covers(topic);
  }

  /** See `Junction.asksFor`. */
  asksFor(topic: string): boolean {
    return this.#interest.some(topic, (holder, target) => {
      if (holder === this.#parent) return this.#parent.asksFor?.(topic) ?? true;
      if (target !== ">") return holder !== bridge;
      return holder !== adapted && !this.#all.some(({ isOfPureBridge }) => isOfPureBridge);
    });
  }

  /**
   * Resolves when the subscription to `target` is in effect in the parent plexus, and in each
   * ganglion that may deliver it.
   * @param from The caller, which is skipped: a ganglion, the parent, or undefined for this plexus.
   */
  async inEffect(target: TopicPattern, from: Ganglion | Junction | undefined): Promise<void> {
    const delivering = this.#all.filter(
      (attached) => attached.ganglion !== from && mayDeliver(attached, target),
    );
    const parent = this.#parent === from ? undefined : this.#parent;
    await Promise.all([
      parent?.inEffect(target, this.#plexus),
      ...delivering.map((attached) => attached.inEffect(target)),
    ]);
  }

  /**
   * Recomputes the networks: ganglia with the same segment label share the network of the first.
   */
  regroup(): void {
    this.#routes = [];
    const bySegment = new Map<string, Segment>();
    for (const attached of this.#all) {
      const { segment } = attached.ganglion;
      if (segment === undefined) {
        attached.network = attached.ownNetwork;
        continue;
      }
      attached.network = bySegment.get(segment) ?? attached.ownNetwork;
      bySegment.set(segment, attached.network);
    }
    this.#isSegmented = new Set(this.#all.map(({ network }) => network)).size < this.#all.length;
  }

  /** Saves the counters of a ganglion that is being removed. */
  retainStats(ganglion: Ganglion): void {
    this.#closedStats = [sumOf([...this.#closedStats, ganglion.stats()])];
  }

  /** The counters of all ganglia, including those that have closed. */
  stats(): Stats[] {
    return [...this.#closedStats, ...this.#all.map(({ ganglion }) => ganglion.stats())];
  }

  /** The same for one topic. */
  statsOf(topic: string): Counts[] {
    const joined = this.#all.map(({ ganglion }) => ganglion.statsOf(topic));
    return [...this.#closedStats.map((stats) => countsOf(topic, stats)), ...joined];
  }

  #updateSubscription(target: TopicPattern, attached: AttachedGanglion): void {
    const isWanted = this.#interest.isWantedByOthers(target, attached);
    const forStates = this.#interest.areOthersIn(this.#ofStates, target, attached);
    attached.setSubscribed(target, isWanted && mayDeliver(attached, target), forStates);
  }

  #updateParent(target: TopicPattern): void {
    const parent = this.#parent;
    if (parent === undefined) return;
    const wanted = this.#interest.isWantedByOthers(target, parent);
    const forStates = this.#interest.areOthersIn(this.#ofStates, target, parent);
    parent.wantedBelow(this.#plexus, target, wanted, forStates);
  }
}

/** A pattern cannot be checked against the filters: its topics are known only when they arrive. */
function mayDeliver({ ganglion }: AttachedGanglion, target: TopicPattern): boolean {
  return isPattern(target) || ganglion.capable(target);
}
