/** The part of `capnpCodec` that is the same in Node and in browsers. */

import { checkOptions } from "../../util/checks/options.ts";
import { type BudgetOptions, valuesMaxOf } from "../../util/value-budget.ts";
import type { Codec } from "../codec.ts";
import { depthMaxOf } from "../data/depth.ts";
import { checkNoEnums, nameEnums } from "./enums.ts";
import { inferLayout } from "./infer-layout.ts";
import { depthMaxDefault, layoutCodec, layoutIn } from "./layout-codec.ts";
import { depthMaxLimit } from "./value-reader.ts";
import type { GeneratedClass, GeneratedStruct } from "./value-types.ts";

/** Options of `capnpCodec`. */
export interface CapnpOptions extends BudgetOptions {
  /**
   * How deep structs and lists may be nested, on encode and decode. Default: 64, as in the
   * reference implementation; at most 500.
   */
  readonly depthMax?: number | undefined;
  /**
   * The generated constants of each enum field, by its path: `{ mode: Mode, "steps.unit": Unit }`.
   * A path leads through groups, structs and lists.
   * A generated class shows an enum only as `UInt16`, so a class with such a field needs this option.
   * Pass `{}` if all of them are numbers.
   */
  readonly enums?: Readonly<Record<string, Readonly<Record<string, number>>>> | undefined;
}

/** Call `setCapnpLoader` first. */
export function makeCapnpCodec(
  type: GeneratedClass<GeneratedStruct> | string,
  options: CapnpOptions,
): Codec<unknown> {
  checkOptions("capnpCodec", options, {
    depthMax: "a number",
    valuesMax: "a number",
    enums: "an object",
  });
  const depthMax = depthMaxOf({ depthMax: options.depthMax ?? depthMaxDefault }, depthMaxLimit);
  const layout = typeof type === "string" ? layoutIn(type) : inferLayout(type);
  if (options.enums !== undefined) nameEnums(layout, options.enums);
  else if (typeof type !== "string") checkNoEnums(layout);
  return layoutCodec(layout, depthMax, valuesMaxOf(options));
}
