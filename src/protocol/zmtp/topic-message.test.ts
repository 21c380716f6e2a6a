import { describe, expect, test } from "vitest";
import { bytesOf, captured, golden, hexOf, textHex } from "../../../test/support/zmtp/recorder.ts";
import { Chunk } from "../chunk.ts";
import {
  topicHeadByteCount,
  topicMessageByteCount,
  writeTopicHead,
  writeTopicMessage,
} from "./topic-message.ts";

/** A message written at offset 3, in hex; that nothing around it is touched is checked as well. */
function written(topic: Uint8Array, payload: Uint8Array): string {
  const byteCount = topicMessageByteCount(topic, payload.length);
  const target = new Uint8Array(3 + byteCount + 2).fill(0xee);
  writeTopicMessage(new Chunk(target), 3, topic, payload);
  const hex = hexOf(target);
  expect([hex.slice(0, 6), hex.slice(-4)]).toEqual(["eeeeee", "eeee"]);
  return hex.slice(6, -4);
}

describe("RFC 37, Messages: what a publisher sends", () => {
  test("the bytes of a libzmq 4.3.4 PUB", () => {
    const message = written(bytesOf(textHex("topic")), bytesOf(textHex("hello")));
    const stream = hexOf(captured("zmtp-null-pubsub-31.json", "listener->connector"));
    expect(stream.endsWith(message)).toBe(true);
    expect(message).toBe(`0105${textHex("topic")}0005${textHex("hello")}`);
  });

  test("the bytes of the original's PUB", () => {
    const entries: { name: string; hex: string }[] = JSON.parse(golden("wire-frames.json")).entries;
    const { hex } = entries.find(({ name }) => name === "zmtp/PUB/message-from-pyplexo") ?? {};
    const topic = bytesOf(textHex("dev.plexo.test.str.string_UTF-8"));
    expect(written(topic, new TextEncoder().encode("hé"))).toBe(hex);
  });

  test("each frame of over 255 bytes has the long form", () => {
    const [long, short] = [new Uint8Array(256), new Uint8Array(255)];
    expect(written(long, short)).toBe(`030000000000000100${hexOf(long)}00ff${hexOf(short)}`);
    expect(written(short, long)).toBe(`01ff${hexOf(short)}020000000000000100${hexOf(long)}`);
  });

  test("the head has the length of the payload", () => {
    const topic = bytesOf("aa");
    const headOf = (payloadByteCount: number): string => {
      const target = new Uint8Array(topicHeadByteCount(topic, payloadByteCount));
      writeTopicHead(new Chunk(target), 0, topic, payloadByteCount);
      return hexOf(target);
    };
    expect(headOf(300)).toBe("0101aa" + "02000000000000012c");
    expect(headOf(1)).toBe("0101aa" + "0001");
  });

  test("topic and payload may be empty", () => {
    expect(written(new Uint8Array(0), new Uint8Array(0))).toBe("01000000");
  });
});
