/** The option `depthMax`, which limits the nesting of arrays and objects. */
import { checkRange } from "../../util/checks/ranges.ts";

export interface DepthOptions {
  /**
   * How deep arrays and objects may be nested, on encode and decode. Default: 512; at most 2000,
   * because recursive code runs out of stack somewhere beyond that.
   */
  readonly depthMax?: number | undefined;
}

const depthMaxDefault = 512;
const depthMaxLimit = 2_000;

/**
 * @param most The deepest nesting that this format's recursive code can handle.
 * @throws {UsageError} if `depthMax` is not an integer from 1 to `most`.
 */
export function depthMaxOf(options: DepthOptions, most: number = depthMaxLimit): number {
  return checkRange("depthMax", options.depthMax ?? depthMaxDefault, 1, most);
}
