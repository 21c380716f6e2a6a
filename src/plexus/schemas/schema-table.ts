/**
 * Finds the schemas that have not come with a message, for all readers of a plexus: in this plexus, in
 * the descriptions of the others, and on servers. It follows the descriptions only while it lacks one.
 */

import type { SchemaText } from "../../codec/schema.ts";
import type { Impulse } from "../../core/impulse.ts";
import { identityOf } from "../../core/schema-identity.ts";
import { schemaSearchMs } from "../../core/schema-state.ts";
import type { StateSource } from "../../core/state.ts";
import { background, type ClockTimer, systemClock } from "../../io/clock.ts";
import { evictOldest } from "../../util/collections/evict-oldest.ts";
import { makeLatch } from "../../util/waiting/latch.ts";
import type { Wait } from "../../util/waiting/wait.ts";
import type { ControlHandler, ControlRouter } from "../control/router.ts";
import type { PlexusHost } from "../host.ts";
import type { KeptValues } from "../kept/kept-values.ts";
import { serverStoresOf } from "../kept/server-stores.ts";
import {
  type Description,
  keyOf,
  type NodeDescription,
  networkNeuron,
} from "../network/description.ts";

/** Every reader waits this long for a schema, once for each id. */
export const schemaWaitMs = 1_000;
/** Times are counted in steps, so that a process that was too busy to read the schema does not use them up. */
const waitStepMs = 50;
const searchStepMs = 500;
/** After a search, a later message starts another, after a pause that doubles each time. */
const pauseMsMax = 3_600_000;
/** Beyond this many searches at a time, a further schema counts as unavailable until one has ended. */
const searchesMax = 1_024;
/** Beyond this, the oldest missing schema is forgotten. */
const lacksMax = 16_384;

/** A schema that is missing. */
interface Lack {
  readonly topic: string;
  readonly id: string;
  /** The key of the descriptions that may have it. */
  readonly key: string;
  /** The sender of the message that has started the last search. */
  sender?: string | undefined;
  /** A promise for `schemaWaitMs`. */
  wait: Wait;
  readonly endWait: () => void;
  /** A promise until the first search has ended. */
  expected: Wait;
  readonly stopExpecting: () => void;
  /** Set during a search. */
  timer: Pick<ClockTimer, "cancel"> | undefined;
  pauseMs: number;
  nextSearchMs: number;
  readonly listeners: Set<(schema: SchemaText) => void>;
}

export class SchemaTable implements ControlHandler {
  readonly #host: PlexusHost;
  readonly #router: ControlRouter;
  readonly #kept: KeptValues;
  /** By topic and id. */
  readonly #lacks = new Map<string, Lack>();
  readonly #searches = new Set<Lack>();
  #descriptions: StateSource<Description> | undefined;

  constructor(host: PlexusHost, router: ControlRouter, kept: KeptValues) {
    this.#host = host;
    this.#router = router;
    this.#kept = kept;
    host.schemas.added = (id, schema) => {
      for (const lack of [...this.#lacks.values()]) if (lack.id === id) this.#found(lack, schema);
    };
  }

  /** True once it looks for no more schemas. */
  get isClosing(): boolean {
    return this.#host.isClosing();
  }

  /** The same object for as long as the table has the schema. */
  get(id: string): SchemaText | undefined {
    return this.#host.schemas.get(id)?.schema;
  }

  /** The name of this sender if it is known, or else that of the last one that has sent the schema. */
  senderNameOf(id: string, sender: string | undefined): string | undefined {
    return this.#nodeOf(sender)?.name ?? this.#host.schemas.get(id)?.senderName;
  }

  /**
   * Takes a schema from any source.
   * @returns Undefined if it is malformed or too large, or does not have this id.
   */
  add(id: string, given: unknown, senderName?: string): SchemaText | undefined {
    return this.#host.schemas.add(id, given, { senderName });
  }

  /**
   * Looks for a schema, unless the table has it. Call it for each message whose schema is missing.
   * @param found Called if the schema is missing now, and arrives later. Pass the same function each time.
   * @param sender The sender of the message, if it is known.
   * @returns A promise if the caller should wait before it calls `get`. It never rejects.
   */
  find(topic: string, id: string, found?: (schema: SchemaText) => void, sender?: string): Wait {
    if (this.get(id) !== undefined || this.#host.isClosing()) return undefined;
    const lack = this.#lacks.get(`${topic} ${id}`) ?? this.#noteLack(topic, id);
    if (lack === undefined) return undefined;
    if (found !== undefined) lack.listeners.add(found);
    const isDue = lack.timer === undefined && systemClock.nowMs() >= lack.nextSearchMs;
    if (isDue && this.#searches.size < searchesMax) this.#search(lack, sender);
    if (lack.timer === undefined) lack.stopExpecting();
    return lack.wait;
  }

  /** A promise while a missing schema is expected to arrive. It never rejects. */
  expected(topic: string, id: string): Wait {
    return this.#lacks.get(`${topic} ${id}`)?.expected;
  }

  /** Resolves with the schema of a message, or with undefined after one search. */
  obtain({ topic, schemaId: id = "" }: Impulse): Promise<SchemaText | undefined> {
    return new Promise((resolve) => {
      void this.find(topic, id, resolve);
      const known = this.get(id);
      if (known !== undefined) resolve(known);
      else background.startTimer(schemaSearchMs, () => resolve(undefined));
    });
  }

  /** The description of a plexus, while the descriptions are being followed. */
  #nodeOf(sender: string | undefined): NodeDescription | undefined {
    const { value } = this.#descriptions?.all(keyOf.node).find((it) => it.sender === sender) ?? {};
    return value?.kind === "node" ? value : undefined;
  }

  /** @returns Undefined if this plexus has the schema itself. */
  #noteLack(topic: string, id: string): Lack | undefined {
    const synapse = this.#host.findSynapse(topic);
    const codecs = [synapse?.neuron?.codec, ...(synapse?.otherCodecs ?? [])];
    const identities = codecs.map((codec) => codec && identityOf(codec));
    const own = synapse?.servedSchemas?.get(id) ?? identities.find((it) => it?.id === id)?.schema;
    if (own !== undefined && this.add(id, own) !== undefined) return undefined;
    const waiting = makeLatch();
    const expecting = makeLatch();
    let timer: ClockTimer;
    const waitFor = (leftMs: number): void => {
      timer = systemClock.startTimer(waitStepMs, () => {
        if (leftMs > waitStepMs) return waitFor(leftMs - waitStepMs);
        lack.endWait();
        // A bridge stores the schema of a message that it forwards only once it has found it.
        this.#readServers(lack);
      });
    };
    waitFor(schemaWaitMs);
    const lack: Lack = {
      topic,
      id,
      key: keyOf.schema(topic),
      wait: waiting.opened,
      endWait: () => {
        timer.cancel();
        lack.wait = undefined;
        waiting.open();
      },
      expected: expecting.opened,
      stopExpecting: () => {
        lack.expected = undefined;
        expecting.open();
      },
      timer: undefined,
      pauseMs: schemaSearchMs,
      nextSearchMs: 0,
      listeners: new Set(),
    };
    this.#lacks.set(`${topic} ${id}`, lack);
    evictOldest(this.#lacks, lacksMax);
    return lack;
  }

  #search(lack: Lack, sender: string | undefined): void {
    this.#searches.add(lack);
    lack.sender = sender;
    const searchFor = (leftMs: number): void => {
      lack.timer = background.startTimer(searchStepMs, () => {
        if (leftMs > searchStepMs) return searchFor(leftMs - searchStepMs);
        lack.nextSearchMs = systemClock.nowMs() + lack.pauseMs;
        lack.pauseMs = Math.min(2 * lack.pauseMs, pauseMsMax);
        this.#endSearch(lack);
      });
    };
    searchFor(schemaSearchMs);
    this.#readServers(lack);
    // Behind a broker, a new sender has missed an earlier subscription.
    const { name: topic } = networkNeuron;
    if (this.#kept.hasReplica(topic) && !(sender && this.#router.renewAt(topic, sender)))
      this.#router.renew(topic);
    if (this.#descriptions === undefined) {
      this.#descriptions = this.#kept.sourceOf(networkNeuron);
      this.#descriptions.watch((key) => this.#readDescriptions(key));
    }
    this.#readDescriptions(lack.key);
  }

  #readServers({ topic, id }: Lack): void {
    for (const server of serverStoresOf(this.#host, topic)) {
      void server.schemaOf?.(topic, id).then((schema) => this.add(id, schema));
    }
  }

  #readDescriptions(key: string): void {
    for (const { id, sender } of [...this.#searches].filter((lack) => lack.key === key)) {
      for (const { value } of this.#descriptions?.all(key) ?? []) {
        if (value.kind !== "schema") continue;
        const { versions = [], received = [] } = value;
        const schema = [value, ...versions, ...received].find((each) => each.id === id);
        if (schema !== undefined && this.add(id, schema, this.#nodeOf(sender)?.name)) break;
      }
    }
  }

  #found(lack: Lack, schema: SchemaText): void {
    this.#lacks.delete(`${lack.topic} ${lack.id}`);
    for (const listener of lack.listeners) listener(schema);
    lack.endWait();
    this.#endSearch(lack);
  }

  #endSearch(lack: Lack): void {
    lack.timer?.cancel();
    lack.timer = undefined;
    lack.stopExpecting();
    this.#searches.delete(lack);
    if (this.#searches.size > 0) return;
    this.#descriptions?.close();
    this.#descriptions = undefined;
  }

  close(): void {
    for (const lack of this.#lacks.values()) {
      lack.timer?.cancel();
      lack.endWait();
      lack.stopExpecting();
    }
    this.#lacks.clear();
    this.#searches.clear();
  }
}
