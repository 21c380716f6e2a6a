/** Parses a schema of another program, and bounds the work that it can cause. */
import { isObject } from "../../util/checks/is-object.ts";
import type { Part } from "./subschema.ts";
import { TooComplex } from "./variants.ts";

const depthMax = 200;
/** Enough for a type with a thousand fields. */
const readsMax = 1_000_000;
/** Reading a text counts once more for each so many characters. */
const charactersPerRead = 64;

/** As `JSON.parse`. @throws {TooComplex} if the value is nested too deeply. */
export function parseBounded(
  text: string,
  revive?: (key: string, value: unknown) => unknown,
): unknown {
  const value: unknown = JSON.parse(text);
  let level = [value];
  for (let depth = 0; level.length > 0; depth += 1) {
    if (depth > depthMax) throw new TooComplex("the writer's schema is nested too deeply");
    level = level.flatMap((each): unknown[] => (isContainer(each) ? Object.values(each) : []));
  }
  return revive === undefined ? value : JSON.parse(text, revive);
}

export interface UntrustedSchema {
  /**
   * Throws `TooComplex` once it has been read too often. References and unions can make any walk
   * exponential, so the limit is in the data, where it covers them all.
   */
  readonly root: Part;
  /** The keys of each `patternProperties`. */
  readonly namePatterns: readonly string[];
}

/** @throws {TooComplex} @throws {SyntaxError} if the text is no JSON Schema. */
export function parseUntrusted(text: string): UntrustedSchema {
  const namePatterns: string[] = [];
  let readCount = 0;
  const counter: ProxyHandler<object> = {
    get(target, key) {
      const value: unknown = Reflect.get(target, key);
      const length = String(key).length + (typeof value === "string" ? value.length : 0);
      readCount += 1 + length / charactersPerRead;
      if (readCount > readsMax) throw new TooComplex();
      return value;
    },
  };
  const root = parseBounded(text, (key, value) => {
    if (!isContainer(value)) return value;
    if (key === "patternProperties") for (const each of Object.keys(value)) namePatterns.push(each);
    return new Proxy(value, counter);
  });
  if (!isObject(root) && typeof root !== "boolean") throw new SyntaxError("it is no JSON Schema");
  return { root, namePatterns };
}

function isContainer(value: unknown): value is object {
  return typeof value === "object" && value !== null;
}
