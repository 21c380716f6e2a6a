/** Writes a value as JSON, and refuses values that `JSON.stringify` would silently change. */
import { reasonOf } from "../../util/text/failure-reason.ts";
import { type DataFormat, PlainDataCheck } from "../data/plain-data-check.ts";
import { validationError } from "../data/validation-error.ts";
import { utf8Writer } from "../utf8.ts";

const json: DataFormat = {
  name: "JSON",
  faultInNumber: (number) => (Number.isFinite(number) ? undefined : `JSON has no ${number}`),
  faultInBigint: () => "JSON has no bigint; send a string",
};

/**
 * One per codec.
 *
 * The value is checked before it is written, which adds an eighth to the cost of `JSON.stringify`
 * (65 to 150 bytes, Node 20). Checking only if the output contains `null` would cost as much, and
 * miss functions, maps and dates. A replacer function doubles the cost.
 */
export class JsonWriter {
  readonly #search: PlainDataCheck;

  constructor(depthMax: number) {
    this.#search = new PlainDataCheck(json, depthMax);
  }

  /**
   * The compact JSON of `value`.
   *
   * @param checkKept Called with the rest of the value if undefined properties were omitted. May
   *   throw.
   * @throws {CodecError} with the path, if the value would not survive a round trip.
   */
  write(value: unknown, checkKept?: (kept: unknown) => void): Uint8Array {
    const leavesOut = this.#search.hasUndefined(value);
    const text = stringify(value);
    if (leavesOut && checkKept !== undefined) checkKept(JSON.parse(text));
    return utf8Writer.write(text);
  }
}

function stringify(value: unknown): string {
  try {
    return JSON.stringify(value);
  } catch (cause) {
    // A getter that throws only the second time, or text longer than a string can be.
    throw validationError({ subject: "value", pointer: "", reason: reasonOf(cause), cause });
  }
}
