/** The server reuses the memory of its frames, and shares payloads among its clients. */
import { bytesCodec, Neuron } from "plexo";
import { expect, test } from "vitest";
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
      // By now, the window exceeds what the operating system buffers.
      if (at === 20) stalled.relay.stall();
      await site.plexus[method](address, buffer.fill(at));
    }
    await expect.poll(() => quick.seen.length).toBe(imageCount);
    stalled.relay.resume();
    await expect.poll(() => stalled.seen.length).toBe(imageCount);
    expect([quick.wrongCount(), stalled.wrongCount()]).toEqual([0, 0]);
  },
);
