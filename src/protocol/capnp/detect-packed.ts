/**
 * Recognises packed Cap'n Proto messages, which are not supported, so that an error can name the
 * reason.
 *
 * Source: Cap'n Proto, "Encoding Spec" (capnproto.org/encoding.html), section Packing. Each word
 * becomes a tag byte, whose bits mark the non-zero bytes, followed by those bytes. Tag 0x00 is
 * followed by a count of further zero words. A word with tag 0xff is followed by a count of further
 * words that are not packed.
 */
import { uint32At } from "./words.ts";

/** Whether `bytes`, once unpacked, have the length that their segment table gives. */
export function looksPacked(bytes: Uint8Array): boolean {
  const table = new SegmentTable();
  const word = new Uint8Array(8);
  let wordCount = 0;
  let index = 0;
  while (index < bytes.length) {
    // "??": `index` may be past the end, which is checked below.
    const tag = bytes[index++] ?? 0;
    for (let bit = 0; bit < 8; bit++) {
      word[bit] = ((tag >>> bit) & 1) === 1 ? (bytes[index++] ?? 0) : 0;
    }
    table.take(word, wordCount++);
    if (tag !== 0x00 && tag !== 0xff) continue;
    const moreCount = bytes[index++] ?? 0;
    if (tag === 0xff) {
      for (let more = 0; more < moreCount && index + 8 <= bytes.length; more++) {
        table.take(bytes.subarray(index, index + 8), wordCount + more);
        index += 8;
      }
    }
    wordCount += moreCount;
  }
  return index === bytes.length && wordCount > 1 && wordCount === table.claimedWordCount;
}

/** Adds up the segment sizes in the table at the start of a message. It is fed every word. */
class SegmentTable {
  #segmentCount = 0;
  #contentWordCount = 0;

  /** Consumes word `index` of the message. Zero words may be skipped. */
  take(word: Uint8Array, index: number): void {
    if (index === 0) this.#segmentCount = uint32At(word, 0) + 1;
    else if (2 * index <= this.#segmentCount) this.#contentWordCount += uint32At(word, 0);
    if (2 * index + 1 <= this.#segmentCount) this.#contentWordCount += uint32At(word, 4);
  }

  /** The length of the whole message. */
  get claimedWordCount(): number {
    return Math.ceil((1 + this.#segmentCount) / 2) + this.#contentWordCount;
  }
}
