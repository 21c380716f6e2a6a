/**
 * Cases for one publisher's order across types. They are not in `plexo/testing`, because the
 * capability `ordered` requires of a custom transport only the order within a topic.
 */
import { expect } from "vitest";
import * as z from "zod";
import { jsonCodec } from "../../../src/codec/json.ts";
import { Neuron } from "../../../src/core/neuron.ts";
import type { Plexus } from "../../../src/plexus/plexus.ts";
import { namespace, numbers } from "../../../src/testing/ganglion/fixtures.ts";
import { plexusOf } from "../../../src/testing/ganglion/kept-cases.ts";
import type { GanglionCase, GanglionWorld } from "../../../src/testing/ganglion-cases.ts";

/** Types with and without a schema, kept or not. */
function typesWith(schema: z.ZodNumber): Neuron<number>[] {
  return [
    new Neuron("On", namespace, jsonCodec(schema)),
    new Neuron("Off", namespace, jsonCodec<number>()),
    new Neuron("Level", namespace, jsonCodec(schema.min(0)), { keep: true }),
    new Neuron("Mode", namespace, jsonCodec<number>(), { keep: true }),
  ];
}

const sentTypes = typesWith(z.number());
const rotation = numbers(5).flatMap(() => sentTypes);

/** Starts a subscriber, and returns the list of what it receives. */
async function subscribe(world: GanglionWorld, schema: z.ZodNumber): Promise<number[]> {
  const lamp = plexusOf(await world.peer());
  const received: number[] = [];
  for (const type of typesWith(schema)) {
    await lamp.react(type, (count) => void received.push(count)).ready;
  }
  return received;
}

async function startPublisher(world: GanglionWorld): Promise<Plexus> {
  const publisher = plexusOf(await world.peer());
  // Pub/sub drops a message whose subscription has not arrived yet.
  for (const type of sentTypes) await publisher.ready(type);
  return publisher;
}

async function sendRotation(publisher: Plexus): Promise<void> {
  for (const [count, type] of rotation.entries()) await publisher.transmit(type, count);
}

export const orderCases: readonly GanglionCase[] = [
  {
    name: "a short script's messages keep their order across types",
    async run(world) {
      const received = await subscribe(world, z.number());
      const script = await startPublisher(world);
      await sendRotation(script);
      await script.close();
      await expect.poll(() => received).toHaveLength(rotation.length);
      expect(received).toEqual(numbers(rotation.length));
    },
  },
  {
    name: "with other schemas, the order across types holds once they are compared",
    async run(world) {
      const received = await subscribe(world, z.number().max(1_000));
      const publisher = await startPublisher(world);
      for (const type of sentTypes) await publisher.transmit(type, 0);
      await expect.poll(() => received).toHaveLength(sentTypes.length);
      received.length = 0;
      await sendRotation(publisher);
      await expect.poll(() => received).toHaveLength(rotation.length);
      expect(received).toEqual(numbers(rotation.length));
    },
  },
];
