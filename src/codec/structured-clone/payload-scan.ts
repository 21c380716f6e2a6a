/**
 * Checks the bytes of V8's serialization before V8 reads them. V8 trusts them too much: 7 bytes make it
 * reserve 4 GB of address space for a resizable ArrayBuffer (Node 20: 140 kB reserve 80 TB, and take
 * 0.6 s), and nested arrays get room for all elements that they claim. Reading accepted bytes costs
 * time and memory in proportion to their length.
 *
 * Source: the tags that Node 20 to 26 write, all in version 15 of the format. Everything else is
 * refused. V8 itself checks the order of the tags.
 */

import { CodecError } from "../../util/errors.ts";
import { bytesCost, objectCost, tooManyValues, ValueBudget } from "../../util/value-budget.ts";
import type { CauseFirst } from "./error-order.ts";

const formatVersion = 15;
/** The oldest version that Node 20 reads with these tags. */
const formatVersionMin = 13;

/**
 * How many more elements than bytes there may be, because of holes in arrays. V8 may write such an array
 * in fewer bytes than its sender did, and what was read must also pass when it is sent again.
 */
const holeCountMax = 10_000;

/** The container tags, each with its end tag and the count of numbers after the end tag. */
const ends: Readonly<Record<string, { readonly tag: string; readonly numbers: number }>> = {
  o: { tag: "{", numbers: 1 },
  A: { tag: "$", numbers: 2 },
  a: { tag: "@", numbers: 2 },
  ";": { tag: ":", numbers: 1 },
  "'": { tag: ",", numbers: 1 },
  r: { tag: ".", numbers: 0 },
};

/** By character code. Maps, sets, errors and regular expressions are as large as byte arrays. */
const costs = Uint8Array.from({ length: 256 }, (_, code) => {
  const tag = String.fromCharCode(code);
  if ("B\\;'rR".includes(tag)) return bytesCost;
  return "oAaDxynzs".includes(tag) ? objectCost : 1;
});

/** Beyond these limits, V8 stores the numeric keys of an object in a hash table. */
const reservedGapMax = 1_024;
const reservedIndexMax = 5_000;

/** V8 reads such a name as a number, and writes it as one. */
const arrayIndex = /^\d{1,10}$/;

/** The parts of an error: its class, or the tag before its message, stack or cause. */
const errorClasses = "EFRSTU";
const errorParts = "msc";

/** A container whose end tag has not been read yet. */
interface Open {
  readonly tag: string;
  /** The announced length of an array. */
  readonly length: number;
  /**
   * How many values follow before the next name in an array: first its elements, unless it has holes,
   * and then names and values alternate. Infinite for everything else, whose names need no check.
   */
  untilName: number;
  /** The offset of an error's cause, once it has been read. */
  causeAt?: number;
  /** For an object: whether a key was read last. */
  isAtValue: boolean;
  /** For an object: the last numeric key for which V8 has reserved room. */
  index?: number;
}

/** The result of scanning a valid payload. */
export interface Scan {
  /** Whether something in it is referred to from a second place. */
  readonly hasReferences: boolean;
  /** Whether there are typed arrays, Buffers or DataViews in it. */
  readonly hasViews: boolean;
  /** Errors whose stack comes after their cause. */
  readonly causesFirst: readonly CauseFirst[];
}

/** @throws {CodecError} if the bytes are not safe to pass to V8. */
export function scanClone(bytes: Uint8Array, depthMax: number, valuesMax: number): Scan {
  return new Scanner(bytes, depthMax, new ValueBudget(valuesMax)).scan();
}

class Scanner {
  readonly #bytes: Uint8Array;
  readonly #depthMax: number;
  readonly #budget: ValueBudget;
  readonly #open: Open[] = [];
  #at = 0;
  #elementCount = 0;
  #hasReferences = false;
  #hasViews = false;
  readonly #causesFirst: CauseFirst[] = [];

  constructor(bytes: Uint8Array, depthMax: number, budget: ValueBudget) {
    this.#budget = budget;
    this.#bytes = bytes;
    this.#depthMax = depthMax;
  }

  scan(): Scan {
    this.#checkVersion();
    do this.#step();
    while (this.#open.length > 0);
    if (this.#at < this.#bytes.length) throw this.#refusal("more data follows its end");
    return {
      hasReferences: this.#hasReferences,
      hasViews: this.#hasViews,
      causesFirst: this.#causesFirst,
    };
  }

  #checkVersion(): void {
    if (this.#bytes[0] !== 0xff) throw this.#refusal("not what v8.serialize writes");
    this.#at = 1;
    const version = this.#number();
    if (version >= formatVersionMin && version <= formatVersion) return;
    throw this.#refusal(
      `version ${version} of the format, ${formatVersionMin} to ${formatVersion} are read; ` +
        "its sender has another Node",
    );
  }

  #step(): void {
    const tag = this.#tag();
    const within = this.#open.at(-1);
    const end = within === undefined ? undefined : ends[within.tag];
    if (within === undefined || end === undefined) {
      this.#value(tag);
    } else if (tag === end.tag) {
      this.#open.pop();
      for (let count = 0; count < end.numbers; count += 1) this.#number();
    } else if (within.untilName === 0) {
      within.untilName = 1;
      // V8 may write any array with its indexes, which are not allocated.
      if (tag !== "I") this.#budget.spend(1);
      this.#nameInArray(tag, within.length);
    } else if (within.tag === "o") {
      within.isAtValue = !within.isAtValue;
      if (within.isAtValue && tag === "I") this.#indexInObject(within);
      else this.#value(tag);
    } else if (within.tag !== "r") {
      within.untilName -= 1;
      this.#value(tag);
    } else if (errorParts.includes(tag)) {
      this.#errorPart(tag, within);
    } else if (!errorClasses.includes(tag)) {
      throw this.#refusal("an error with an unknown part");
    }
  }

  /** V8 reserves room for all indexes up to a small numeric key, so `{ 1000: 1 }` takes 12 kB. */
  #indexInObject(object: Open): void {
    const index = this.#number() / 2;
    const last = object.index ?? 0;
    const gap = index - last;
    // The room grows by half, and 16 more.
    const isNear = index < 1.5 * last + 17 + reservedGapMax;
    const reserves = gap > 0 && isNear && index < reservedIndexMax;
    if (reserves) object.index = index;
    this.#budget.spend(1 + (reserves ? Math.floor(gap / 4) : 0));
  }

  #errorPart(tag: string, error: Open): void {
    const at = this.#at - 1;
    if (tag === "c") error.causeAt = at;
    this.#value(this.#tag());
    if (tag === "s" && error.causeAt !== undefined && this.#open.at(-1) === error) {
      this.#causesFirst.push({ causeAt: error.causeAt, stackAt: at, end: this.#at });
      delete error.causeAt;
    }
  }

  #value(tag: string): void {
    this.#budget.spend(costs[tag.charCodeAt(0)] ?? 1);
    switch (tag) {
      // undefined, null, true, false, a hole, and the objects of true and false
      case "_":
      case "0":
      case "T":
      case "F":
      case "-":
      case "x":
      case "y":
        return;
      case "I":
      case "U":
        this.#number();
        return;
      // Numbers, dates, number objects.
      case "N":
      case "D":
      case "n":
        this.#skip(8);
        return;
      // Bigints: the lowest bit is the sign, then the count of bytes.
      case "Z":
      case "z":
        this.#skip(this.#number() >>> 1);
        return;
      case '"':
      case "S":
      case "c":
      case "B":
        this.#skip(this.#number());
        return;
      // String objects contain a string; regular expressions contain a string and flags.
      case "s":
        this.#value(this.#tag());
        return;
      case "R":
        this.#value(this.#tag());
        this.#number();
        return;
      case "^":
        this.#number();
        this.#hasReferences = true;
        return;
      // Node writes a buffer view as its type, length and bytes.
      case "\\":
        this.#number();
        this.#skip(this.#number());
        this.#hasViews = true;
        return;
      case "A":
      case "a": {
        const length = this.#number();
        this.#announceElements(length);
        // A sparse array has a key before each element.
        this.#enter({ tag, length, untilName: tag === "A" ? length : 0, isAtValue: false });
        return;
      }
      case "o":
      case ";":
      case "'":
      case "r":
        this.#enter({ tag, length: 0, untilName: Infinity, isAtValue: false });
        return;
      case "~":
        throw this.#refusal("a resizable ArrayBuffer; send a view of it, or a copy");
      default:
        throw this.#refusal("something that is not data");
    }
  }

  /**
   * Checks an index in an array. An index beyond its end would make it longer: 20 bytes could make an
   * array of 2^32 elements, and any loop over it would never end.
   */
  #nameInArray(tag: string, length: number): void {
    if (tag === "I") {
      // Twice the index; odd numbers are negative.
      const doubled = this.#number();
      if (doubled % 2 === 0 && doubled / 2 < length) return;
    } else if (tag === '"' || tag === "c") {
      const byteCount = this.#number();
      const start = this.#at;
      this.#skip(byteCount);
      const decoder = new TextDecoder(tag === "c" ? "utf-16le" : "latin1");
      if (!arrayIndex.test(decoder.decode(this.#bytes.subarray(start, this.#at)))) return;
    }
    throw this.#refusal("an array with an element beyond its end");
  }

  #enter(open: Open): void {
    if (this.#open.length >= this.#depthMax) {
      throw this.#refusal(`nested more than ${this.#depthMax} levels (depthMax)`);
    }
    this.#open.push(open);
  }

  /**
   * Counts the elements that arrays claim. V8 allocates memory for them when an array begins, and
   * arrays may be nested. Each element takes at least one byte, so all arrays together cannot have more
   * elements than bytes, except for holes, whose number is limited.
   */
  #announceElements(count: number): void {
    this.#elementCount += count;
    const { valuesMax } = this.#budget;
    if (this.#elementCount > this.#bytes.length + holeCountMax) {
      throw this.#refusal(`an array of ${count} elements, or more holes than data`);
    }
    if (this.#elementCount > valuesMax) throw tooManyValues(valuesMax);
  }

  #tag(): string {
    // Text with two bytes per unit begins at an even position, so there may be a zero before it.
    while (this.#bytes[this.#at] === 0) this.#at += 1;
    const tag = this.#bytes[this.#at];
    if (tag === undefined) throw this.#refusal("cut short");
    this.#at += 1;
    return String.fromCharCode(tag);
  }

  /** Reads a varint: seven bits per byte, least significant first. */
  #number(): number {
    let number = 0;
    for (let scale = 1; scale <= 2 ** 28; scale *= 128) {
      const byte = this.#bytes[this.#at++];
      if (byte === undefined) throw this.#refusal("cut short");
      number += (byte & 0x7f) * scale;
      if (byte < 0x80) return number;
    }
    throw this.#refusal("a number that is too long");
  }

  #skip(count: number): void {
    this.#at += count;
    if (this.#at > this.#bytes.length) throw this.#refusal("cut short");
  }

  #refusal(reason: string): CodecError {
    return new CodecError(`structured clone refused at byte ${this.#at}: ${reason}`, {
      details: { at: this.#at, reason },
    });
  }
}
