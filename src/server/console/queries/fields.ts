/** Ranks the fields of a type by their interest, and describes them. */
import type { Field } from "../api.ts";
import type { FieldNode } from "../history/field.ts";
import type { KnownSchema } from "../history/schemas.ts";
import { partsOf } from "../history/topic-parts.ts";
import type { TypeHistory } from "../history/type-history.ts";

export interface RankedFields {
  /** The main field first. */
  readonly plotted: readonly FieldNode[];
  /** What a row shows: the main field, or a text if no plotted field is of interest. */
  readonly shown: FieldNode | undefined;
}

export const hydrometerTopic = "plexo.devices.ispindel.Reading.json";

/** Matched against the last word of a name, so that `sentAt` is a time and `heat` is not. */
const bookkeeping =
  /^(?:id|uuid|key|index|idx|seq|sequence|serial|counter|tick|nonce|version|n|i|t|ts|at|time|timestamp|stamp|date|epoch|uptime|nanos)$/;
const secondary =
  /^(?:channel|count|number|no|min|max|step|unit|name|platform|class|device|manufacturer|model|command|rssi|linkquality)$/;
const diagnostic = /^(?:battery|rssi|linkquality|interval|tilt|unit)$/;
const primary = /^(?:value|state|status|text|message)$/;
const opposites = new Map([
  ["open", "closed"],
  ["on", "off"],
  ["online", "offline"],
  ["enabled", "disabled"],
  ["locked", "unlocked"],
  ["running", "stopped"],
]);

const cache = new WeakMap<TypeHistory, RankedFields & { readonly version: number }>();

export function rankedFields(type: TypeHistory): RankedFields {
  const cached = cache.get(type);
  if (cached?.version === type.version) return cached;
  const ranked = type.plots.fields
    .filter(({ isKey, path }) => path === "" || !(isKey || path === type.kept?.keyField))
    .map((field) => ({ field, score: scoreOf(type, field) }))
    .sort((one, other) => other.score - one.score)
    .map(({ field }) => field);
  const plotted = ranked.filter(({ kind, index }) => kind !== "text" && index >= 0);
  // A device's value is null until it reports. Its name or unit is no substitute.
  const value = type.plots.root.children.get("value");
  const isAwaited = value !== undefined && value.kind === undefined && value.children.size === 0;
  const result = { plotted, shown: isAwaited ? value : ranked[0], version: type.version };
  cache.set(type, result);
  return result;
}

function scoreOf(type: TypeHistory, field: FieldNode): number {
  const word = wordsOf(field.name).at(-1) ?? "";
  let score = { number: 3, boolean: 2, state: 2, text: 0 }[field.kind ?? "text"];
  if (type.plots.hintOf(field)?.hasUnit === true) score += 4;
  if (namesItsType(type, field)) score += 6;
  // It has no unit, because that depends on the calibration.
  if (type.topic === hydrometerTopic && field.path === "gravity") score += 8;
  if (primary.test(word)) score += word === "value" ? 8 : 2.5;
  if (secondary.test(word) || holdsUnit(field)) score -= 2;
  if (bookkeeping.test(word) || field.isTime) score -= 10;
  return score - field.names.length / 100;
}

/** True for the field `gravity` of the type `Gravity` or `TankGravity`. */
export function namesItsType({ topic }: TypeHistory, field: FieldNode): boolean {
  const typeWords = wordsOf(partsOf(topic).name).join(" ");
  return field.kind !== "text" && ` ${typeWords}`.endsWith(` ${wordsOf(field.path).join(" ")}`);
}

/** Whether a field of this name describes the message or its device, and not what is measured. */
export function isDiagnostic(name: string): boolean {
  const words = wordsOf(name);
  return bookkeeping.test(words.at(-1) ?? "") || words.some((word) => diagnostic.test(word));
}

/** True for a text such as `temp_units: "C"`. A number of that name is a count. */
export function holdsUnit({ kind, name }: FieldNode): boolean {
  const isText = kind === "text" || kind === "state";
  return isText && wordsOf(name).some((word) => /^(?:units?|uom)$/.test(word));
}

export function wordsOf(name: string): readonly string[] {
  return name
    .replaceAll(/(\p{Ll})(\p{Lu})/gu, "$1 $2")
    .toLowerCase()
    .split(/[ _-]+/);
}

/** @param units Those of its lines. The field has a unit only if they agree. */
export function describeField(
  type: TypeHistory,
  field: FieldNode,
  units: readonly (string | undefined)[],
): Field {
  const description = type.plots.hintOf(field)?.description;
  const [unit] = new Set(units).size === 1 ? units : [];
  const states = statesOf(type, field);
  return {
    path: field.path,
    ...(unit !== undefined && { unit }),
    ...(description !== undefined && { description }),
    ...(states !== undefined && { states }),
  };
}

/**
 * @param schema That of the value's message.
 * @param unit That of the value's variant, or else the member `unit` beside the value.
 */
export function unitOf(
  type: TypeHistory,
  field: FieldNode,
  schema: KnownSchema | undefined,
  unit: string | undefined,
): string | undefined {
  if (field.kind !== "number") return undefined;
  const hint = schema?.hints?.at(field.names);
  const declared = (hint?.unit ?? hint?.units.find((each) => each === unit))?.slice(0, 32);
  const { parent } = field;
  if (declared !== undefined || parent === undefined || unit === undefined) return declared;
  const isMeant = parent.children.has("value")
    ? /^(?:value|min|max|step)$/.test(field.name)
    : rankedFields(type).plotted.find((each) => each.parent === parent) === field;
  return isMeant ? unit : undefined;
}

/** The labels of 0, 1 and so on. An enumeration has the order of its schema. */
export function statesOf(type: TypeHistory, field: FieldNode): readonly string[] | undefined {
  if (field.kind === "state") {
    return [...new Set([...(type.plots.hintOf(field)?.states ?? []), ...field.states])];
  }
  if (field.kind !== "boolean") return undefined;
  if (type.topic === "plexo.devices.Flag.json" && field.path === "value") return ["off", "on"];
  const words = wordsOf(field.name);
  const label = (words[0] === "is" ? words.slice(1) : words).join(" ");
  const opposite = opposites.get(label);
  if (opposite !== undefined) return [opposite, label];
  return words[0] === "is" && label !== "" ? [`not ${label}`, label] : ["false", "true"];
}
