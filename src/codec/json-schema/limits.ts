/** Compares the reader's bounds for lengths and numbers with the writer's. */
import type { Keywords } from "./subschema.ts";
import type { ValueType, Variant } from "./variants.ts";

type CountLimit = readonly [least: string, most: string, unit: string];

const countLimits: Readonly<Partial<Record<ValueType, CountLimit>>> = {
  string: ["minLength", "maxLength", "characters"],
  array: ["minItems", "maxItems", "elements"],
  object: ["minProperties", "maxProperties", "properties"],
};

/** Why a value of this variant may be too small or too large for `reader`. */
export function limitObstacles(reader: Keywords, variant: Variant): readonly string[] {
  const counted = countLimits[variant.type];
  if (counted !== undefined) return countObstacles(reader, variant, counted);
  return variant.type === "number" || variant.type === "integer"
    ? numberObstacles(reader, variant)
    : [];
}

function countObstacles(
  reader: Keywords,
  variant: Variant,
  [least, most, unit]: CountLimit,
): string[] {
  const obstacles: string[] = [];
  const readerLeast = numberIn(reader, least) ?? 0;
  const writerLeast = Math.max(0, ...numbersIn(variant, least));
  if (writerLeast < readerLeast) {
    obstacles.push(`the reader takes at least ${readerLeast} ${unit}, there may be ${writerLeast}`);
  }
  const readerMost = numberIn(reader, most) ?? Number.POSITIVE_INFINITY;
  const writerMost = Math.min(...numbersIn(variant, most));
  if (writerMost > readerMost) {
    const sent = writerMost === Number.POSITIVE_INFINITY ? "more" : writerMost;
    obstacles.push(`the reader takes at most ${readerMost} ${unit}, there may be ${sent}`);
  }
  return obstacles;
}

function numberObstacles(reader: Keywords, variant: Variant): string[] {
  const obstacles: string[] = [];
  const [readerFrom, writerFrom] = [
    lowest([reader], variant.type),
    lowest(variant.parts, variant.type),
  ];
  if (isBelow(writerFrom, readerFrom)) {
    obstacles.push(`the reader takes numbers ${inWords(readerFrom, "from", "above")} only`);
  }
  const [readerTo, writerTo] = [
    highest([reader], variant.type),
    highest(variant.parts, variant.type),
  ];
  if (isBelow(negative(writerTo), negative(readerTo))) {
    obstacles.push(`the reader takes numbers ${inWords(readerTo, "up to", "below")} only`);
  }
  const step = numberIn(reader, "multipleOf");
  if (step !== undefined && !numbersIn(variant, "multipleOf").some((each) => each % step === 0)) {
    // Every integer is a multiple of 1.
    if (variant.type !== "integer" || 1 % step !== 0) {
      obstacles.push(`the reader takes multiples of ${step} only`);
    }
  }
  return obstacles;
}

/** A bound of a numeric range; `isOpen` if it is exclusive. */
interface Bound {
  readonly value: number;
  readonly isOpen: boolean;
}

function lowest(parts: readonly Keywords[], type: ValueType): Bound {
  let bound: Bound = { value: -Infinity, isOpen: false };
  for (const part of parts) {
    for (const [keyword, isOpen] of [
      ["minimum", false],
      ["exclusiveMinimum", true],
    ] as const) {
      const value = numberIn(part, keyword);
      if (value === undefined) continue;
      const next = type === "integer" ? closedFrom(value, isOpen) : { value, isOpen };
      if (isBelow(bound, next)) bound = next;
    }
  }
  return bound;
}

function highest(parts: readonly Keywords[], type: ValueType): Bound {
  const mirrored = parts.map((part) => ({
    minimum: minus(numberIn(part, "maximum")),
    exclusiveMinimum: minus(numberIn(part, "exclusiveMaximum")),
  }));
  return negative(lowest(mirrored, type));
}

/** The smallest integer in the range, so that `> 0` equals `>= 1`. */
function closedFrom(value: number, isOpen: boolean): Bound {
  return { value: isOpen ? Math.floor(value) + 1 : Math.ceil(value), isOpen: false };
}

/** Whether a range that begins at `left` contains numbers below one that begins at `right`. */
function isBelow(left: Bound, right: Bound): boolean {
  return left.value < right.value || (left.value === right.value && !left.isOpen && right.isOpen);
}

function negative({ value, isOpen }: Bound): Bound {
  return { value: -value, isOpen };
}

function minus(value: number | undefined): number | undefined {
  return value === undefined ? undefined : -value;
}

function inWords({ value, isOpen }: Bound, closed: string, open: string): string {
  return `${isOpen ? open : closed} ${value}`;
}

function numberIn(part: Keywords, keyword: string): number | undefined {
  const value = part[keyword];
  return typeof value === "number" ? value : undefined;
}

function numbersIn({ parts }: Variant, keyword: string): number[] {
  return parts.flatMap((part) => numberIn(part, keyword) ?? []);
}
