/** The list of types. It is rebuilt only when something has changed. */
import { createHash } from "node:crypto";
import { payloadFormatOf } from "../../../inspect/schemas/payload-format.ts";
import type { Input, Tree, TreeType } from "../api.ts";
import { partsOf } from "../history/topic-parts.ts";
import type { Context, KnownType } from "./context.ts";
import { keptOf } from "./detail.ts";
import { keyCountOf, linesAt } from "./lines.ts";
import { answerTopicOf } from "./requests.ts";
import { matcherOf } from "./search.ts";

const newMs = 20_000;
const searchesMax = 8;

interface Listing {
  readonly types: readonly KnownType[];
  /** By search. */
  readonly trees: Map<string, Tree>;
  readonly version: number;
  readonly liveTypes: unknown;
  readonly madeMs: number;
}

export class Trees {
  readonly #context: Context;
  /** When each type was first listed; -Infinity if it was there at the start. */
  readonly #listedMs = new Map<string, number>();
  #isStarted = false;
  #listing: Listing | undefined;

  constructor(context: Context) {
    this.#context = context;
    const { network, history } = context;
    const start = (): void => {
      const topics = [...history.types.keys(), ...(network?.types ?? []).map(({ topic }) => topic)];
      for (const topic of topics) this.#listedMs.set(topic, -Infinity);
      this.#isStarted = true;
    };
    // It rejects only if the network is closed first. No type is new then.
    network?.ready.then(start, () => {});
  }

  get typeCount(): number {
    return this.#current().types.length;
  }

  query({ search, version }: Input<"tree">): Tree | null {
    const { types, trees } = this.#current();
    let tree = trees.get(search);
    if (tree === undefined) {
      if (trees.size >= searchesMax) trees.clear();
      tree = this.#treeOf(types, search);
      trees.set(search, tree);
    }
    return tree.version === version ? null : tree;
  }

  #current(): Listing {
    const { history, liveTypes, nowMs } = this.#context;
    const last = this.#listing;
    const isSame = last?.version === history.version && last.liveTypes === liveTypes;
    if (isSame && nowMs - last.madeMs < 1000) return last;
    const types = this.#context.types.toSorted((one, other) => (one.topic < other.topic ? -1 : 1));
    this.#noteTopics(types, nowMs);
    this.#listing = { types, trees: new Map(), version: history.version, liveTypes, madeMs: nowMs };
    return this.#listing;
  }

  #noteTopics(types: readonly KnownType[], nowMs: number): void {
    if (!this.#isStarted) return;
    const topics = new Set(types.map(({ topic }) => topic));
    for (const { topic, past } of types) {
      if (this.#listedMs.has(topic)) continue;
      const [first] = past?.lines.senders.values() ?? [];
      this.#listedMs.set(topic, first?.firstMs ?? nowMs);
    }
    if (this.#listedMs.size <= 2 * topics.size + 1000) return;
    for (const topic of this.#listedMs.keys()) if (!topics.has(topic)) this.#listedMs.delete(topic);
  }

  #treeOf(all: readonly KnownType[], search: string): Tree {
    const context = this.#context;
    const { nowMs } = context;
    const matcher = matcherOf(context, search);
    const stemOf = (topic: string): string => topic.slice(0, topic.lastIndexOf("."));
    const counts = new Map<string, number>();
    for (const { topic } of all) counts.set(stemOf(topic), (counts.get(stemOf(topic)) ?? 0) + 1);
    const types = all.flatMap((type): TreeType | [] => {
      const match = matcher(type);
      if (match === undefined) return [];
      const { topic, past } = type;
      const { namespace, name, codec } = partsOf(topic);
      return {
        topic,
        namespace,
        name: counts.get(stemOf(topic)) === 1 || codec === "" ? name : `${name}.${codec}`,
        isKept: keptOf(this.#context, type) !== undefined,
        isRequest: answerTopicOf(type) !== undefined || past?.hasRequests === true,
        isEncrypted: (past?.codec ?? payloadFormatOf(codec)).isEncrypted,
        isNew: nowMs - (this.#listedMs.get(topic) ?? -Infinity) < newMs,
        keyCount: past?.hasKeys === true ? keyCountOf(linesAt(context, past, Infinity)) : 0,
        ...(match !== "" && { match }),
      };
    });
    const version = createHash("sha256").update(JSON.stringify(types)).digest("base64url");
    return { version: version.slice(0, 16), types };
  }
}
