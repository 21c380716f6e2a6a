/**
 * A snapshot of the part of a network that concerns one topic, with helpers to name its programs.
 */

import { matches } from "../../../core/topic.ts";
import { systemClock } from "../../../io/clock.ts";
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

/** A longer list of names would hide the rest of a finding. */
const namesMax = 5;

/** The counters of a program without traffic of the type. */
const unused = { reactantCount: 1, deliveredCount: 0, waitingCount: 0, withheldFrom: [] } as const;

export class TopicSnapshot {
  readonly topic: string;
  readonly network: Network;
  readonly nowMs: number = systemClock.nowMs();
  readonly nodes: ReadonlyMap<string, NetworkNode>;
  readonly senders: readonly TypeSender[];
  /**
   * Includes the listeners whose pattern matches, but has not yet delivered a message of the type.
   */
  readonly listeners: readonly TypeListener[];
  readonly patterns: readonly NodePattern[];
  /** All reported problems with the type, however old. */
  readonly troubles: readonly Trouble[];
  /**
   * The programs that want to send, each with the number of receivers it awaits; 0 if sending
   * failed.
   */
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
    const { senders = [], listeners = [] } = network.typeWithReaders(topic) ?? {};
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
    // The node would have reported a message, so it has had none since it was first seen.
    const sample = { atMs: this.network.seenSinceMs(node) ?? this.nowMs, value };
    return new Traffic([sample], this.nowMs, this.network.clockOf(node));
  }

  /** Returns a responder's traffic of its reply type. */
  replyTraffic(node: string): Traffic | undefined {
    const { answerTopic } = this.traffic(node).latest;
    const samples = answerTopic && this.network.samplesOf(answerTopic).get(node);
    return samples ? new Traffic(samples, this.nowMs, this.network.clockOf(node)) : undefined;
  }

  patternsOf(node: string): readonly string[] {
    return this.patterns.flatMap((each) => (each.node === node ? each.pattern : []));
  }

  /**
   * Whether a program forwards the type between networks; "perhaps" if its patterns are unknown.
   */
  forwards({ id, links, hasPatterns, patternCount }: NetworkNode): boolean | "perhaps" {
    if (this.#forwarders.includes(id)) return true;
    if (hasPatterns !== true || links.length < 2) return false;
    const patterns = this.patternsOf(id);
    if (patterns.some((each) => matches(each, this.topic))) return true;
    return patterns.length === patternCount ? false : "perhaps";
  }

  /** Returns the recent connection problems of a node. */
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

  /** Returns the names, followed by the verb in the singular or the plural. */
  namesWithVerb(nodes: readonly string[], one: string, several: string): string {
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
