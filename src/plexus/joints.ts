/** The ganglia of one plexus: propagates subscriptions between them, and computes the routes. */
import type { Ganglion, Junction } from "../ganglion/ganglion.ts";
import { isSameList } from "../same-list.ts";
import { isPattern, type TopicPattern } from "../topic.ts";
import { type Holder, Interest } from "./interest.ts";
import { Joint } from "./joint.ts";
import type { Network } from "./loops/network.ts";
import { Routes } from "./routes.ts";

/** Holds the subscriptions that a plexus with two or more external ganglia needs as a bridge. */
const bridge: Holder = {};

export class Joints {
  readonly #plexus: Junction & Ganglion;
  readonly #interest = new Interest();
  #all: readonly Joint[] = [];
  /** The routes found since the last `regroup`. Topics with equal routes share them. */
  #routes: Routes[] = [];
  #above: Junction | undefined;
  #isSegmented = false;

  constructor(plexus: Junction & Ganglion) {
    this.#plexus = plexus;
  }

  get all(): readonly Joint[] {
    return this.#all;
  }

  get external(): readonly Joint[] {
    return this.#all.filter(({ ganglion }) => ganglion.external);
  }

  /** The external ganglia that can send. */
  get outgoing(): readonly Joint[] {
    return this.external.filter(({ sends }) => sends);
  }

  /** True while two ganglia reach the same network, whether or not they can send. */
  get isSegmented(): boolean {
    return this.#isSegmented;
  }

  /** @throws what `attach` of the ganglion throws. */
  add(ganglion: Ganglion): void {
    const joint = new Joint(ganglion, this.#plexus);
    const before = this.#all;
    // Before `attach`, in which the ganglion reports its own subscriptions.
    this.#all = [...before, joint];
    try {
      joint.attach();
    } catch (cause) {
      this.#all = before;
      throw cause;
    }
    this.regroup();
    for (const target of this.#interest.targets()) this.#tell(target, joint);
  }

  remove(ganglion: Ganglion): void {
    const joint = this.of(ganglion);
    if (joint === undefined) return;
    for (const target of this.#interest.targets()) this.hold(target, joint, false);
    this.#all = this.#all.filter((other) => other !== joint);
    this.regroup();
  }

  /** Detaches all ganglia, without closing them. */
  release(): void {
    for (const joint of this.#all) {
      this.remove(joint.ganglion);
      joint.detach();
    }
  }

  of(ganglion: Ganglion | Junction | undefined): Joint | undefined {
    return this.#all.find((joint) => joint.ganglion === ganglion);
  }

  /** The identity that the ganglia announce to their peers has changed. */
  identityChanged(): void {
    for (const joint of this.#all) joint.identityChanged();
  }

  /** Sets or clears the parent plexus. */
  putInside(above: Junction | undefined): void {
    const before = this.#above;
    this.#above = above;
    for (const target of this.#interest.targets()) {
      if (before !== undefined) this.hold(target, before, false);
      this.#tellAbove(target);
    }
  }

  /**
   * Where a message of the topic may go: to external ganglia that can send it, and to in-process
   * ganglia that have a subscriber.
   */
  routesOf(topic: string): Routes {
    const able = this.#all.filter((joint) => joint.sends && joint.ganglion.capable(topic));
    // In-process ganglia come last: what their reactants transmit immediately must not overtake the
    // message.
    const joints = [
      ...able.filter(({ ganglion }) => ganglion.external),
      ...able.filter((joint) => !joint.ganglion.external && this.#interest.isTakenBy(joint, topic)),
    ];
    const known = this.#routes.find((routes) => isSameList(routes.joints, joints));
    if (known !== undefined) return known;
    const routes = new Routes(joints);
    this.#routes.push(routes);
    return routes;
  }

  /**
   * Adds or removes the interest of `holder` in `target`, and updates all ganglia and the parent.
   */
  hold(target: TopicPattern, holder: Holder, wanted: boolean): void {
    if (!this.#interest.set(target, holder, wanted)) return;
    for (const joint of this.#all) this.#tell(target, joint);
    this.#tellAbove(target);
  }

  /** A bridge subscribes to every known topic that two external ganglia can carry. */
  bridgeTopic(topic: string): void {
    const capable = this.external.filter(({ ganglion }) => ganglion.capable(topic));
    this.hold(topic, bridge, capable.length >= 2);
  }

  /** The plexus has forgotten these topics. */
  forget(topics: readonly string[]): void {
    for (const topic of topics) this.hold(topic, bridge, false);
    for (const joint of this.#all) joint.forgetEntries();
  }

  /** Whether any holder subscribes to exactly this topic or pattern. */
  names(target: TopicPattern): boolean {
    return this.#interest.names(target);
  }

  /** The subscribed patterns, with their holders. */
  get patterns(): ReadonlyMap<TopicPattern, readonly Holder[]> {
    return this.#interest.patterns;
  }

  /** Whether any holder subscribes to the topic, by name or by a pattern. */
  takes(topic: string): boolean {
    return this.#interest.takes(topic);
  }

  /**
   * Resolves when the subscription to `target` is in effect in the parent plexus, and in each
   * ganglion that may deliver it.
   * @param from The caller, which is skipped: a ganglion, the parent, or undefined for this plexus.
   */
  async inEffect(target: TopicPattern, from: Ganglion | Junction | undefined): Promise<void> {
    const bringing = this.#all.filter(
      (joint) => joint.ganglion !== from && mayBring(joint, target),
    );
    const above = this.#above === from ? undefined : this.#above;
    await Promise.all([
      above?.inEffect(target, this.#plexus),
      ...bringing.map((joint) => joint.inEffect(target)),
    ]);
  }

  /**
   * Recomputes the networks: ganglia with the same segment label share the network of the first.
   */
  regroup(): void {
    this.#routes = [];
    const bySegment = new Map<string, Network>();
    for (const joint of this.#all) {
      const { segment } = joint.ganglion;
      if (segment === undefined) {
        joint.network = joint.ownNetwork;
        continue;
      }
      joint.network = bySegment.get(segment) ?? joint.ownNetwork;
      bySegment.set(segment, joint.network);
    }
    this.#isSegmented = new Set(this.#all.map(({ network }) => network)).size < this.#all.length;
  }

  #tell(target: TopicPattern, joint: Joint): void {
    const isWanted = this.#interest.isWantedByOthers(target, joint);
    joint.want(target, isWanted && mayBring(joint, target));
  }

  #tellAbove(target: TopicPattern): void {
    const above = this.#above;
    if (above === undefined) return;
    const wanted = this.#interest.isWantedByOthers(target, above);
    above.wantedBelow(this.#plexus, target, wanted);
  }
}

/** A pattern cannot be checked against the filters: its topics are known only when they arrive. */
function mayBring({ ganglion }: Joint, target: TopicPattern): boolean {
  return isPattern(target) || ganglion.capable(target);
}
