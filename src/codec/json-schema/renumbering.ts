/** Finds the numbers of an enum that have another name for the reader. */
import { otherName, renumbered } from "../numbered-names.ts";
import type { Obstacle } from "../schema.ts";
import { namesKeyword } from "./enum-names.ts";
import type { Keywords } from "./subschema.ts";
import type { Variant } from "./variants.ts";

interface Member {
  readonly name: string;
  /** Equal for the spellings of different languages, such as `PreHeat` and `PRE_HEAT`. */
  readonly key: string;
  readonly number: number;
}

/** Each value of an enum is a variant, and reading an untrusted schema is limited. */
const membersByPart = new WeakMap<Keywords, readonly Member[]>();

/** Compares the writer's constant. Names that only one version has are no change. */
export function renumbering(reader: Variant, writer: Variant): readonly Obstacle[] {
  const number = writer.constant?.value;
  if (typeof number !== "number") return [];
  const [taken, sent] = [reader.parts.flatMap(membersOf), writer.parts.flatMap(membersOf)];
  const read = taken.filter((each) => each.number === number);
  const meant = sent.filter((each) => each.number === number);
  if (read[0] === undefined || meant[0] === undefined) return [];
  const [readKeys, meantKeys] = [spellingsOf(read), spellingsOf(meant)];
  // One common name is enough, because an alias such as `Last` may move.
  if (meant.some((each) => isAmong(each, readKeys))) return [];
  const inReader = taken.find((each) => isAmong(each, meantKeys));
  const inWriter = sent.find((each) => isAmong(each, readKeys));
  const moved = inReader ?? inWriter;
  if (moved === undefined) return [{ path: "", ...otherName(number, read[0].name, meant[0].name) }];
  const numbersOf = (own: number): Map<string, number> => new Map([[moved.name, own]]);
  const changes = inReader
    ? renumbered(numbersOf(moved.number), numbersOf(number))
    : renumbered(numbersOf(number), numbersOf(moved.number));
  return changes.map(({ problem }) => ({ path: "", ...problem }));
}

function spellingsOf(members: readonly Member[]): ReadonlySet<string> {
  return new Set(members.flatMap(({ name, key }) => [name, key]));
}

function isAmong({ name, key }: Member, spellings: ReadonlySet<string>): boolean {
  return spellings.has(name) || spellings.has(key);
}

function membersOf(part: Keywords): readonly Member[] {
  const members = membersByPart.get(part) ?? readMembers(part);
  membersByPart.set(part, members);
  return members;
}

function readMembers({ enum: values, [namesKeyword]: names }: Keywords): readonly Member[] {
  if (!Array.isArray(values) || !Array.isArray(names) || values.length !== names.length) return [];
  const members = names.flatMap((name: unknown, index) => {
    const number: unknown = values[index];
    if (typeof name !== "string" || typeof number !== "number") return [];
    return { name, key: name.replaceAll(/[\s_-]/g, "").toLowerCase(), number };
  });
  // An enum may distinguish names by case, such as `mW` and `MW`.
  const isAmbiguous = new Set(members.map(({ key }) => key)).size < members.length;
  return isAmbiguous ? members.map((each) => ({ ...each, key: each.name })) : members;
}
