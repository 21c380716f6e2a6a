/** The part of `capnpCodec` that is the same in Node and in browsers. */
import { checkOptions } from "../../util/checks/options.ts";
import type { Codec } from "../codec.ts";
import { depthMaxOf } from "../data/depth.ts";
import { inferLayout } from "./infer-layout.ts";
import { depthMaxDefault, layoutCodec, layoutIn } from "./layout-codec.ts";
import type { GeneratedClass, GeneratedStruct } from "./value-types.ts";

/** Options of `capnpCodec`. */
export interface CapnpOptions {
  /**
   * How deep structs and lists may be nested, on encode and decode. Default: 64, as in the
   * reference implementation; at most 500.
   */
  readonly depthMax?: number | undefined;
}

const depthMaxLimit = 500;

/** Call `setCapnpLoader` first. */
export function makeCapnpCodec(
  type: GeneratedClass<GeneratedStruct> | string,
  options: CapnpOptions,
): Codec<unknown> {
  checkOptions("capnpCodec", options, { depthMax: "a number" });
  const depthMax = depthMaxOf({ depthMax: options.depthMax ?? depthMaxDefault }, depthMaxLimit);
  const layout = typeof type === "string" ? layoutIn(type) : inferLayout(type);
  return layoutCodec(layout, depthMax);
}
