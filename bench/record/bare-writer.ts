/** The same payloads, from memory into a compressed file, with only `@mcap/core`. */
import { open } from "node:fs/promises";
import zstd from "@foxglove/wasm-zstd";
import { McapWriter } from "@mcap/core";
import { type Cost, cpuMs } from "./load.ts";
import { makeSamples } from "./samples.ts";

export async function writeBare(path: string, messageCount: number): Promise<Cost> {
  await zstd.isLoaded;
  const payloads = makeSamples().map((sample) => Buffer.from(JSON.stringify(sample)));
  const file = await open(path, "wx");
  let byteCount = 0;
  const writer = new McapWriter({
    writable: {
      position: () => BigInt(byteCount),
      write: async (bytes) => {
        await file.appendFile(bytes);
        byteCount += bytes.length;
      },
    },
    compressChunk: (bytes) => ({ compression: "zstd", compressedData: zstd.compress(bytes) }),
  });
  const startCpuMs = cpuMs();
  await writer.start({ library: "bench", profile: "" });
  const channel = {
    topic: "samples",
    schemaId: 0,
    messageEncoding: "json",
    metadata: new Map<string, string>(),
  };
  const channelId = await writer.registerChannel(channel);
  for (let sequence = 0; sequence < messageCount; sequence++) {
    const data = payloads[sequence % payloads.length] ?? new Uint8Array(0);
    const logTime = process.hrtime.bigint();
    await writer.addMessage({ channelId, sequence, logTime, publishTime: logTime, data });
  }
  await writer.end();
  await file.close();
  return { messageCount, byteCount, cpuMs: cpuMs() - startCpuMs };
}
