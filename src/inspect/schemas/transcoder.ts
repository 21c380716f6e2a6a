/** The interface that converts payloads to JSON and back, and the checks of its arguments. */

import type { Codec } from "../../codec/codec.ts";
import { wrongArgument } from "../../util/checks/arguments.ts";
import { CodecError } from "../../util/errors.ts";

/**
 * Converts the payloads of one topic to JSON text and back. In that JSON, integers keep all their
 * digits, bytes are base64, dates are ISO 8601, and numbers that are not finite are strings such as
 * `"NaN"`. Protocol Buffers use ProtoJSON.
 */
export interface Transcoder {
  /**
   * Returns the value in a payload, as the codec decodes it. An Avro `long` is always a bigint.
   * @throws {CodecError} if the payload is malformed.
   */
  readonly decode: (payload: Uint8Array) => unknown;
  /**
   * Returns the value in a payload as JSON text.
   * @throws {CodecError} if the payload is malformed, or JSON cannot represent its value.
   */
  readonly toJson: (payload: Uint8Array) => string;
  /**
   * Encodes JSON text, in the form that `toJson` returns, as a payload. MessagePack and CBOR need
   * their schema to restore dates, bytes and bigints.
   * @throws {CodecError} if the text is not JSON, the codec rejects the value, or an integer would be
   *   rounded.
   */
  readonly fromJson: (json: string) => Uint8Array;
  /** @internal For a binary codec: like `toJson`, for a result of `decode`, which stays unchanged. */
  readonly jsonOf?: (value: unknown) => string;
}

/** The codec and the transcoder for an announced schema. */
export interface AnnouncedCodec {
  readonly codec: Codec<unknown>;
  readonly transcoder: Transcoder;
}

/** Adds argument checks, and turns the stack overflow on a deeply nested value into a `CodecError`. */
export function withChecks({ decode, toJson, fromJson }: Transcoder): Transcoder {
  return {
    decode: (payload) => decode(checkedPayload("decode", payload)),
    toJson: (payload) => toJson(checkedPayload("toJson", payload)),
    fromJson(json) {
      if (typeof json !== "string") {
        throw wrongArgument("the argument of fromJson", json, "JSON text");
      }
      try {
        return fromJson(json);
      } catch (cause) {
        if (!(cause instanceof RangeError)) throw cause;
        throw new CodecError("the value is too large, or nested too deeply", { cause });
      }
    },
  };
}

export function checkedPayload(method: string, payload: Uint8Array): Uint8Array {
  // Not `instanceof`: the bytes may come from another realm, such as a frame or a test runner.
  if (Object.prototype.toString.call(payload) === "[object Uint8Array]") return payload;
  throw wrongArgument(`the argument of ${method}`, payload, "a Uint8Array");
}
