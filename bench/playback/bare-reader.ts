/** `bare-reader.js play|export FILE`: prints a recording as JSON lines or CSV, with only `@mcap/core`. */
import { createReadStream, writeSync } from "node:fs";
import process from "node:process";
import zstd from "@foxglove/wasm-zstd";
import { McapStreamReader } from "@mcap/core";

const [, , verb, path = ""] = process.argv;
await zstd.isLoaded;
const reader = new McapStreamReader({
  decompressHandlers: { zstd: (bytes, size) => zstd.decompress(bytes, Number(size)) },
});
const topics = new Map<number, string>();
const utf8 = new TextDecoder("utf-8", { fatal: true });
let text = "";
// "as": a stream without an encoding yields bytes.
for await (const bytes of createReadStream(path) as AsyncIterable<Uint8Array>) {
  reader.append(bytes);
  for (let record = reader.nextRecord(); record; record = reader.nextRecord()) {
    if (record.type === "Channel") topics.set(record.id, record.topic);
    if (record.type !== "Message") continue;
    const time = new Date(Number(record.logTime / 1_000_000n)).toISOString();
    // "as": each payload of the recording is an object.
    const value = JSON.parse(utf8.decode(record.data)) as object;
    text +=
      verb === "play"
        ? `${JSON.stringify({ time, topic: topics.get(record.channelId), id: record.sequence, value })}\n`
        : `${time},${Object.values(value).map(cellOf).join(",")}\r\n`;
    if (text.length < 2 ** 16) continue;
    writeSync(1, text);
    text = "";
  }
}
writeSync(1, text);

function cellOf(value: unknown): string {
  return typeof value === "string" ? `"${value.replaceAll('"', '""')}"` : String(value);
}
