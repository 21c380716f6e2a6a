/** The decoded payloads that `/state`, `/metrics` and all event streams share. */
import type { SchemaText } from "../../codec/schema.ts";
import type { Decoded, ServedType } from "../catalog/served-type.ts";

/** The writer's schema, or `subscribers` for a writer that leaves the type to them. */
export type DecodingRule = SchemaText | "subscribers" | undefined;

interface Decoding {
  /** The schema or the subscribers' formats. The result holds until that changes. */
  readonly basis: object | undefined;
  /** A promise only until it is known. */
  result: Decoded | Promise<Decoded | undefined>;
}

/** Once results of this estimated size have been added, the table starts empty again. */
const heldBytesMax = 16 * 2 ** 20;
const leafBytes = 100;
const resultBytes = 300;

export class Decodings {
  #byPayload = new WeakMap<Uint8Array, Decoding>();
  #byteCount = 0;

  /**
   * @param isKept True for the payload of a replica, which never changes, so its result stays.
   * @returns Undefined if the payload is unreadable.
   */
  async decode(
    type: ServedType,
    payload: Uint8Array,
    rule: DecodingRule,
    isKept: boolean,
  ): Promise<Decoded | undefined> {
    const basis = basisOf(type, rule);
    const known = this.#byPayload.get(payload);
    if (known !== undefined && known.basis === basis) return await known.result;
    const result =
      rule === "subscribers" ? type.decodeAsSubscribers(payload) : type.decode(payload, rule);
    const decoding: Decoding = { basis, result };
    this.#byPayload.set(payload, decoding);
    const decoded = await result;
    // A failure need not last: the test of a pattern can time out.
    if (isKept && decoded !== undefined) {
      decoding.result = decoded;
      this.#charge(decoded);
    } else this.#byPayload.delete(payload);
    return decoded;
  }

  /** Like `decode` for the payload of a replica, but also undefined if that would have to wait. */
  decodeNow(type: ServedType, payload: Uint8Array, rule: DecodingRule): Decoded | undefined {
    const basis = basisOf(type, rule);
    const known = this.#byPayload.get(payload);
    if (known !== undefined && known.basis === basis)
      return known.result instanceof Promise ? undefined : known.result;
    const result = rule === "subscribers" ? undefined : type.decodeNow(payload, rule);
    if (result === undefined) return undefined;
    this.#byPayload.set(payload, { basis, result });
    this.#charge(result);
    return result;
  }

  #charge({ json, leaves }: Decoded): void {
    // The text, and its parsed form.
    this.#byteCount += resultBytes + 4 * json.length + leafBytes * leaves.length;
    if (this.#byteCount <= heldBytesMax) return;
    this.#byPayload = new WeakMap();
    this.#byteCount = 0;
  }
}

function basisOf(type: ServedType, rule: DecodingRule): Decoding["basis"] {
  return rule === "subscribers" ? type.readers() : rule;
}
