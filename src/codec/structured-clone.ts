/**
 * "plexo/structured-clone": a codec for JavaScript values in V8's own format, which also restores
 * instances of your classes. The topic ends in `structured-clone`. Only Node programs can read it.
 *
 * It carries what `structuredClone` does: Map, Set, Date, RegExp, bigint, errors, typed arrays,
 * ArrayBuffer, cycles and shared references. It refuses functions, symbols, SharedArrayBuffer,
 * resizable ArrayBuffers, and arrays with more than 10,000 holes. A typed array is sent with its
 * own part of the buffer only. docs/protocols/codecs.md has the details.
 */

import { deserialize, serialize } from "node:v8";
import { checkOptions, type OptionTable } from "../util/checks/options.ts";
import { CodecError, UsageError } from "../util/errors.ts";
import { markStateless } from "../util/stateless-codecs.ts";
import { reasonOf } from "../util/text/failure-reason.ts";
import { type BudgetOptions, valuesMaxOf } from "../util/value-budget.ts";
import type { Codec } from "./codec.ts";
import { type DepthOptions, depthMaxOf } from "./data/depth.ts";
import { checkShape } from "./shape/check-shape.ts";
import { schemaOfShape } from "./shape/schema.ts";
import { ShapePath } from "./shape/shape-path.ts";
import type { Shape, TypeOf } from "./shape.ts";
import { putStacksFirst } from "./structured-clone/error-order.ts";
import { InstanceConverter } from "./structured-clone/instance-converter.ts";
import { type Scan, scanClone } from "./structured-clone/payload-scan.ts";

export * from "./shape.ts";

/** Options of `structuredCloneCodec`. */
export interface StructuredCloneOptions extends DepthOptions, BudgetOptions {}

const optionTable: OptionTable<StructuredCloneOptions> = {
  depthMax: "a number",
  valuesMax: "a number",
};

/**
 * Creates a codec without a shape. It trusts your type argument and validates nothing. Class
 * instances arrive as plain objects, as from `structuredClone`, unless the neuron is made from
 * their class.
 * @throws {UsageError} in Bun, which has another format.
 */
export function structuredCloneCodec<T = unknown>(): Codec<T>;
/**
 * Creates a codec that validates values against `shape` on both sides. Usually the shape is a class
 * described by `dataClass`, whose instances then arrive as instances.
 */
export function structuredCloneCodec<const S extends Shape>(
  shape: S,
  options?: StructuredCloneOptions,
): Codec<TypeOf<S>>;
export function structuredCloneCodec(
  shape: Shape = "any",
  options: StructuredCloneOptions = {},
): Codec<unknown> {
  if ("Bun" in globalThis) {
    throw new UsageError(
      "structuredCloneCodec does not work in Bun, whose node:v8 writes a different format: " +
        "use plexo/cbor or plexo/msgpack there",
    );
  }
  checkShape(shape, "the shape given to structuredCloneCodec");
  checkOptions("structuredCloneCodec", options, optionTable);
  const depthMax = depthMaxOf(options);
  const valuesMax = valuesMaxOf(options);
  return markStateless({
    name: "structured-clone",
    encode(value) {
      const trail = new ShapePath("value", depthMax);
      const converter = new InstanceConverter({
        trail,
        direction: "to plain",
        hasReferences: true,
      });
      const bytes = write(() => converter.convert(shape, value));
      // The scan also rejects what every receiver would reject.
      putStacksFirst(bytes, scanClone(bytes, depthMax, Infinity).causesFirst);
      return bytes;
    },
    decode(bytes) {
      const scan = scanClone(bytes, depthMax, valuesMax);
      const trail = new ShapePath("payload", depthMax);
      const { hasReferences } = scan;
      const converter = new InstanceConverter({ trail, direction: "to instances", hasReferences });
      return converter.convert(shape, read(bytes, scan));
    },
    get schema() {
      return schemaOfShape(shape, "JavaScript");
    },
  });
}

function write(converted: () => unknown): Uint8Array {
  try {
    return serialize(converted());
  } catch (cause) {
    if (cause instanceof CodecError) throw cause;
    // V8 throws errors of several classes, and a getter of the value may throw anything.
    const reason = reasonOf(cause);
    throw new CodecError(`value refused: ${reason}`, { cause, details: { reason } });
  }
}

function read(bytes: Uint8Array, { hasViews, causesFirst }: Scan): unknown {
  // Node makes typed arrays that are views of its input, so it gets a copy.
  const own = hasViews || causesFirst.length > 0 ? new Uint8Array(bytes) : bytes;
  putStacksFirst(own, causesFirst);
  try {
    return deserialize(own);
  } catch (cause) {
    // V8 and Node throw Error, TypeError, RangeError or SyntaxError for invalid bytes.
    const reason = reasonOf(cause);
    throw new CodecError(`structured clone refused: ${reason}`, { cause, details: { reason } });
  }
}
