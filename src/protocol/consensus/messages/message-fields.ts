/** Reads and writes what the agreement's messages share: type names, addresses and struct sizes. */
import { PeerError } from "../../../util/errors.ts";
import type { ByteRange, CapnpStruct } from "../../capnp/reader.ts";
import { type CapnpStructWriter, CapnpWriter } from "../../capnp/writer.ts";
import { decodeTopic } from "../../decode-topic.ts";
import { Span } from "../../span.ts";
import { encodeUtf8 } from "../../utf8.ts";
import type { AddressSpace } from "../address-space.ts";
import { checkTypeNameLength } from "./message-rules.ts";

/**
 * Reads the type name in `range` of `bytes`, and checks its length before decoding it.
 * @throws {PeerError} if there is none, or it is too long or not UTF-8.
 */
export function readTypeName(bytes: Uint8Array, range: ByteRange | undefined): string {
  const { start, end } = range ?? { start: 0, end: 0 };
  checkTypeNameLength(end - start);
  return decodeTopic(Span.of(bytes.subarray(start, end)));
}

/** @throws {PeerError} if it is empty or too long. */
export function encodeTypeName(typeName: string): Uint8Array {
  const utf8 = encodeUtf8(typeName);
  checkTypeNameLength(utf8.length);
  return utf8;
}

/**
 * Reads the address at pointer `index`, and returns its offset in the network.
 * @returns undefined if it is null or, as pyplexo may write it, empty.
 * @throws {PeerError} if it is outside the network.
 */
export function readAddress(
  struct: CapnpStruct,
  index: number,
  space: AddressSpace,
): number | undefined {
  const bytes = struct.data(index);
  return bytes === undefined || bytes.length === 0 ? undefined : space.offsetOfPeer(bytes);
}

/**
 * Like {@link readAddress}, for a required address.
 * @throws {PeerError} also if the address is missing.
 */
export function readRequiredAddress(
  struct: CapnpStruct,
  index: number,
  space: AddressSpace,
): number {
  const address = readAddress(struct, index, space);
  if (address === undefined) throw new PeerError("record without an address; one must be given");
  return address;
}

/**
 * Writes an address to pointer `index`; null if there is none, because pyplexo 1.0.0 fails on an empty
 * one.
 * @throws {UsageError} if it is outside the network.
 */
export function writeAddress(
  struct: CapnpStructWriter,
  index: number,
  { address, space }: { readonly address: number | undefined; readonly space: AddressSpace },
): void {
  if (address !== undefined) struct.data(index, space.bytesAt(address));
}

/**
 * Starts a message whose root has these data words. Trailing zero words are omitted, down to the
 * number of words that pyplexo writes. A message without plexo's fields therefore has the same
 * bytes as pyplexo's.
 */
export function startMessage(
  data: readonly bigint[],
  { dataWordCountMin, pointerCount }: { dataWordCountMin: number; pointerCount: number },
): CapnpWriter {
  const lastUsed = data.findLastIndex((word) => word !== 0n);
  const dataWordCount = Math.max(dataWordCountMin, lastUsed + 1);
  const writer = new CapnpWriter({ dataWordCount, pointerCount });
  for (let index = 0; index <= lastUsed; index += 1) writer.root.uint64(index, data[index] ?? 0n);
  return writer;
}
