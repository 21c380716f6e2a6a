import fc from "fast-check";
import { describe, expect, test } from "vitest";
import { ids, someId } from "../../test/support/envelope/ids.ts";
import { PeerError, UsageError } from "../util/errors.ts";
import type { Label } from "./message-id.ts";
import {
  idBlockByteCount,
  idFromText,
  idTextOf,
  readIdBlock,
  topicHashOf,
  writeIdBlock,
} from "./nats-headers.ts";
import { encodeUtf8 } from "./utf8.ts";

const digits = "8899aabbccddeeff000000000000000507";
const topicHash = topicHashOf("foobar");

function written(id: Label): Uint8Array {
  const block = new Uint8Array(idBlockByteCount);
  writeIdBlock(block, 0, id, topicHash);
  return block;
}

describe("Impulse id in the headers of NATS", () => {
  test("ADR-4: a line for the version, the header, an empty line", () => {
    const text = new TextDecoder().decode(written(someId));
    expect(text).toBe(`NATS/1.0\r\nPlexo-Id: ${digits}\r\nPlexo-Topic-Hash: bf9cf968\r\n\r\n`);
    expect(idTextOf(someId)).toBe(digits);
  });

  test("is written at the offset, and touches nothing else", () => {
    const target = new Uint8Array(idBlockByteCount + 4).fill(0xee);
    writeIdBlock(target, 2, someId, topicHash);
    expect([...target.subarray(0, 2), ...target.subarray(-2)]).toEqual([0xee, 0xee, 0xee, 0xee]);
    expect(target.subarray(2, -2)).toEqual(written(someId));
  });

  test("what is written is read back, as a block and as the value of a header", () => {
    fc.assert(
      fc.property(ids, fc.nat(9), (id, offset) => {
        const source = new Uint8Array(offset + idBlockByteCount);
        writeIdBlock(source, offset, id, topicHash);
        expect(readIdBlock(source, offset, idBlockByteCount)).toEqual({ ...id, topicHash });
        expect(idFromText(idTextOf(id))).toEqual(id);
      }),
    );
  });

  test("a truncated block, or one with anything else in it, has no id", () => {
    const block = written(someId);
    for (const at of [0, 8, 12, 20, 55, 60, idBlockByteCount - 5, idBlockByteCount - 1]) {
      const changed = block.slice();
      changed[at] = 0x78;
      expect(readIdBlock(changed, 0, idBlockByteCount)).toBeUndefined();
    }
    expect(readIdBlock(block.subarray(1), 0, idBlockByteCount)).toBeUndefined();
    expect(readIdBlock(block, 1, idBlockByteCount)).toBeUndefined();
    expect(readIdBlock(block, -1, idBlockByteCount)).toBeUndefined();
  });

  test("a header that is no id is refused", () => {
    const others = [
      "",
      "8",
      digits.toUpperCase(),
      `${digits}0`,
      `${digits.slice(1)}ſ`,
      "0".repeat(34),
    ];
    for (const text of others) expect(() => idFromText(text)).toThrow(PeerError);
  });

  test("an id out of range throws a UsageError", () => {
    expect(() => written({ ...someId, hops: 256 })).toThrow(UsageError);
  });

  test("a stored block may have no hash", () => {
    const bare = encodeUtf8(`NATS/1.0\r\nPlexo-Id: ${digits}\r\n\r\n`);
    expect(readIdBlock(bare, 0, bare.length)).toEqual({ ...someId, topicHash: undefined });
  });

  test("other headers are not mistaken for it", () => {
    const other = encodeUtf8(`NATS/1.0\r\nPlexo-Ix: ${digits}\r\n\r\n`);
    expect(readIdBlock(other, 0, other.length)).toBeUndefined();
  });
});
