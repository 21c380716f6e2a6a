/**
 * "plexo/pickle": a codec for Python's pickle format, to exchange class instances with pyplexo. The
 * topic ends in `pickle`.
 *
 * Python's `pickle.loads` can execute arbitrary code. This codec executes nothing. It reads data
 * and instances of the classes in its shape, and rejects a pickle that names any other class or
 * function. It writes protocol 4.
 *
 * docs/protocols/codecs.md lists the matching types.
 */

import { checkOptions, type OptionTable } from "../util/checks/options.ts";
import { markStateless } from "../util/stateless-codecs.ts";
import { type BudgetOptions, ValueBudget, valuesMaxOf } from "../util/value-budget.ts";
import type { Codec } from "./codec.ts";
import { type DepthOptions, depthMaxOf } from "./data/depth.ts";
import { namesIn } from "./pickle/class-names.ts";
import { Budget } from "./pickle/expansion-budget.ts";
import { readPickle } from "./pickle/machine.ts";
import { Output } from "./pickle/output-buffer.ts";
import { Reader } from "./pickle/reader.ts";
import { Writer } from "./pickle/writer.ts";
import { checkShape } from "./shape/check-shape.ts";
import { schemaOfShape } from "./shape/schema.ts";
import { ShapePath } from "./shape/shape-path.ts";
import type { ClassShape } from "./shape/structure.ts";
import type { Shape, TypeOf } from "./shape.ts";

export * from "./shape.ts";

/** Options of `pickleCodec`. */
export interface PickleOptions extends DepthOptions, BudgetOptions {}

const optionTable: OptionTable<PickleOptions> = { depthMax: "a number", valuesMax: "a number" };

const protocolHead = [0x80, 4] as const;
const stop = 0x2e;

/**
 * Shared by all codecs, so that each does not hold its own slab. Results stay valid, because no
 * byte is reused. Undefined while a codec is encoding.
 */
let idle: Output | undefined;

/** The standard-library classes that `reader.ts` converts to values. */
const ownNames = new Set([
  "uuid:UUID",
  "datetime:datetime",
  "datetime:date",
  "datetime:timezone",
  "datetime:timedelta",
]);

/**
 * Creates a codec without a shape, for any Python data. It trusts your type argument and validates
 * nothing.
 */
export function pickleCodec<T = unknown>(): Codec<T>;
/**
 * Creates a codec that validates values against `shape` on both sides. Usually the shape is a class
 * described by `dataClass`.
 * @throws {UsageError} if a class in it has no Python name.
 */
export function pickleCodec<const S extends Shape>(
  shape: S,
  options?: PickleOptions,
): Codec<TypeOf<S>>;
export function pickleCodec(shape: Shape = "any", options: PickleOptions = {}): Codec<unknown> {
  checkShape(shape, "the shape given to pickleCodec");
  checkOptions("pickleCodec", options, optionTable);
  const depthMax = depthMaxOf(options);
  const valuesMax = valuesMaxOf(options);
  const names = namesIn(shape);
  const knows = (name: string): boolean => names.has(name) || ownNames.has(name);
  const classes = new Map(
    [...names.values()]
      .filter((structure): structure is ClassShape => structure.kind === "class")
      .map((structure) => [structure.type.prototype, structure]),
  );
  return markStateless({
    name: "pickle",
    encode(value) {
      const output = idle ?? new Output();
      // A getter of the value may call `encode` itself, of this codec or of another.
      idle = undefined;
      output.begin();
      output.uint8(...protocolHead);
      new Writer(output, classes, new ShapePath("value", depthMax)).write(shape, value);
      output.uint8(stop);
      idle = output;
      return output.take();
    },
    decode(bytes) {
      const budget = new Budget(bytes.length);
      const parsed = readPickle(bytes, knows, budget, new ValueBudget(valuesMax));
      // References can make the value larger than the pickle, so it is counted again.
      return new Reader(names, depthMax, budget, new ValueBudget(valuesMax)).read(shape, parsed);
    },
    get schema() {
      return schemaOfShape(shape, "Python");
    },
  });
}
