/**
 * Builds the descriptions of this plexus and its types, and stores those that have changed in a
 * cache. It polls while the plexus is observed, so that messages cost nothing extra.
 */
import { systemClock } from "../../io/clock.ts";
import { Shelf, ShelfSpace } from "../../protocol/kept/shelf.ts";
import { networkTopic } from "../control/reserved-topics.ts";
import { announcedSchemaOf, lengthOf } from "./announced-schema.ts";
import { type Description, keyOf, type NodeDescription, networkNeuron } from "./description.ts";
import { SchemaRoom } from "./schema-room.ts";
import { isAboutValue, type Trouble, type Troubles } from "./troubles.ts";
import { type Sight, TypePortrait } from "./type-portrait.ts";

/** The data about the plexus that is described. */
export interface Sitter {
  node(): Omit<NodeDescription, "kind" | "typeCount">;
  /** All types that the plexus knows. */
  types(nowMs: number): Iterable<Sight>;
  /** True if a transport cannot make observers wait for this plexus, as with NATS. */
  mayBeMissed(): boolean;
  /** Brings the counts of `troubles` up to date. */
  recountTroubles(): void;
  /** The transports whose filters exclude a topic. */
  withheldFrom(topic: string): readonly string[];
  readonly troubles: Pick<Troubles, "version" | "byTopic">;
  /** False if schemas are withheld, and with them the error texts that describe values. */
  readonly tellsSchemas: boolean;
}

/** The most types that are described; `typeCount` shows whether there are more. */
const typesMax = 10_000;
/** How many of the latest troubles of each topic are sent. */
const troublesMax = 8;
/** How often the node description is refreshed; transports seldom change. */
const nodeIntervalMs = 500;
/**
 * An observer that cannot know its peers waits 250 ms for replies. Schemas that are not serialized
 * within this budget follow in later updates.
 */
const schemasMsMax = 50;
const noFields = new Uint8Array(0);

export class Portrait {
  readonly shelf: Shelf = new Shelf(
    networkTopic,
    // A type has three keys, and few topics have only troubles.
    new ShelfSpace({ keysMax: 4 * typesMax, bytesMax: Number.POSITIVE_INFINITY }),
  );
  readonly #sitter: Sitter;
  readonly #types = new Map<string, TypePortrait>();
  #node = "";
  #typeCount = 0;
  #isPartial = false;
  #nodeAtMs = Number.NEGATIVE_INFINITY;
  #sequence = 0;
  readonly #schemaRoom = new SchemaRoom();
  #seenCount = 0;
  #troublesVersion = 0;
  /** The troubles that were sent, by topic. */
  readonly #troubles = new Map<string | undefined, string>();

  constructor(sitter: Sitter) {
    this.#sitter = sitter;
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
  look(nowMs: number, isAsked = false): boolean {
    const { latest } = this.shelf;
    const isFirst = this.#node === "";
    const gone = new Set(this.#types.keys());
    let typeCount = 0;
    this.#seenCount = 0;
    const newSchemas: (readonly [TypePortrait, Sight])[] = [];
    for (const sight of this.#sitter.types(nowMs)) {
      const { topic, sentCount, reactantCount, isForwarded, awaitedCount } = sight;
      this.#seenCount += 1;
      const isUsed = sentCount > 0 || reactantCount > 0;
      if (isUsed) typeCount += 1;
      const isWanted = awaitedCount > 0 || sight.patternUse !== undefined;
      const isTrying = sight.activity?.requests?.latency.count || sight.activity?.unencodableCount;
      if (!isUsed && !isForwarded && !isWanted && !isTrying) continue;
      let type = this.#types.get(topic);
      if (type === undefined && this.#types.size >= typesMax) continue;
      gone.delete(topic);
      if (type === undefined) {
        // The type did not exist at the last update, so all its messages were sent since then.
        type = new TypePortrait(isFirst ? sentCount : 0, nowMs);
        this.#types.set(topic, type);
      }
      if (type.codec !== sight.codec || this.#schemaRoom.hasCome(topic)) {
        newSchemas.push([type, sight]);
      }
      const description = type.look(sight, nowMs, isAsked);
      if (description === undefined) continue;
      this.#keep({ ...description, withheldFrom: this.#sitter.withheldFrom(topic) });
    }
    const wasPartial = this.#isPartial;
    this.#isPartial = !this.#tellSchemas(newSchemas);
    if (isAsked) this.#sitter.recountTroubles();
    this.#tellTroubles(isAsked);
    for (const topic of gone) this.#forget(topic);
    const isDue = isFirst || isAsked || nowMs >= this.#nodeAtMs + nodeIntervalMs;
    if (isDue || typeCount !== this.#typeCount || wasPartial !== this.#isPartial) {
      this.#typeCount = typeCount;
      this.#nodeAtMs = nowMs;
      this.#lookAtNode(isAsked);
    }
    return this.shelf.latest !== latest;
  }

  /**
   * @param isRequested If true, resends it with the time, from which a new observer computes ages.
   */
  #lookAtNode(isAsked: boolean): void {
    const state = { typeCount: this.#typeCount, isPartial: this.#isPartial || undefined };
    const node = { kind: "node", ...this.#sitter.node(), ...state } as const;
    const text = JSON.stringify(node);
    if (text === this.#node && !isAsked) return;
    this.#node = text;
    this.#keep({ ...node, clockMs: Math.round(systemClock.nowMs()) });
  }

  /** Call this when the last observer has left, so that later rates exclude old counts. */
  clear(): void {
    for (const topic of this.#types.keys()) this.#forget(topic);
    this.shelf.withdraw(keyOf.node, this.#sequence++);
    for (const topic of this.#troubles.keys()) this.#forgetTroubles(topic);
    this.#troublesVersion = 0;
    this.#node = "";
  }

  #forget(topic: string): void {
    this.#types.delete(topic);
    this.#schemaRoom.free(topic);
    this.shelf.withdraw(keyOf.type(topic), this.#sequence++);
    this.shelf.withdraw(keyOf.schema(topic), this.#sequence++);
  }

  /** @returns False if the time budget ran out before the last schema. */
  #tellSchemas(types: readonly (readonly [TypePortrait, Sight])[]): boolean {
    if (types.length === 0) return true;
    const endsMs = systemClock.nowMs() + (this.#sitter.mayBeMissed() ? schemasMsMax : Infinity);
    for (const [type, sight] of types) {
      if (systemClock.nowMs() > endsMs) return false;
      type.codec = sight.codec;
      this.#tellSchema(sight);
    }
    return true;
  }

  #tellSchema({ topic, codec }: Sight): void {
    this.shelf.withdraw(keyOf.schema(topic), this.#sequence++);
    const schema = this.#sitter.tellsSchemas ? announcedSchemaOf(codec) : undefined;
    if (schema === undefined) this.#schemaRoom.free(topic);
    else if (this.#schemaRoom.take(topic, lengthOf(schema))) {
      this.#keep({ kind: "schema", topic, ...schema });
    }
  }

  /**
   * @param isRequested If true, resends all with the time, from which a new observer computes ages.
   */
  #tellTroubles(isAsked: boolean): void {
    const { version } = this.#sitter.troubles;
    if (version === this.#troublesVersion && !isAsked) return;
    this.#troublesVersion = version;
    const byTopic = this.#sitter.troubles.byTopic();
    for (const [topic, all] of byTopic) {
      const troubles = all.slice(-troublesMax).map((each) => this.#permitted(each));
      const text = JSON.stringify(troubles);
      if (text === this.#troubles.get(topic) && !isAsked) continue;
      this.#troubles.set(topic, text);
      this.#keep({ kind: "troubles", topic, troubles, toldMs: Date.now() });
    }
    for (const topic of this.#troubles.keys()) if (!byTopic.has(topic)) this.#forgetTroubles(topic);
  }

  #forgetTroubles(topic: string | undefined): void {
    this.#troubles.delete(topic);
    this.shelf.withdraw(keyOf.troubles(topic), this.#sequence++);
  }

  /** Error texts that describe values are withheld whenever schemas are. */
  #permitted(trouble: Trouble): Trouble {
    const mayTell = this.#sitter.tellsSchemas || !isAboutValue(trouble);
    return mayTell ? trouble : { ...trouble, message: "" };
  }

  #keep(description: Description): void {
    const key = networkNeuron.keyOf(description);
    const payload = networkNeuron.codec.encode(description);
    this.shelf.keep(key, { sequence: this.#sequence++, payload, fields: noFields });
  }
}
