/**
 * Checks whether a Cap'n Proto struct can read everything that another version of its schema
 * writes.
 */
import { PlexoError } from "../../util/errors.ts";
import { type Outline, type OutlineField, renames, tooLarge } from "../changes.ts";
import { pointerOf } from "../data/validation-error.ts";
import { ValuePath } from "../data/value-path.ts";
import { isSameData } from "../json-schema/deep-equal.ts";
import { changeFinder, enumChanges, type Numbers } from "../numbered-names.ts";
import { RecordRules } from "../record-rules.ts";
import type { Obstacle } from "../schema.ts";
import { defaultOf } from "./field-default.ts";
import type { ElementType, PointerType, StructLayout } from "./layout.ts";
import { unknownDefault } from "./layout-reader.ts";
import { collide, type Leaf, leavesOf } from "./leaf-fields.ts";
import { nameOfType } from "./type-name.ts";
import { type Condition, isSet, misfitOf, valueAt } from "./value-conditions.ts";
import { ValueReader } from "./value-reader.ts";

/** Generous, because defaults come from the schema and not from the network. */
const depthMax = 1_000;

/** Limits the pairs of fields, and the nesting of structs. */
const stepsMax = 2_000_000;
const pathLengthMax = 200;

const movedReason = "the writer has it in another place";

type Path = readonly string[];

/** The fields and unions of the writer's struct. */
interface Written {
  readonly layout: StructLayout;
  readonly leaves: readonly Leaf[];
  readonly unions: Unions;
}

/**
 * Follows Cap'n Proto's rules for schema evolution: a field is identified by its position, not by
 * its name. Moving a field is incompatible. A new name is a doubt: the field may be renamed or replaced.
 */
export class Comparison {
  /** Finds those of the obstacles that harm a payload. */
  readonly rules: RecordRules<StructLayout> = new RecordRules();
  /** Pairs that were compared, or are being compared. A struct may contain itself. */
  readonly #compared = new Map<StructLayout, Set<StructLayout>>();
  #stepCount = 0;

  /** @throws {Error} at a limit. */
  structs(reader: StructLayout, writer: StructLayout, path: Path = []): readonly Obstacle[] {
    const compared = this.#compared.get(reader) ?? new Set();
    if (compared.has(writer)) return [];
    this.#compared.set(reader, compared.add(writer));
    const written = { layout: writer, leaves: leavesOf(writer), unions: unionsOf(writer) };
    if (path.length > pathLengthMax) throw new Error(tooLarge);
    const leaves = leavesOf(reader);
    this.#spend(leaves.length * written.leaves.length);
    return [
      ...leaves.flatMap((leaf) => this.#leaf(leaf, written, path)),
      ...this.#members(reader, written, path),
      ...this.#renames(reader, written, path),
    ];
  }

  /** Returns the obstacle, after adding a rule for each condition under which it harms a value. */
  #report({ layout }: Written, obstacle: Obstacle, conditions: readonly Condition[]): Obstacle[] {
    for (const harms of conditions) {
      this.rules.add(layout, (struct) => (harms(struct) ? obstacle : undefined));
    }
    return [obstacle];
  }

  #renames(reader: StructLayout, written: Written, path: Path): readonly Obstacle[] {
    return renames(this.#outline(reader), this.#outline(written.layout)).flatMap((obstacle) => {
      const [, name] = obstacle.path.split("/");
      const leaves = written.leaves.filter(({ field }) => field.name === name);
      // A field of the type Void is no leaf.
      const conditions = leaves.length > 0 ? leaves.map(isSet) : [() => true];
      return this.#report(
        written,
        { ...obstacle, path: pointerOf(path) + obstacle.path },
        conditions,
      );
    });
  }

  /** Members of the writer's unions that the reader does not know, or knows by another discriminant. */
  #members(reader: StructLayout, written: Written, path: Path): readonly Obstacle[] {
    const unions = unionsOf(reader);
    return [...written.unions].flatMap(([start, members]) => {
      const known = unions.get(start);
      if (known === undefined) return [];
      const holds = (member: number): Condition => {
        const name = members.get(member);
        return (struct) => name !== undefined && valueAt(struct, name) !== undefined;
      };
      return [...members].flatMap(([member, name]): Obstacle[] => {
        const here = pointerOf([...path, ...name]);
        const [moved] =
          [...known].find(([other, each]) => other !== member && isSameData(each, name)) ?? [];
        if (moved !== undefined) {
          const obstacle = { path: here, reason: movedReason, change: "field" } as const;
          return this.#report(written, obstacle, [holds(member), holds(moved)]);
        }
        const reason = "the writer's union may hold it, but the reader's does not know it";
        return known.has(member) ? [] : [{ path: here, reason }];
      });
    });
  }

  /** Lists each field by its own name, which stays the same if the field moves into a group. */
  #outline({ fields }: StructLayout): Outline {
    this.#spend(fields.length * 10);
    const entries = fields.flatMap((field): (readonly [string, OutlineField])[] => {
      if (field.kind === "group") return [...this.#outline(field.layout)];
      const to = field.kind === "pointer" ? field.to : undefined;
      const inner = to?.kind === "struct" ? () => this.#outline(to.layout) : undefined;
      return [[field.name, { type: nameOfType(field), inner }]];
    });
    return new Map(entries);
  }

  #spend(stepCount: number): void {
    this.#stepCount += stepCount;
    if (this.#stepCount > stepsMax) throw new Error(tooLarge);
  }

  #leaf(leaf: Leaf, written: Written, path: Path): readonly Obstacle[] {
    const { leaves, unions } = written;
    const here = [...path, ...leaf.path];
    const others = leaves.filter((each) => collide(leaf, each));
    const report = (reason: string, sources: readonly Leaf[]): Obstacle[] =>
      this.#report(written, { path: pointerOf(here), reason, change: "field" }, sources.map(isSet));
    const moved = leaves.find((each) => hasNameOf(each, leaf) && !collide(leaf, each));
    if (moved !== undefined) return report(movedReason, [moved, ...others]);
    if (others.some((other) => mayBeHidden(leaf, other, unions))) {
      return report("the writer may send it while the reader's union holds another member", others);
    }
    return others.flatMap((other) => this.#fields(leaf, other, written, here));
  }

  #fields(leaf: Leaf, other: Leaf, written: Written, here: Path): readonly Obstacle[] {
    const [taken, sent] = [leaf.field, other.field];
    const path = pointerOf(here);
    if (nameOfKind(taken) !== nameOfKind(sent)) {
      const [takes, comes] = [nameOfType(taken), nameOfType(sent)];
      const reason = `the reader takes ${takes} where the writer has ${comes} (${other.path.join(".")})`;
      const misfit = misfitOf(leaf, other);
      const obstacle: Obstacle = {
        path,
        reason,
        change: "type",
        ...(misfit && { dependsOnValue: true }),
      };
      return this.#report(written, obstacle, [misfit ?? isSet(other)]);
    }
    const inEnum = this.#enums(leaf, other, written, path);
    if (taken.kind !== "pointer" || sent.kind !== "pointer") {
      if (haveSameDefault(taken, sent)) return inEnum;
      // A number or a Bool is sent as its XOR with the default, so every value changes.
      const reason = "the writer has another default, which changes how each value is encoded";
      return [
        ...inEnum,
        ...this.#report(written, { path, reason, change: "type" }, [isSet(other)]),
      ];
    }
    const inside = [...inEnum, ...this.#elements(taken.to, sent.to, here)];
    if (haveSameDefault(taken, sent)) return inside;
    const reason = "the writer has another default, which it does not send";
    // A value that uses the writer's default cannot be decoded here, so it counts as the worst one.
    const isSent = isSet(other);
    const obstacle: Obstacle = { path, reason, change: "default" };
    return [...this.#report(written, obstacle, [(struct) => !isSent(struct)]), ...inside];
  }

  /** Names that only one version has are no change. */
  #enums(leaf: Leaf, other: Leaf, { layout }: Written, path: string): readonly Obstacle[] {
    const [taken, sent] = [leaf.field.enumerants, other.field.enumerants];
    if (taken === undefined || sent === undefined) return [];
    this.#spend((taken.length + sent.length) * 10);
    const changes = enumChanges(numbersOf(taken), numbersOf(sent));
    if (changes.length === 0) return [];
    const obstacles = changes.map(({ problem }) => ({ path, ...problem }));
    const firstChangeIn = changeFinder(changes);
    this.rules.add(layout, (struct) => {
      const values = [valueAt(struct, other.path)].flat(Infinity);
      return obstacles[firstChangeIn(values)];
    });
    return obstacles;
  }

  /** Compares elements of the same kind, down to the contents of lists. */
  #elements(reader: ElementType, writer: ElementType, path: Path): readonly Obstacle[] {
    if (reader.kind === "list" && writer.kind === "list") {
      return this.#elements(reader.of, writer.of, [...path, "*"]);
    }
    if (reader.kind !== "struct" || writer.kind !== "struct") return [];
    return this.structs(reader.layout, writer.layout, path);
  }
}

function hasNameOf(one: Leaf, other: Leaf): boolean {
  return isSameData(one.path, other.path);
}

/**
 * Whether the reader may mistake a message with the field `written` for another member of its
 * union. A writer without that union leaves the discriminant at 0.
 */
function mayBeHidden({ selected }: Leaf, written: Leaf, writerUnions: Unions): boolean {
  return [...selected].some(
    ([union, member]) => !written.selected.has(union) && (member !== 0 || writerUnions.has(union)),
  );
}

/** Structs are compared by their fields, so their names do not matter. */
function nameOfKind(field: Leaf["field"]): string {
  return field.kind === "pointer" ? nameOfPointer(field.to) : nameOfType(field);
}

function nameOfPointer(type: PointerType | ElementType): string {
  if (type.kind === "list") return `List(${nameOfPointer(type.of)})`;
  return type.kind === "struct" ? "struct" : nameOfType(type);
}

/** Of a default that came as text, only its presence can be compared. */
function haveSameDefault(reader: Leaf["field"], writer: Leaf["field"]): boolean {
  const defaults = [reader, writer].map((each) =>
    each.kind === "pointer" ? each.defaults : undefined,
  );
  if (defaults.includes(unknownDefault)) return !defaults.includes(undefined);
  return isSameData(decodedDefault(reader, reader), decodedDefault(writer, reader));
}

/**
 * The default of `field`, decoded as `reader` would decode it. Two versions of a struct can encode
 * the same default differently.
 */
function decodedDefault(field: Leaf["field"], reader: Leaf["field"]): unknown {
  if (field.kind !== "pointer") return defaultOf(field);
  const { defaults, index } = field;
  if (defaults === undefined) return undefined;
  const { to } = reader.kind === "pointer" ? reader : field;
  try {
    return new ValueReader(defaults, new ValuePath(depthMax)).rootPointer(to, index);
  } catch (error) {
    // The reader cannot decode this value, so it differs from the reader's default.
    if (error instanceof PlexoError) return { error: error.message };
    throw error;
  }
}

function numbersOf(enumerants: readonly string[]): Numbers {
  return new Map(enumerants.map((name, number) => [name, number]));
}

type Unions = Map<number, Map<number, Path>>;

/**
 * The unions by the offset of their discriminant, each with its member names by discriminant value.
 */
function unionsOf({ union, fields }: StructLayout, path: Path = [], found: Unions = new Map()) {
  for (const field of fields) {
    const here = [...path, field.name];
    if (union !== undefined && field.member !== undefined) {
      const members = found.get(union.start) ?? new Map<number, Path>();
      found.set(union.start, members.set(field.member, here));
    }
    if (field.kind === "group") unionsOf(field.layout, here, found);
  }
  return found;
}
