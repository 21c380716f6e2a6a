/** Picture: the part of a network that concerns one topic, with words for its programs. */
import { systemClock } from "../../io/clock.ts";
import { matches } from "../../topic.ts";
import type {
  Network,
  NetworkNode,
  NodePattern,
  Trouble,
  TypeListener,
  TypeSender,
} from "../network.ts";
import { Traffic } from "./traffic.ts";

/** Problems older than this need not be the reason why nothing arrives now. */
const recentMs = 60_000;

/** Many names would hide the rest. */
const namesMax = 5;

/** A program without traffic of the type. */
const unused = { reactantCount: 1, deliveredCount: 0, waitingCount: 0, withheldFrom: [] } as const;

export class Picture {
  readonly topic: string;
  readonly network: Network;
  readonly nowMs: number = systemClock.nowMs();
  readonly nodes: ReadonlyMap<string, NetworkNode>;
  readonly senders: readonly TypeSender[];
  /** Also those whose pattern has not brought a message of the type yet. */
  readonly listeners: readonly TypeListener[];
  readonly patterns: readonly NodePattern[];
  /** What has gone wrong with the type, however long ago. */
  readonly troubles: readonly Trouble[];
  /** Programs that want to send: how many receivers each waits for, 0 if it could not send. */
  readonly waiting: ReadonlyMap<string, number>;
  readonly #traffic = new Map<string, Traffic>();
  readonly #forwarders: readonly string[];

  constructor(network: Network, topic: string) {
    this.network = network;
    this.topic = topic;
    this.nodes = new Map(network.nodes.map((node) => [node.id, node]));
    this.patterns = network.patterns;
    this.#forwarders = network.forwarders(topic);
    for (const [node, samples] of network.samplesOf(topic)) {
      this.#traffic.set(node, new Traffic(samples, this.nowMs, network.clockOf(node)));
    }
    const { senders = [], listeners = [] } = network.type(topic) ?? {};
    this.senders = senders;
    this.listeners = [...listeners, ...this.#patternListeners(listeners)];
    this.troubles = network.troubles(topic);
    const failing = this.troubles.filter(
      (each) => each.what === "transmit-failed" && isRecent(each),
    );
    const trying = [...this.#traffic].filter(([node, { activity }]) => {
      const hasSent = senders.some((each) => each.node === node);
      const { asked = {}, unencodableCount = 0 } = activity;
      return !hasSent && Object.keys(asked).length + unencodableCount > 0;
    });
    this.waiting = new Map([
      ...failing.map(({ node }) => [node, 0] as const),
      ...trying.map(([node]) => [node, 0] as const),
      ...network.waiting(topic).map(({ node, awaitedCount }) => [node, awaitedCount] as const),
    ]);
  }

  #patternListeners(known: readonly TypeListener[]): readonly TypeListener[] {
    const nodes = this.patterns.flatMap(({ node, pattern, isListened }) => {
      const isNew = !known.some((each) => each.node === node);
      return isListened && isNew && matches(pattern, this.topic) ? node : [];
    });
    const unknown = { answerTopic: undefined, busyMs: undefined, schema: undefined };
    return [...new Set(nodes)].map((node) => ({ node, ...unused, ...unknown }));
  }

  /** Programs that send, or want to. */
  get from(): readonly string[] {
    return [...new Set([...this.senders.map(({ node }) => node), ...this.waiting.keys()])];
  }

  /** Programs that listen. */
  get to(): readonly string[] {
    return this.listeners.map(({ node }) => node);
  }

  traffic(node: string): Traffic {
    const known = this.#traffic.get(node);
    if (known !== undefined) return known;
    const value = { kind: "type", topic: this.topic, sentCount: 0, ...unused } as const;
    // It would have reported the first message.
    const sample = { atMs: this.network.seenSinceMs(node) ?? this.nowMs, value };
    return new Traffic([sample], this.nowMs, this.network.clockOf(node));
  }

  /** What a responder sends of its reply type. */
  replyTraffic(node: string): Traffic | undefined {
    const { answerTopic } = this.traffic(node).latest;
    const samples = answerTopic && this.network.samplesOf(answerTopic).get(node);
    return samples ? new Traffic(samples, this.nowMs, this.network.clockOf(node)) : undefined;
  }

  patternsOf(node: string): readonly string[] {
    return this.patterns.flatMap((each) => (each.node === node ? each.pattern : []));
  }

  /** Whether a program passes the type from one network to another; "perhaps" by unknown patterns. */
  forwards({ id, links, hasPatterns, patternCount }: NetworkNode): boolean | "perhaps" {
    if (this.#forwarders.includes(id)) return true;
    if (hasPatterns !== true || links.length < 2) return false;
    const patterns = this.patternsOf(id);
    if (patterns.some((each) => matches(each, this.topic))) return true;
    return patterns.length === patternCount ? false : "perhaps";
  }

  /** What has gone wrong recently with the connections of a node. */
  connectionTroubles(node: string): readonly Trouble[] {
    const kinds = ["connection-failed", "connection-lost", "peer-refused"];
    return (
      this.network
        .troubles()
        // Health checks cause these, and so does `plexo why` when a program is slow to reply.
        .filter(({ code }) => code !== "port-probe")
        .filter((each) => each.node === node && isRecent(each) && kinds.includes(each.what))
    );
  }

  name(node: string): string {
    return this.nodes.get(node)?.name ?? node;
  }

  names(nodes: readonly string[]): string {
    return listed([...new Set(nodes.map((each) => this.name(each)))]);
  }

  /** The names with the verb that fits them. */
  who(nodes: readonly string[], one: string, several: string): string {
    return `${this.names(nodes)} ${new Set(nodes).size === 1 ? one : several}`;
  }
}

export function ageOf({ last }: Trouble): number {
  return Math.max(0, Date.now() - last.getTime());
}

export function isRecent(trouble: Trouble): boolean {
  return ageOf(trouble) < recentMs;
}

export function listed(names: readonly string[]): string {
  const shown = names.slice(0, namesMax).join(", ");
  return names.length > namesMax ? `${shown} and ${names.length - namesMax} others` : shown;
}

export function countOf(count: number, one: string, several: string): string {
  return `${count.toLocaleString("en")} ${count === 1 ? one : several}`;
}
