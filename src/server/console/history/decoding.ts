/** Holds the decoder of one codec and schema, which may still be loading. */
import type { SchemaText } from "plexo/network";
import { type Decoder } from "plexo/schemas";
import { payloadFormatOf } from "../../../inspect/schemas/payload-format.ts";
import { loadSharedDecoder, sharedDecoderOf } from "../../catalog/shared-decoding.ts";
import { limits } from "./limits.ts";

export class Decoding {
  /** Undefined while it loads, and if loading has failed. */
  decoder: Decoder | undefined;
  /** Why there is no decoder. */
  failure: string | undefined;
  /** Resolves when `decoder` or `failure` is set. */
  readonly settled: Promise<void>;

  /** @param codec The last part of a topic. */
  constructor(codec: string, schema: SchemaText | undefined) {
    this.settled = this.#load(codec, schema).catch((error: unknown) => {
      this.failure = reasonOf(error);
    });
  }

  get isLoading(): boolean {
    return this.decoder === undefined && this.failure === undefined;
  }

  async #load(codec: string, schema: SchemaText | undefined): Promise<void> {
    const { codecName, isDecodable } = payloadFormatOf(codec);
    if (!isDecodable) {
      throw new Error(`the console cannot decode the codec ${codecName || "of this topic"}`);
    }
    // Text needs no waiting, so that the first message of a type is plotted at once.
    this.decoder =
      sharedDecoderOf(codec) ??
      (await loadSharedDecoder(`payload.${codec}`, schema, { bytesMax: limits.decodedBytesMax }));
  }
}

/** Whether a decoder has refused a payload that exceeds `limits.decodedBytesMax` when unpacked. */
export function isTooLargeUnpacked(error: unknown): boolean {
  const cause = error instanceof Error ? error.cause : undefined;
  return cause instanceof Error && "code" in cause && cause.code === "ERR_BUFFER_TOO_LARGE";
}

export function reasonOf(error: unknown): string {
  return (error instanceof Error ? error.message : String(error)).slice(0, 300);
}
