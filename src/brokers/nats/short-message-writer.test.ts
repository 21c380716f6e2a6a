import { expect, test } from "vitest";
import { turn } from "../../testing/until.ts";
import { headOf, ShortMessageWriter } from "./short-message-writer.ts";

const label = { originHigh: 1, originLow: 2, sequence: 3, hops: 4 };
const headers =
  "NATS/1.0\r\nPlexo-Id: 0000000100000002000000000000000304\r\nPlexo-Topic-Hash: 0000002a\r\n\r\n";
const topic = { wire: headOf("a.B.json"), topicHash: 42 };

function wired(): { readonly messages: ShortMessageWriter; readonly sent: string[] } {
  const sent: string[] = [];
  const messages = new ShortMessageWriter(
    (bytes) => void sent.push(new TextDecoder().decode(bytes)),
  );
  return { messages, sent };
}

test.each([0, 1, 13, 14, 913, 914, 8_192])(
  "a payload of %d bytes follows its headers, with both lengths",
  (byteCount) => {
    const { messages, sent } = wired();
    const payload = "x".repeat(byteCount);
    const written = messages.write(topic, label, new TextEncoder().encode(payload));
    messages.flush();
    const expected = `HPUB a.B.json 86 ${86 + byteCount}\r\n${headers}${payload}\r\n`;
    expect(sent.join("")).toBe(expected);
    expect(written).toBe(expected.length);
  },
);

test.each([0, 1, 2_000])("optional headers precede the id (a key of %d bytes)", (byteCount) => {
  const { messages, sent } = wired();
  const key = "k".repeat(byteCount);
  messages.write(topic, label, Uint8Array.of(0x78), {
    key,
    version: 7,
    schemaId: "0123456789abcdef",
  });
  messages.flush();
  const block = headers
    .replace("Plexo-Id", `Plexo-Key: ${key}\r\nPlexo-Version: 7\r\nPlexo-Id`)
    .replace("\r\n\r\n", "\r\nPlexo-Schema: 0123456789abcdef\r\n\r\n");
  expect(sent.join("")).toBe(`HPUB a.B.json ${block.length} ${block.length + 1}\r\n${block}x\r\n`);
});

test("a message that is too long with its headers is not written", () => {
  const { messages, sent } = wired();
  const marks = { schemaRecord: "x".repeat(2_000) };
  expect(messages.write(topic, label, new Uint8Array(8_000), marks)).toBe(0);
  messages.flush();
  expect(sent).toEqual([]);
});

test("messages written in one tick are sent together, and never after the close", async () => {
  const { messages, sent } = wired();
  const write = (text: string): unknown =>
    messages.write(topic, label, new TextEncoder().encode(text));
  write("one");
  write("two");
  expect(sent).toEqual([]);
  await turn();
  expect(sent).toEqual([expect.stringMatching(/one\r\nHPUB .*two\r\n$/s)]);
  write("three");
  messages.close();
  await turn();
  expect(sent).toHaveLength(1);
});

test("however much is written, a flush sends all of it", () => {
  const { messages, sent } = wired();
  const payload = new Uint8Array(8_000);
  let byteCount = 0;
  for (let index = 0; index < 500; index++) {
    byteCount += messages.write(topic, label, payload);
  }
  messages.flush();
  expect(sent.join("")).toHaveLength(byteCount);
});
