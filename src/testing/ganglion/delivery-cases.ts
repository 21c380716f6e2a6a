/** Cases for delivery: messages arrive once, in order, complete and unchanged. */
import assert from "node:assert/strict";
import { jsonCodec } from "../../codec/json.ts";
import { Axon } from "../../core/axon.ts";
import type { ImpulseId } from "../../core/impulse-id.ts";
import { Namespace } from "../../core/namespace.ts";
import { Neuron } from "../../core/neuron.ts";
import { until } from "../until.ts";
import type { GanglionCase } from "./case.ts";
import {
  assertArrived,
  blobNeuron,
  CountingCodec,
  countNeuron,
  namespace,
  numbers,
  sendCounts,
  textNeuron,
  twoPeers,
} from "./fixtures.ts";

const roundsOfPingPong = 200;

export const deliveryCases: readonly GanglionCase[] = [
  {
    name: "every message arrives, and arrives once",
    needs: ["reliable"],
    async run(world) {
      const { sender, receiver } = await twoPeers(world);
      const got: number[] = [];
      await receiver.react(countNeuron, (count) => void got.push(count)).ready;
      await sendCounts(sender, 500);
      await world.settle();
      assertArrived(world, got, numbers(500));
    },
  },
  {
    name: "on a lossy transport, nothing arrives that was not sent, and nothing twice",
    lacks: "reliable",
    async run(world) {
      const { sender, receiver } = await twoPeers(world);
      const got: number[] = [];
      await receiver.react(countNeuron, (count) => void got.push(count)).ready;
      await sendCounts(sender, 500);
      await world.settle();
      assert.equal(new Set(got).size, got.length);
      assert.ok(got.every((count) => numbers(500).includes(count)));
    },
  },
  {
    name: "one sender's messages arrive in the order sent",
    needs: ["ordered"],
    async run(world) {
      const { sender, receiver } = await twoPeers(world);
      const got: number[] = [];
      await receiver.react(countNeuron, (count) => void got.push(count)).ready;
      for (const count of numbers(100)) await sender.transmit(countNeuron, count);
      await world.settle();
      assert.ok(got.length > 0, "nothing arrived");
      assert.ok(
        got.every((count, index) => index === 0 || count > (got[index - 1] ?? 0)),
        `arrived as ${got.join()}`,
      );
    },
  },
  {
    name: "on an unordered transport, exactly the messages that were sent arrive",
    lacks: "ordered",
    async run(world) {
      const { sender, receiver } = await twoPeers(world);
      const got = new Set<number>();
      await receiver.react(countNeuron, (count) => void got.add(count)).ready;
      await sendCounts(sender, 100);
      await world.settle();
      assert.ok(got.size > 0, "nothing arrived");
      assert.ok([...got].every((count) => numbers(100).includes(count)));
    },
  },
  {
    name: "a value is encoded once, and decoded once for all its reactants",
    needs: ["external", "reliable"],
    async run(world) {
      const { sender, receiver } = await twoPeers(world);
      const codec = new CountingCodec();
      const neuron = new Neuron("Note", namespace, codec);
      const note = { text: "über" };
      const got: unknown[] = [];
      await receiver.react(neuron, (value) => void got.push(value)).ready;
      await receiver.react(neuron, (value) => void got.push(value)).ready;
      await sender.transmit(neuron, note);
      await world.settle();
      assert.deepEqual(got, [note, note]);
      assert.notEqual(got[0], note);
      assert.deepEqual([codec.encoded, codec.decoded], [1, 1]);
    },
  },
  {
    name: "in-process, a receiver gets the same object, which is never encoded",
    lacks: "external",
    async run(world) {
      const { sender, receiver } = await twoPeers(world);
      const codec = new CountingCodec();
      const neuron = new Neuron("Note", namespace, codec);
      const note = { text: "über" };
      const got: unknown[] = [];
      receiver.react(neuron, (value) => void got.push(value));
      await sender.transmit(neuron, note);
      assert.equal(got[0], note);
      assert.deepEqual([codec.encoded, codec.decoded], [0, 0]);
    },
  },
  {
    name: "each of several reactants gets every message",
    needs: ["reliable"],
    async run(world) {
      const { sender, receiver } = await twoPeers(world);
      const got: [number[], number[], number[]] = [[], [], []];
      for (const each of got) {
        await receiver.react(countNeuron, (count) => void each.push(count)).ready;
      }
      await sendCounts(sender, 3);
      await world.settle();
      for (const each of got) assertArrived(world, each, numbers(3));
    },
  },
  {
    name: "a sender does not hear itself",
    lacks: "hearsItself",
    async run(world) {
      const { sender, receiver } = await twoPeers(world);
      const got = new Set<string>();
      await sender.react(countNeuron, () => void got.add("sender")).ready;
      await receiver.react(countNeuron, () => void got.add("receiver")).ready;
      await sendCounts(sender, 20);
      await world.settle();
      assert.deepEqual([...got], ["receiver"]);
    },
  },
  {
    name: "a sender hears itself, before transmit has returned",
    needs: ["hearsItself"],
    async run(world) {
      // If the ganglion is external, the message also waits for a peer that never comes.
      const sender = await world.peer({ lingerMs: 5 });
      const got: number[] = [];
      sender.react(countNeuron, (count) => void got.push(count));
      const transmitted = sender.transmit(countNeuron, 1);
      assert.deepEqual(got, [1]);
      await transmitted;
    },
  },
  {
    name: "every peer hears every message once",
    needs: ["manyPeers", "reliable"],
    async run(world) {
      const { sender, receiver } = await twoPeers(world);
      const third = await world.peer();
      const got: [number[], number[]] = [[], []];
      await receiver.react(countNeuron, (count) => void got[0].push(count)).ready;
      await third.react(countNeuron, (count) => void got[1].push(count)).ready;
      await sendCounts(sender, 20);
      await world.settle();
      for (const each of got) assertArrived(world, each, numbers(20));
    },
  },
  {
    name: "on a transport for two peers, a third is refused, and the two continue",
    lacks: "manyPeers",
    async run(world) {
      const { sender, receiver } = await twoPeers(world);
      const third = await world.peer({ lingerMs: 5 });
      const got: number[] = [];
      await receiver.react(countNeuron, (count) => void got.push(count)).ready;
      void third.transmit(countNeuron, -1);
      await sendCounts(sender, 20);
      await world.settle();
      assert.ok(got.length > 0, "nothing arrived");
      assert.ok(!got.includes(-1), "the third peer was heard");
    },
  },
  {
    name: "neurons that differ in namespace, type or codec are never mixed up",
    needs: ["reliable"],
    async run(world) {
      const { sender, receiver } = await twoPeers(world);
      const neurons = [
        new Neuron("Count", namespace, jsonCodec<string>()),
        new Neuron("Count", namespace, textNeuron.codec),
        new Neuron("Count", new Namespace("dev", "plexo"), jsonCodec<string>()),
        new Neuron("Counts", namespace, jsonCodec<string>()),
      ];
      const got: string[] = [];
      for (const neuron of neurons) {
        await receiver.react(neuron, (text) => void got.push(`${text} on ${neuron.name}`)).ready;
      }
      for (const neuron of neurons) await sender.transmit(neuron, neuron.name);
      await world.settle();
      assert.deepEqual(got.sort(), neurons.map(({ name }) => `${name} on ${name}`).sort());
    },
  },
  {
    name: "a payload of no bytes and one of a megabyte arrive whole",
    needs: ["reliable"],
    async run(world) {
      const { sender, receiver } = await twoPeers(world);
      const payloads = [new Uint8Array(), patterned(1_048_576)];
      const got: Uint8Array[] = [];
      await receiver.reactRaw(blobNeuron, (bytes) => void got.push(Uint8Array.from(bytes))).ready;
      for (const payload of payloads) await sender.transmitRaw(blobNeuron, payload);
      for (const payload of payloads) await sender.transmit(blobNeuron, payload);
      await until("four payloads have arrived", () => got.length === 4);
      const sizes = [...payloads, ...payloads].map(({ length }) => length);
      assertArrived(
        world,
        got.map(({ length }) => length),
        sizes,
      );
      for (const bytes of got) assert.equal(firstMismatch(bytes), -1);
    },
  },
  {
    name: "an impulse names topic and neuron, and its id counts the sender's messages",
    needs: ["carriesIds"],
    async run(world) {
      const { sender, receiver } = await twoPeers(world);
      const ids = new Map<number, ImpulseId | undefined>();
      const names = new Set<string>();
      await receiver.react(countNeuron, (count, impulse) => {
        names.add([impulse.topic, impulse.neuron?.name, impulse.source?.external].join());
        ids.set(count, impulse.id);
      }).ready;
      await sendCounts(sender, 20);
      await world.settle();
      const { name } = countNeuron;
      assert.deepEqual([...names], [[name, name, true].join()]);
      const [origin] = [...ids.values()].map((id) => id?.origin);
      assert.equal(typeof origin, "bigint");
      for (const [sequence, id] of ids) assert.deepEqual(id, { origin, sequence, hops: 1 });
    },
  },
  {
    name: "on a transport without ids, an impulse names topic and neuron and has no id",
    lacks: "carriesIds",
    async run(world) {
      const { sender, receiver } = await twoPeers(world);
      const got: unknown[] = [];
      await receiver.react(countNeuron, (_, impulse) => {
        got.push([impulse.topic, impulse.neuron, impulse.id]);
      }).ready;
      await sendCounts(sender, 20);
      await world.settle();
      assert.ok(got.length > 0, "nothing arrived");
      for (const each of got) assert.deepEqual(each, [countNeuron.name, countNeuron, undefined]);
    },
  },
  {
    name: "an instance finds its neuron by its class, or by one that its class extends",
    needs: ["reliable"],
    async run(world) {
      const { sender, receiver } = await twoPeers(world);
      class Beer {
        readonly litres: number;
        constructor(litres: number) {
          this.litres = litres;
        }
      }
      class Stout extends Beer {}
      const neuron = new Neuron(Beer, namespace, {
        name: "json",
        encode: ({ litres }) => jsonCodec<number>().encode(litres),
        decode: (bytes) => new Beer(jsonCodec<number>().decode(bytes)),
      });
      const got: number[] = [];
      await receiver.react(neuron, ({ litres }) => void got.push(litres)).ready;
      await sender.adapt(neuron);
      await sender.transmit(new Beer(1));
      await sender.transmit(new Stout(2));
      await world.settle();
      assertArrived(world, got, [1, 2]);
    },
  },
  {
    name: "reactants may transmit: two hundred rounds of ping and pong",
    needs: ["reliable"],
    async run(world) {
      const { sender, receiver } = await twoPeers(world);
      const pong = new Neuron("Pong", namespace, jsonCodec<number>());
      const got: number[] = [];
      await receiver.react(countNeuron, (round) => receiver.transmit(pong, round)).ready;
      await sender.react(pong, async (round) => {
        got.push(round);
        if (round + 1 < roundsOfPingPong) await sender.transmit(countNeuron, round + 1);
      }).ready;
      await sender.transmit(countNeuron, 0);
      await until("the last round is played", () => got.length >= roundsOfPingPong);
      await world.settle();
      assert.deepEqual(got, numbers(roundsOfPingPong));
    },
  },
  {
    name: "iterating an axon adds a reactant, and messages wait until they are asked for",
    needs: ["reliable", "ordered"],
    async run(world) {
      const { sender, receiver } = await twoPeers(world);
      const values = new Axon(countNeuron, receiver).values();
      await values.ready;
      await sendCounts(sender, 4);
      await world.settle();
      const got: number[] = [];
      for await (const count of values) {
        got.push(count);
        if (got.length === 3) break;
      }
      assert.deepEqual(got, numbers(3));
      assert.deepEqual(await values.next(), { done: true, value: undefined });
    },
  },
];

function patterned(byteCount: number): Uint8Array {
  const bytes = new Uint8Array(byteCount);
  for (let index = 0; index < byteCount; index++) bytes[index] = patternAt(index);
  return bytes;
}

/** The first index at which the bytes differ from the pattern; -1 if there is none. */
function firstMismatch(bytes: Uint8Array): number {
  for (let index = 0; index < bytes.length; index++) {
    if (bytes[index] !== patternAt(index)) return index;
  }
  return -1;
}

// A prime number, so that no two blocks with the size of a power of two are equal.
function patternAt(index: number): number {
  return index % 251;
}
