import { Neuron, PlexoError, Question } from "plexo";
import { jsonCodec } from "plexo/json";
import { fileStore } from "plexo/store";
import { expect, test, vi } from "vitest";
import * as z from "zod";
import { makeFolder } from "../../support/console/running-serve.ts";
import { namespace } from "../../support/neurons.ts";
import { quietPlexus } from "../../support/wired.ts";
import { collect, serve, visit } from "./site.ts";

class Box {
  width = 2;
  get label(): string {
    return `size ${this.width}`;
  }
}
class Crate extends Box {}

const codec = jsonCodec(z.object({ width: z.number() }));

test("messages and kept values are instances, in a plexus and in a client", async () => {
  const Boxes = new Neuron(Box, namespace, codec, { keep: (box) => box.label });
  const site = await serve();
  const [sender, reader] = [await visit(site), await visit(site)];
  const received = [await collect(site.plexus, Boxes), await collect(reader.client, Boxes)];
  await sender.client.transmit(Boxes, new Box());
  await expect.poll(() => received).toStrictEqual([[new Box()], [new Box()]]);
  for (const state of [site.plexus.state(Boxes), reader.client.state(Boxes)])
    await expect.poll(() => state.entry("size 2")?.value).toStrictEqual(new Box());
});

test("requests and replies are instances", async () => {
  const Pack = new Question(new Neuron(Box, namespace, codec), new Neuron(Crate, namespace, codec));
  const site = await serve();
  const { client } = await visit(site);
  const requests: Box[] = [];
  await client.answer(Pack, (box) => {
    requests.push(box);
    return new Crate();
  }).ready;
  expect(await site.plexus.ask(Pack, new Box())).toStrictEqual(new Crate());
  expect(await client.ask(Pack, new Box())).toStrictEqual(new Crate());
  expect(requests).toStrictEqual([new Box(), new Box()]);
});

test("a value from a store is an instance", async () => {
  const Boxes = new Neuron(Box, namespace, codec, { keep: (box) => box.label, durable: true });
  const path = makeFolder()("store");
  const first = quietPlexus({ store: fileStore(path) });
  await first.transmit(Boxes, new Box());
  await first.close();
  const second = quietPlexus({ store: fileStore(path) });
  const state = second.state(Boxes);
  await expect.poll(() => state.entry("size 2")?.value).toStrictEqual(new Box());
  await second.close();
});

test.each(["plexus", "client"])(
  "a %s refuses the subclass of a kept value, a request and a reply",
  async (way) => {
    class Bag {
      width = 2;
    }
    class Sack extends Bag {}
    class Kept extends Bag {}
    class Request extends Bag {}
    class Reply extends Sack {}
    const Bags = new Neuron(Bag, `${namespace.path}.kept`, codec, { keep: true });
    const Pack = new Question(
      new Neuron(Bag, namespace, codec),
      new Neuron(Sack, namespace, codec),
    );
    const site = await serve();
    const { client } = await visit(site);
    const sender = way === "plexus" ? site.plexus : client;
    const other = (await visit(site)).client;
    const received = await collect(other, Bags);
    const refusal = (name: string) => `${name} would arrive as its base class`;
    await expect(sender.transmit(Bags, new Kept())).rejects.toThrow(refusal("Kept"));
    await sender.transmit(Bags, new Bag());
    await expect.poll(() => received).toStrictEqual([new Bag()]);
    await other.answer(Pack, () => new Sack()).ready;
    await expect(sender.ask(Pack, new Request())).rejects.toThrow(refusal("Request"));
    const incidents: string[] = [];
    sender.on("incident", ({ message }) => void incidents.push(message));
    const Fetch = new Question(new Neuron("Fetch", namespace, codec), Pack.answered);
    await sender.answer(Fetch, () => new Reply()).ready;
    await expect(other.ask(Fetch, { width: 1 })).rejects.toThrow(PlexoError);
    await expect.poll(() => incidents.join()).toContain(refusal("Reply"));
  },
);

test("a client that sends a subclass does not call the decode of a user's codec", async () => {
  const decode = vi.fn(() => new Box());
  const Boxes = new Neuron(Box, namespace, { name: "own", encode: () => Uint8Array.of(1), decode });
  const { client } = await visit(await serve());
  await client.transmit(Boxes, new Crate());
  expect(decode).not.toHaveBeenCalled();
});
