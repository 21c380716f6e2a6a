/**
 * Builds the descriptions of this plexus and its types, and stores those that have changed in a
 * cache. It polls while the plexus is observed, so that messages cost nothing extra.
 */

import { identityOf } from "../../core/schema-identity.ts";
import { lengthOfSchema } from "../../core/schema-record.ts";
import { systemClock } from "../../io/clock.ts";
import { CacheBudget, TopicCache } from "../../protocol/kept/topic-cache.ts";
import { networkTopic } from "../control/reserved-topics.ts";
import { announcedSchemasOf } from "./announced-schemas.ts";
import {
  type Description,
  isSender,
  keyOf,
  type NodeDescription,
  networkNeuron,
} from "./description.ts";
import { isAboutValue, type Trouble, type TroubleLog } from "./trouble-log.ts";
import { type TypeSample, TypeStats } from "./type-stats.ts";

/** The data about the plexus that is described. */
export interface NodeInfo {
  node(): Omit<NodeDescription, "kind" | "typeCount">;
  /**
   * All types that the plexus knows.
   * @param isCounting If false, their `activity` may be as old as its last periodic sample.
   */
  types(nowMs: number, isCounting: boolean): Iterable<TypeSample>;
  /** True if a transport cannot make observers wait for this plexus, as with NATS. */
  mayBeMissed(): boolean;
  /** Brings the counts of `troubles` up to date. */
  recountTroubles(): void;
  /**
   * Set only for the plexus of a client, which begins with its backlog. Another program's clock may be set
   * between its description and its first message, which would then seem late.
   */
  wallClockMs?: () => number;
  /** The transports whose filters exclude a topic. */
  withheldFrom(topic: string): readonly string[];
  readonly troubles: Pick<TroubleLog, "version" | "byTopic">;
  /** False if schemas are withheld, and with them the error texts that describe values. */
  readonly announcesSchemas: boolean;
}

/** The most types that are described; `typeCount` shows whether there are more. */
const typesMax = 10_000;
/** How many of the latest troubles of each topic are sent. */
const troublesMax = 8;
/** How often the counts and the node description are refreshed. They share one message. */
const refreshIntervalMs = 500;
/**
 * An observer that cannot know its peers waits 250 ms for replies. Schemas that are not serialized
 * within this budget follow in later updates.
 */
const schemasMsMax = 50;
const noFields = new Uint8Array(0);

export class Announcer {
  readonly cache: TopicCache = new TopicCache(
    networkTopic,
    // A type has three keys, and few topics have only troubles.
    new CacheBudget({ keysMax: 4 * typesMax, bytesMax: Number.POSITIVE_INFINITY }),
  );
  /** If false, `update` stores only structural changes. */
  isCounting = true;
  #wasCounting = true;
  readonly #info: NodeInfo;
  readonly #types = new Map<string, TypeStats>();
  #node = "";
  #typeCount = 0;
  #isPartial = false;
  #refreshedMs = Number.NEGATIVE_INFINITY;
  #sequence = 0;
  readonly #schemaBudget = new SchemaBudget();
  #seenCount = 0;
  #troublesVersion = 0;
  /** The troubles that were sent, by topic. */
  readonly #troubles = new Map<string | undefined, string>();

  constructor(info: NodeInfo) {
    this.#info = info;
  }

  /** How many types the last update examined, including unused ones. */
  get seenCount(): number {
    return this.#seenCount;
  }

  /** True if the last update has left schemas for the next one. */
  get isPartial(): boolean {
    return this.#isPartial;
  }

  /**
   * Stores the descriptions that have changed in the cache.
   * @param isRequested True if an observer is about to get a snapshot.
   * @returns False if nothing has changed.
   */
  update(nowMs: number, isRequested = false): boolean {
    const { latest } = this.cache;
    const isFirst = this.#node === "";
    const isDue = isFirst || isRequested || nowMs >= this.#refreshedMs + refreshIntervalMs;
    if (isDue) this.#refreshedMs = nowMs;
    const gone = new Set(this.#types.keys());
    let typeCount = 0;
    let hasNewType = false;
    this.#seenCount = 0;
    const newSchemas: (readonly [TypeStats, TypeSample])[] = [];
    for (const sample of this.#info.types(nowMs, this.isCounting)) {
      const { topic, sentCount, reactantCount, isForwarded, awaitedCount } = sample;
      this.#seenCount += 1;
      const isUsed = isSender(sample) || reactantCount > 0;
      if (isUsed) typeCount += 1;
      const isWanted = awaitedCount > 0 || sample.patternUse !== undefined;
      const isTrying =
        sample.activity?.requests?.latency.count || sample.activity?.unencodableCount;
      const isDescribed = isUsed || isForwarded || isWanted || isTrying;
      // Tools need the schema of a reply type before the first reply is sent.
      if (!isDescribed && sample.isReply !== true) continue;
      let type = this.#types.get(topic);
      if (type === undefined && this.#types.size >= typesMax) continue;
      gone.delete(topic);
      if (type === undefined) {
        // The type did not exist at the last update, so all its messages were sent since then.
        type = new TypeStats(isFirst ? sentCount : 0, nowMs);
        this.#types.set(topic, type);
        hasNewType = true;
      }
      const isNew =
        type.codec !== sample.schemas?.neuron?.codec ||
        type.schemaRevision !== sample.schemas?.schemaRevision ||
        type.question !== sample.question;
      if (isNew || this.#schemaBudget.fitsNow(topic)) {
        newSchemas.push([type, sample]);
      }
      if (!isDescribed) {
        if (type.retract()) this.cache.withdraw(keyOf.type(topic), this.#sequence++);
        continue;
      }
      const description = this.isCounting
        ? type.update(sample, nowMs, isDue)
        : type.updateStructure(sample);
      if (description === undefined) continue;
      const mayNameField = this.#info.announcesSchemas && !sample.question?.asked.codec.isSecret;
      const requestKeyField = mayNameField ? sample.question?.keyField : undefined;
      this.#keep({ ...description, requestKeyField, withheldFrom: this.#info.withheldFrom(topic) });
    }
    const wasPartial = this.#isPartial;
    this.#isPartial = !this.#announceSchemas(newSchemas);
    if (isRequested) this.#info.recountTroubles();
    if (this.isCounting) this.#announceTroubles(isRequested);
    for (const topic of gone) this.#forget(topic);
    const hasSwitched = this.isCounting !== this.#wasCounting;
    this.#wasCounting = this.isCounting;
    const hasOtherTypes = hasNewType || typeCount !== this.#typeCount;
    if (isDue || hasSwitched || hasOtherTypes || wasPartial !== this.#isPartial) {
      this.#typeCount = typeCount;
      // A bridge withholds the node until it uses a topic that may cross; see `ProgramFilter`.
      this.#announceNode(isRequested || hasNewType);
    }
    return this.cache.latest !== latest;
  }

  /**
   * @param isRepeated If true, resends it with the time, from which a new observer computes ages.
   */
  #announceNode(isRepeated: boolean): void {
    const node = {
      kind: "node",
      ...this.#info.node(),
      typeCount: this.#typeCount,
      isPartial: this.#isPartial || undefined,
      hasOldCounts: !this.isCounting || undefined,
    } as const;
    const text = JSON.stringify(node);
    if (text === this.#node && !isRepeated) return;
    this.#node = text;
    this.#keep({
      ...node,
      clockMs: Math.round(systemClock.nowMs()),
      wallClockMs: this.#info.wallClockMs?.(),
    });
  }

  /** Call this when the last observer has left, so that later rates exclude old counts. */
  clear(): void {
    for (const topic of this.#types.keys()) this.#forget(topic);
    this.cache.withdraw(keyOf.node, this.#sequence++);
    for (const topic of this.#troubles.keys()) this.#forgetTroubles(topic);
    this.#troublesVersion = 0;
    this.#node = "";
  }

  #forget(topic: string): void {
    this.#types.delete(topic);
    this.#schemaBudget.free(topic);
    this.cache.withdraw(keyOf.type(topic), this.#sequence++);
    this.cache.withdraw(keyOf.schema(topic), this.#sequence++);
  }

  /** @returns False if the time budget ran out before the last schema. */
  #announceSchemas(types: readonly (readonly [TypeStats, TypeSample])[]): boolean {
    if (types.length === 0) return true;
    const endsMs = systemClock.nowMs() + (this.#info.mayBeMissed() ? schemasMsMax : Infinity);
    for (const [type, sample] of types) {
      if (systemClock.nowMs() > endsMs) return false;
      type.codec = sample.schemas?.neuron?.codec;
      type.schemaRevision = sample.schemas?.schemaRevision;
      type.question = sample.question;
      this.#announceSchema(sample);
    }
    return true;
  }

  #announceSchema({ topic, schemas: source, question }: TypeSample): void {
    const schemas = this.#info.announcesSchemas ? source && announcedSchemasOf(source) : undefined;
    // The errors of an encrypted type carry no readable data.
    const isSecret = question?.answered.codec.isSecret === true;
    const failure =
      schemas && !isSecret && question?.failure && identityOf(question.failure).schema;
    const errors = failure && { failure, answerTopic: question?.answered.name };
    const all = [schemas, failure, ...(schemas?.versions ?? []), ...(schemas?.received ?? [])];
    const length = all.reduce((sum, each) => sum + (each ? lengthOfSchema(each) : 0), 0);
    if (schemas !== undefined && this.#schemaBudget.reserve(topic, length)) {
      this.#keep({ kind: "schema", topic, ...schemas, ...errors });
      return;
    }
    if (schemas === undefined) this.#schemaBudget.free(topic);
    this.cache.withdraw(keyOf.schema(topic), this.#sequence++);
  }

  /**
   * @param isRequested If true, resends all with the time, from which a new observer computes ages.
   */
  #announceTroubles(isRequested: boolean): void {
    const { version } = this.#info.troubles;
    if (version === this.#troublesVersion && !isRequested) return;
    this.#troublesVersion = version;
    const byTopic = this.#info.troubles.byTopic();
    for (const [topic, all] of byTopic) {
      const troubles = all.slice(-troublesMax).map((each) => this.#permitted(each));
      const text = JSON.stringify(troubles);
      if (text === this.#troubles.get(topic) && !isRequested) continue;
      this.#troubles.set(topic, text);
      this.#keep({ kind: "troubles", topic, troubles, toldMs: Date.now() });
    }
    for (const topic of this.#troubles.keys()) if (!byTopic.has(topic)) this.#forgetTroubles(topic);
  }

  #forgetTroubles(topic: string | undefined): void {
    this.#troubles.delete(topic);
    this.cache.withdraw(keyOf.troubles(topic), this.#sequence++);
  }

  /** Error texts that describe values are withheld whenever schemas are. */
  #permitted(trouble: Trouble): Trouble {
    const mayReveal = this.#info.announcesSchemas || !isAboutValue(trouble);
    return mayReveal ? trouble : { ...trouble, message: "" };
  }

  #keep(description: Description): void {
    const key = networkNeuron.keyOf(description);
    const payload = networkNeuron.codec.encode(description);
    this.cache.keep(key, { sequence: this.#sequence++, payload, fields: noFields });
  }
}

/** In characters. */
const lengthTotalMax = 16 * 1024 * 1024;

/** Limits the total size of the announced schemas, and tracks those that wait for room. */
class SchemaBudget {
  readonly #reserved = new Map<string, number>();
  readonly #waiting = new Map<string, number>();
  #lengthTotal = 0;

  /**
   * Reserves room for a type's schema, replacing its earlier one. Returns false if it does not fit.
   */
  reserve(topic: string, length: number): boolean {
    this.free(topic);
    if (!this.#fits(length)) {
      this.#waiting.set(topic, length);
      return false;
    }
    this.#reserved.set(topic, length);
    this.#lengthTotal += length;
    return true;
  }

  free(topic: string): void {
    this.#lengthTotal -= this.#reserved.get(topic) ?? 0;
    this.#reserved.delete(topic);
    this.#waiting.delete(topic);
  }

  /** Whether a schema that did not fit before would fit now. */
  fitsNow(topic: string): boolean {
    const length = this.#waiting.get(topic);
    return length !== undefined && this.#fits(length);
  }

  #fits(length: number): boolean {
    return this.#lengthTotal + length <= lengthTotalMax;
  }
}
