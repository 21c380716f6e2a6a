/**
 * Finds the instances in a sent value that receivers get without their class. It decodes the payload
 * and compares, but only with plexo's codecs, and only for a class that is new in its field.
 */
import { instances, isObjectPrototype } from "../util/plain-instances.ts";
import { isStateless } from "../util/stateless-codecs.ts";
import {
  type Coding,
  chainOf,
  decodeValue,
  isCollection,
  isObject,
  type Reporter,
  reportLostClass,
} from "./class-values.ts";

interface Class {
  readonly name: string;
  readonly prototype: object;
}

/** What earlier messages have shown about a class. */
interface Findings {
  /** True if the class is built in or only data, or its loss has been reported. */
  isSettled: boolean;
  /** The fields in which the class was compared, and whether an object arrived there. */
  readonly fields: Map<string, boolean>;
}

/** A record can have any number of keys. A class that has arrived in this many causes no more decoding. */
const fieldsMax = 64;
/** Remembering objects is slow, so the search starts that only at a depth that suggests a cycle. */
const cycleDepth = 16;

const findingsByDecoder = new WeakMap<object, WeakMap<Class, Findings>>();

/** Call it directly after `value` has been encoded to `bytes`. It reports each class once. */
export function checkClasses<T>(
  neuron: Coding<T>,
  value: T,
  bytes: Uint8Array,
  reporter?: Reporter,
): void {
  const isPlain = instances.plainValue === value;
  instances.plainValue = undefined;
  if (isPlain || !isObject(value) || isFlat(value, neuron.type) || !isStateless(neuron.codec))
    return;
  if (ArrayBuffer.isView(value) || !searchValue(neuron, value, bytes, false).needsComparison)
    return;
  for (const loss of searchValue(neuron, value, bytes, true).losses)
    reportLostClass(neuron.name, loss, reporter);
}

/** True for the usual message: only scalar fields, in a plain object or in the neuron's own class. */
function isFlat(value: object, type: object | undefined): boolean {
  try {
    if (value.constructor !== Object && value.constructor !== type) return false;
    // "as": any key can be read from an object.
    for (const key in value) if (isObject((value as Record<string, unknown>)[key])) return false;
    return true;
  } catch {
    // A getter has thrown.
    return false;
  }
}

function searchValue<T>(
  neuron: Coding<T>,
  value: object,
  bytes: Uint8Array,
  compares: boolean,
): ClassLossSearch {
  const search = new ClassLossSearch(neuron, bytes.length, compares);
  let received: unknown;
  try {
    // A copy, because a codec may decode in place.
    if (compares) received = decodeValue(neuron, new Uint8Array(bytes));
  } catch {
    // Receivers report an undecodable message.
  }
  try {
    // `restore` gives the root the neuron's own class, or reports why it cannot. A neuron without a
    // class promises none there.
    if (neuron.type === undefined || classOf(value) === neuron.type)
      search.visitParts(value, received, "", 0);
    else search.visit(value, received, "", 0);
  } catch {
    // A getter that the codec does not read must not make the message fail.
  }
  return search;
}

/** One pass through one value. */
class ClassLossSearch {
  /** True if the value has an instance that only a pass with the received value can judge. */
  needsComparison = false;
  /** The newly lost classes, such as `Tank in "tanks"`. */
  readonly losses: string[] = [];
  readonly #decoder: object;
  readonly #neuronClass: object | undefined;
  readonly #compares: boolean;
  #partsLeft: number;
  #seen: Set<object> | undefined;

  /** @param byteCount Of the payload. It limits the search, because a value may refer to much that is not sent. */
  constructor(neuron: Coding<unknown>, byteCount: number, compares: boolean) {
    this.#decoder = neuron.classValues ?? neuron.codec;
    this.#neuronClass = neuron.type;
    this.#compares = compares;
    this.#partsLeft = 1000 + 8 * byteCount;
  }

  /** @param field The nearest property that holds `sent`; empty at the root. */
  visit(sent: object, received: unknown, field: string, depth: number): void {
    if (ArrayBuffer.isView(sent)) return;
    const type = classOf(sent);
    const isInstance = type !== Object && type !== Array && typeof type === "function";
    if (isInstance && !this.#judge(type, received, field)) return;
    this.visitParts(sent, received, field, depth);
  }

  visitParts(sent: object, received: unknown, field: string, depth: number): void {
    if (depth === cycleDepth) this.#seen ??= new Set();
    if (this.#seen?.has(sent)) return;
    this.#seen?.add(sent);
    if (Array.isArray(sent) && !this.#compares) {
      this.#visitArray(sent, field, depth);
      return;
    }
    if (Array.isArray(sent) || isCollection(sent)) {
      const others = Array.isArray(received) || isCollection(received) ? received : undefined;
      if (sent instanceof Map) this.#visitElements(sent.keys(), others?.keys(), field, depth);
      this.#visitElements(sent.values(), others?.values(), field, depth);
      return;
    }
    // "as": any key can be read from a value.
    const others = received as Record<string, unknown> | undefined;
    for (const key in sent) {
      if (--this.#partsLeft < 0) return;
      const part = (sent as Record<string, unknown>)[key];
      if (isObject(part)) this.visit(part, others?.[key], key, depth + 1);
    }
  }

  /** This runs for each message. An iterator would add half of the time that encoding numbers takes. */
  #visitArray(sent: readonly unknown[], field: string, depth: number): void {
    for (let index = 0; index < sent.length && --this.#partsLeft >= 0; index++) {
      const element = sent[index];
      if (isObject(element)) this.visit(element, undefined, field, depth + 1);
    }
  }

  #visitElements(
    sent: Iterable<unknown>,
    received: Iterator<unknown> | undefined,
    field: string,
    depth: number,
  ): void {
    for (const element of sent) {
      if (--this.#partsLeft < 0) return;
      const other: unknown = received?.next().value;
      if (isObject(element)) this.visit(element, other, field, depth + 1);
    }
  }

  /** @returns False if the parts of the instance need no search. */
  #judge(type: Class, received: unknown, field: string): boolean {
    const findings = this.#findingsOf(type);
    const { fields, isSettled } = findings;
    if (isSettled) return true;
    const hasRoom = fields.size < fieldsMax;
    if (!this.#compares) {
      const arrives = fields.get(field);
      if (arrives === undefined && hasRoom) this.needsComparison = true;
      return arrives !== false;
    }
    if (hasRoom && !fields.get(field)) fields.set(field, isObject(received));
    if (!isObject(received)) return false;
    // An unrelated class is no loss, but a conversion by the codec.
    const base = classOf(received)?.prototype;
    if (!base || isObjectPrototype(base) || {}.isPrototypeOf.call(base, type.prototype)) {
      findings.isSettled = true;
      this.losses.push((type.name || "a class") + (field && ` in "${field}"`));
    }
    return true;
  }

  #findingsOf(type: Class): Findings {
    let classes = findingsByDecoder.get(this.#decoder);
    if (classes === undefined) findingsByDecoder.set(this.#decoder, (classes = new WeakMap()));
    let findings = classes.get(type);
    if (findings === undefined) {
      const isOnlyData = chainOf(type.prototype).every(
        (link) => Reflect.ownKeys(link).length === 1 && link.constructor !== this.#neuronClass,
      );
      const isSettled =
        isOnlyData || Function.prototype.toString.call(type).includes("[native code]");
      classes.set(type, (findings = { isSettled, fields: new Map() }));
    }
    return findings;
  }
}

function classOf(value: object): Class | undefined {
  // The first test is faster, but a field may have the name `constructor`.
  return value.constructor === Object ? Object : Reflect.getPrototypeOf(value)?.constructor;
}
