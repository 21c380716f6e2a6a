/** Compares the value that a sender gives with the value that a receiver would get. */
import { isMembers, isSame, kindOf, type Members } from "../../util/collections/is-same.ts";
import type { Path } from "../../util/encoding-context.ts";
import { isOfSubclass } from "../../util/subclasses.ts";

/** A part that arrives as something else. */
export interface Change {
  readonly path: Path;
  /** True if the part has another type, or is a tuple that has gained its defaults. */
  readonly isReshaped: boolean;
  /** True if an object around it has gained members, by an upgrade or by defaults. */
  readonly isBesideGain?: boolean;
}

/** How a received value differs. Added members, such as defaults, do not count. */
export class Differences {
  readonly changes: Change[] = [];
  /** The members that do not arrive. */
  readonly lost: Path[] = [];
  /** True if an object has both lost and gained members, which may be a renaming. */
  mayBeRenamed = false;
  readonly #path: (string | number)[] = [];

  constructor(sent: unknown, received: unknown) {
    this.#compare(sent, received, false);
  }

  #compare(sent: unknown, received: unknown, isBesideGain: boolean): void {
    const kind = kindOf(sent);
    if (kind !== kindOf(received)) this.#changed(true, isBesideGain);
    else if (typeof sent === "string") {
      if (folded(sent) !== folded(received as string)) this.#changed(false, isBesideGain);
    } else if (Array.isArray(sent) && sent.length === (received as unknown[]).length) {
      for (const index of sent.keys()) this.#enter(sent, received, index, isBesideGain);
    } else if (kind === "[object Object]") {
      this.#compareMembers(sent as Members, received as Members, isBesideGain);
    } else {
      // A tuple gains its defaults at the end.
      const isExtended =
        Array.isArray(sent) && isSame(sent, (received as unknown[]).slice(0, sent.length));
      this.#changed(isExtended, isBesideGain);
    }
  }

  #compareMembers(sent: Members, received: Members, isBesideGain: boolean): void {
    let hasGained = false;
    for (const key in received)
      hasGained ||= received[key] !== undefined && sent[key] === undefined;
    for (const key in sent) {
      if (sent[key] === undefined || sent[key] === received[key]) continue;
      if (Object.hasOwn(received, key)) this.#enter(sent, received, key, isBesideGain || hasGained);
      else {
        const path = this.#path.length === 0 ? [key] : [...this.#path, key];
        if (Object.hasOwn(sent, key)) this.lost.push(path);
        this.mayBeRenamed ||= hasGained;
      }
    }
  }

  #enter(sent: unknown, received: unknown, key: string | number, isBesideGain: boolean): void {
    const one = (sent as Members)[key];
    const other = (received as Members)[key];
    if (isSame(one, other)) return;
    this.#path.push(key);
    this.#compare(one, other, isBesideGain);
    this.#path.pop();
  }

  #changed(isReshaped: boolean, isBesideGain: boolean): void {
    this.changes.push({ path: [...this.#path], isReshaped, isBesideGain });
  }
}

/** Like `isSame`, but allows the rounding errors of a conversion and its inverse. */
export function isClose(one: unknown, other: unknown): boolean {
  if (typeof one !== "number" || typeof other !== "number") return isSame(one, other);
  return Math.abs(one - other) <= 1e-12 + 1e-14 * Math.abs(one);
}

/** Finds the first instance that is received as an instance of its base class. */
export function lostSubclassIn(sent: unknown, received: unknown): object | undefined {
  if (sent === received || !isMembers(sent) || !isMembers(received)) return undefined;
  if (isOfSubclass(sent, Reflect.getPrototypeOf(received))) return sent;
  if (isCollection(sent) && isCollection(received)) return lostSubclassIn([...sent], [...received]);
  if (ArrayBuffer.isView(sent)) return undefined;
  for (const key of Array.isArray(received) ? received.keys() : Object.keys(received)) {
    const found = lostSubclassIn(sent[key], received[key]);
    if (found !== undefined) return found;
  }
  return undefined;
}

function isCollection(value: object): value is Iterable<unknown> {
  return value instanceof Map || value instanceof Set;
}

export function partAt(value: unknown, path: readonly PropertyKey[]): unknown {
  return path.reduce((part, key) => (isMembers(part) ? Reflect.get(part, key) : undefined), value);
}

/** Returns a copy of `value` that has `part` at `path`. */
export function withPart(value: unknown, [key, ...rest]: Path, part: unknown): unknown {
  if (key === undefined) return part;
  const copy = Array.isArray(value) ? value.slice() : { ...(value as object) };
  return Object.assign(copy, { [key]: withPart(partAt(value, [key]), rest, part) });
}

/**
 * Returns `value` without the members at `paths`. Copies only the objects that it changes.
 * @param copying Called with each of those objects, except arrays.
 */
export function without(
  value: unknown,
  paths: readonly Path[],
  copying?: (original: object, path: Path) => void,
): unknown {
  const copyOf = (part: Members, own: readonly Path[], path: Path): unknown => {
    const byKey = new Map<string | number | undefined, Path[]>();
    for (const each of own) {
      const key = each[path.length];
      if (byKey.get(key)?.push(each) === undefined) byKey.set(key, [each]);
    }
    const memberAt = (key: string | number): unknown => {
      const inner = byKey.get(key);
      if (inner === undefined) return part[key];
      if (inner[0]?.length === path.length + 1) return undefined;
      return copyOf(part[key] as Members, inner, [...path, key]);
    };
    if (Array.isArray(part)) return Array.from(part, (_, index) => memberAt(index));
    copying?.(part, path);
    // Deleting from a copy would make it a hash table, which is much slower to validate and write.
    const entries = Object.keys(part).map((key) => [key, memberAt(key)]);
    return Object.fromEntries(entries.filter(([, member]) => member !== undefined));
  };
  return paths.length === 0 ? value : copyOf(value as Members, paths, []);
}

/** Removes what `trim`, `toLowerCase` and `normalize` change. */
function folded(text: string): string {
  return text.normalize("NFKC").replaceAll(/\s/g, "").toLowerCase().toUpperCase();
}
