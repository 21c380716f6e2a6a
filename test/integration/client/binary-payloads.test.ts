/** The server reuses the memory of its frames, and shares payloads among its clients. */
import { once } from "node:events";
import { bytesCodec, Neuron } from "plexo";
import { expect, onTestFinished, test } from "vitest";
import { WebSocket } from "ws";
import { clientSubprotocol } from "../../../src/protocol/client/frames.ts";
import { readLines } from "../../../src/protocol/client/lines.ts";
import { countTo } from "../websocket/site.ts";
import { serve, visit } from "./site.ts";

const Image = new Neuron("Image", "dev.brewery", bytesCodec);
const [imageCount, imageBytes] = [100, 100_000];

/** Each image has its number in all of its bytes. */
async function watch(site) {
  const { client, relay } = await visit(site);
  const seen = [];
  await client.react(Image, (image) => void seen.push(Buffer.from(image))).ready;
  const wrongCount = () => seen.filter((image, at) => !image.equals(imageOf(at))).length;
  return { relay, seen, wrongCount };
}

const imageOf = (at: number) => Buffer.alloc(imageBytes, at);

test.each(["transmit", "transmitRaw"])(
  "%s: a stalled client gets each image unchanged, although others and the sender go on",
  async (method) => {
    const site = await serve();
    const [quick, stalled] = [await watch(site), await watch(site)];
    const buffer = new Uint8Array(imageBytes);
    const address = method === "transmit" ? Image : Image.name;
    for (const at of countTo(imageCount)) {
      if (at === 20) stalled.relay.stall();
      await site.plexus[method](address, buffer.fill(at));
    }
    await expect.poll(() => quick.seen.length).toBe(imageCount);
    stalled.relay.resume();
    await expect.poll(() => stalled.seen.length).toBe(imageCount);
    expect([quick.wrongCount(), stalled.wrongCount()]).toEqual([0, 0]);
  },
);

test("a frame that waits in a full socket is not overwritten", async () => {
  const site = await serve();
  const quick = await watch(site);
  // It confirms no marks, so only its socket holds the server back.
  const socket = new WebSocket(`ws://127.0.0.1:${site.address.port}`, clientSubprotocol);
  onTestFinished(() => socket.terminate());
  const [ops, seen] = [[], []];
  socket.on("message", (frame: Buffer, isBinary) =>
    readLines(isBinary ? frame : frame.toString(), ({ op }, payload) => {
      if (op === "message") seen.push(Buffer.from(payload));
      else ops.push(op);
    }),
  );
  await once(socket, "open");
  socket.send(JSON.stringify({ op: "hello", binary: true }));
  socket.send(JSON.stringify({ op: "type", id: 1, topic: Image.name }));
  socket.send(JSON.stringify({ op: "subscribe", id: 2, type: 1 }));
  await expect.poll(() => ops).toContain("ok");
  socket.pause();
  for (const at of countTo(imageCount)) await site.plexus.transmit(Image, imageOf(at));
  await expect.poll(() => quick.seen.length).toBe(imageCount);
  socket.resume();
  await expect.poll(() => seen.length).toBe(imageCount);
  expect(seen.filter((image, at) => !image.equals(imageOf(at))).length).toBe(0);
});
