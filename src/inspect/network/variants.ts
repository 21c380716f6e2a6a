/**
 * Groups the programs that use a type by what they declare about it. A fleet has thousands of devices but
 * few variants, so a reader of the declarations need not visit each device.
 */
import type { StateSource } from "../../core/state.ts";
import {
  type Description,
  isSender,
  keyOf,
  type SchemaText,
  type TypeDescription,
} from "../../plexus/network/description.ts";
import { obtain } from "../../util/collections/obtain.ts";
import { SharedSchemas } from "./shared-schemas.ts";

interface Member {
  readonly node: string;
  readonly variant: string;
  readonly description: Description | undefined;
  /** The state lists descriptions in the order of their arrival. */
  readonly arrival: number;
}

interface Groups {
  readonly byNode: Map<string, Member>;
  /** Each set is in the order of arrival. */
  readonly byVariant: Map<string, Set<Member>>;
}

/** With more variants, comparing their order for each change would cost more than it saves. */
const comparedMax = 32;

export class Variants {
  readonly #source: StateSource<Description>;
  readonly #byTopic = new Map<string, Groups>();
  readonly #schemas = new SharedSchemas();
  /** A number stands for a schema in a variant, because its text may be long. */
  readonly #schemaNumbers = new WeakMap<SchemaText, number>();
  #count = 0;

  constructor(source: StateSource<Description>) {
    this.#source = source;
  }

  /**
   * Call it for each change of a type's descriptions or schemas.
   * @param changed The nodes that have changed; undefined if any may have.
   * @returns False only if the type has the same variants as before, in the same order.
   */
  update(topic: string, changed: Iterable<string> | undefined): boolean {
    if (changed === undefined) this.#byTopic.delete(topic);
    const known = this.#byTopic.get(topic);
    const groups = known ?? { byNode: new Map(), byVariant: new Map() };
    const before = known && orderOf(known);
    for (const node of (known && changed) ?? this.#nodesOf(topic))
      this.#regroup(groups, topic, node);
    if (groups.byNode.size === 0) this.#byTopic.delete(topic);
    else this.#byTopic.set(topic, groups);
    return before === undefined || before !== orderOf(groups);
  }

  /** Two nodes of each variant, so that one is left for a reader that ignores its own node. */
  representativesOf(topic: string): string[] {
    if (!this.#byTopic.has(topic)) this.update(topic, undefined);
    const groups = this.#byTopic.get(topic);
    return groups === undefined ? [] : firstMembersOf(groups, 2).map(({ node }) => node);
  }

  #nodesOf(topic: string): string[] {
    const entries = [keyOf.type(topic), keyOf.schema(topic)].flatMap((key) =>
      this.#source.all(key),
    );
    return entries.flatMap(({ sender }) => sender ?? []);
  }

  #regroup({ byNode, byVariant }: Groups, topic: string, node: string): void {
    const [description, schemas] = [keyOf.type(topic), keyOf.schema(topic)].map((key) => {
      const entry = this.#source.find?.(key, node);
      return entry?.isStale ? undefined : entry?.value;
    });
    const variant = JSON.stringify([
      description?.kind === "type" && declarationsIn(description, node),
      schemas?.kind === "schema" && [
        this.#numberOf(schemas.notation === "" ? schemas.versions?.at(-1) : schemas),
        this.#numberOf(schemas.failure),
        schemas.notation,
        schemas.isRaw,
      ],
    ]);
    const old = byNode.get(node);
    if (old?.variant === variant && old.description === description) return;
    if (old !== undefined) {
      const members = byVariant.get(old.variant);
      if (members?.delete(old) && members.size === 0) byVariant.delete(old.variant);
      byNode.delete(node);
    }
    if (description === undefined && schemas === undefined) return;
    const member = { node, variant, description, arrival: this.#count++ };
    byNode.set(node, member);
    obtain(byVariant, variant, () => new Set<Member>()).add(member);
  }

  #numberOf(schema: SchemaText | undefined): number | undefined {
    if (schema === undefined) return undefined;
    const shared = this.#schemas.share(schema);
    const number = this.#schemaNumbers.get(shared) ?? this.#count++;
    this.#schemaNumbers.set(shared, number);
    return number;
  }
}

/** What a description has apart from its counters. */
function declarationsIn(description: TypeDescription, node: string): unknown[] {
  const { reactantCount, answerTopic, requestKeyField, kept } = description;
  const keeping = kept && [kept.hasKeys, kept.keyField, kept.isDurable, kept.staleAfterMs];
  // Each server's list of followers is a variant of its own.
  const list = "followers" in description && node;
  return [isSender(description), reactantCount > 0, answerTopic, requestKeyField, keeping, list];
}

/** The variants in the order of their first members; undefined if there are too many. */
function orderOf(groups: Groups): string | undefined {
  if (groups.byVariant.size > comparedMax) return undefined;
  return firstMembersOf(groups, 1)
    .map(({ variant }) => variant)
    .join();
}

/** Up to `count` members of each variant, in the order of arrival. */
function firstMembersOf({ byVariant }: Groups, count: 1 | 2): Member[] {
  const members = [...byVariant.values()].flatMap(([first, second]) =>
    [first, second].slice(0, count).flatMap((member) => member ?? []),
  );
  return members.sort((one, other) => one.arrival - other.arrival);
}
