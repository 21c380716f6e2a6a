/**
 * Scene: plexuses connected by real sockets, as if each were in its own process, and a log of the
 * messages they hear.
 */

import type { Incident } from "../../../src/core/incident.ts";
import type { Neuron } from "../../../src/core/neuron.ts";
import type { QueueOptions } from "../../../src/core/queue.ts";
import type { GanglionOptions } from "../../../src/ganglion/options.ts";
import { PairGanglion, type PairLimits } from "../../../src/ganglion/pair/index.ts";
import { PubSubGanglion, type PubSubOptions } from "../../../src/ganglion/pubsub/index.ts";
import type { StreamAddress } from "../../../src/io/address.ts";
import { Plexus } from "../../../src/plexus/plexus.ts";
import { turn } from "../../../src/testing/until.ts";
import type { CountingCodec } from "../counting-codec.ts";
import { textNeuron } from "../neurons.ts";
import { incidentsOf } from "../notebook.ts";

export type LinkKind = "pair" | "pubsub";
type Link = PairGanglion | PubSubGanglion;

/** One plexus of a scene. */
export interface Member {
  readonly name: string;
  readonly plexus: Plexus;
  /** The same topic for all members. Each has its own codec, so that its work can be counted. */
  readonly text: Neuron<string> & { readonly codec: CountingCodec };
  readonly incidents: readonly Incident[];
}

/** The two ends of a link, with that of the first member first. */
type Ends<L extends Link> = readonly [L, L];

const anyPort = { host: "127.0.0.1", port: 0 };
const quick = { lingerMs: 500, retryMinMs: 1, retryMaxMs: 10 };

export class Scene implements AsyncDisposable {
  readonly #members: Member[] = [];
  readonly #pairs: PairGanglion[] = [];
  /** The listeners of each node. */
  readonly #listeners = new Map<PubSubGanglion, PubSubGanglion[]>();
  readonly #heard: string[] = [];

  /** Everything that was heard, as `<member> <text>`, sorted. */
  get heard(): readonly string[] {
    return [...this.#heard].sort();
  }

  /** Creates a plexus that reacts to the text of all members. */
  member(name: string): Member {
    const member = this.stranger(name);
    this.hear(name, member.plexus, member.text);
    return member;
  }

  /** Creates a plexus that has adapted the text, but has no reactants. */
  async bridge(name: string): Promise<Member> {
    const member = this.stranger(name);
    await member.plexus.adapt(member.text);
    return member;
  }

  /** Creates a plexus without any neurons. */
  stranger(name: string): Member {
    const plexus = new Plexus({ name, lingerMs: 500 });
    const member = { name, plexus, text: textNeuron(), incidents: incidentsOf(plexus) };
    this.#members.push(member);
    return member;
  }

  /** From now on, adds the texts that arrive there to `heard`. */
  hear(name: string, at: Pick<Plexus, "react">, neuron: Neuron<string>): void {
    at.react(neuron, (each) => void this.#heard.push(`${name} ${each}`));
  }

  /**
   * Joins two members in both directions. The options are for the end of the first one; the segment is
   * for both.
   */
  link(kind: LinkKind, one: Member, other: Member, options?: GanglionOptions): Promise<Ends<Link>> {
    return kind === "pair" ? this.pair(one, other, options) : this.pubsub(one, other, options);
  }

  async pair(
    one: Member,
    other: Member,
    options: Partial<PairLimits> = {},
  ): Promise<Ends<PairGanglion>> {
    const near = new PairGanglion({ bind: anyPort, ...quick, ...options });
    this.#pairs.push(near);
    one.plexus.infuse(near);
    await near.opened;
    const far = new PairGanglion({ connect: near.address, ...quick, segment: options.segment });
    this.#pairs.push(far);
    other.plexus.infuse(far);
    return [near, far];
  }

  /** Adds a pair whose other end does not exist. */
  deadEnd(member: Member, connect: StreamAddress, queue: QueueOptions): PairGanglion {
    const pair = new PairGanglion({ connect, queue, ...quick, lingerMs: 0 });
    member.plexus.infuse(pair);
    return pair;
  }

  async pubsub(
    one: Member,
    other: Member,
    options: PubSubOptions = {},
  ): Promise<Ends<PubSubGanglion>> {
    const [near, far] = [
      await this.node(one, options),
      await this.node(other, { segment: options.segment }),
    ];
    this.listen(near, far);
    this.listen(far, near);
    return [near, far];
  }

  /** Adds a node of pub/sub to the plexus of a member. */
  async node(member: Member, options: PubSubOptions = {}): Promise<PubSubGanglion> {
    const node = new PubSubGanglion({ bind: anyPort, ...quick, ...options });
    this.#listeners.set(node, []);
    member.plexus.infuse(node);
    await node.opened;
    return node;
  }

  listen(listener: PubSubGanglion, publisher: PubSubGanglion): void {
    // "as": it is open.
    listener.addPeer(publisher.address as NonNullable<PubSubGanglion["address"]>);
    // A node does not subscribe to its own topics.
    if (listener !== publisher) this.#listeners.get(publisher)?.push(listener);
  }

  /** Resolves when transmitted texts would reach everybody. */
  async ready(): Promise<void> {
    const topic = textNeuron().name;
    for (const pair of this.#pairs) if (pair.capable(topic)) await pair.ready(topic);
    for (const [node, all] of this.#listeners) {
      const receivers = all.filter((each) => each.capable(topic)).length;
      if (node.capable(topic)) await node.ready(topic, { receivers });
    }
  }

  /** Resolves when all messages have arrived, including those sent in response. */
  async settle(): Promise<void> {
    let before: string;
    do {
      before = this.#counts();
      await Promise.all(this.#links().map((link) => link.flush()));
      await turn();
    } while (this.#counts() !== before);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#members.map(({ plexus }) => plexus.close()));
  }

  #links(): readonly Link[] {
    return [...this.#pairs, ...this.#listeners.keys()];
  }

  #counts(): string {
    return JSON.stringify(this.#members.map(({ plexus }) => plexus.stats()));
  }
}

/**
 * The value of `Scene.heard` after each of these members has heard each of the texts. Default: the
 * texts that the members send in most scenes.
 */
export function everyone(
  names: readonly string[],
  texts: readonly string[] = names.map((name) => `of ${name}`),
): readonly string[] {
  return names.flatMap((name) => texts.map((text) => `${name} ${text}`)).sort();
}
