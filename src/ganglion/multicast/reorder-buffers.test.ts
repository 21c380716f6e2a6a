import { expect, test } from "vitest";
import { Impulse } from "../../core/impulse.ts";
import { DuplicateWindowPool } from "../../core/impulse-id.ts";
import type { Incident } from "../../core/incident.ts";
import { completeQueueOptions } from "../../core/queue.ts";
import { impulseIdByteCount, writeImpulseId } from "../../protocol/impulse-id-frame.ts";
import { PeerError } from "../../util/errors.ts";
import { CompactEncoder } from "./frames.ts";
import { ReorderBuffers } from "./reorder-buffers.ts";
import { MulticastSynapse, type MulticastSynapseOwner } from "./synapse.ts";

const utf8 = new TextEncoder();
const topic = "dev.plexo.test.Count.json";
const source = "706c00000001.10";

/** A synapse that is neither sent nor heard anywhere. */
function makeSynapse(incidents: Incident[] = []): MulticastSynapse {
  const home: MulticastSynapseOwner = {
    name: "home",
    repeatWindows: new DuplicateWindowPool(),
    report: (incident) => incidents.push(incident),
    readinessChanged: () => {},
  };
  return new MulticastSynapse(topic, undefined, home, {
    queue: completeQueueOptions(),
    queueBytesMax: 2 ** 20,
    join: () => Promise.reject(new Error("nothing is joined")),
    forms: { encode: () => [] },
    joinFailed: () => {},
    setReceiving: () => {},
    graceMs: () => 0,
  });
}

test("a message with topic, payload and id is delivered, with one more hop", () => {
  const got: unknown[] = [];
  const intakes = new ReorderBuffers(
    2 ** 20,
    (_synapse, payload, label) => void got.push([[...payload], label]),
  );
  const id = new Uint8Array(impulseIdByteCount);
  writeImpulseId(new DataView(id.buffer), 0, { originHigh: 0, originLow: 7, sequence: 3, hops: 1 });
  intakes.receive(makeSynapse(), [utf8.encode(topic), Uint8Array.of(1), id], source);
  intakes.receive(makeSynapse(), [utf8.encode(topic), Uint8Array.of(2)], source);
  expect(got).toMatchObject([
    [[1], { originLow: 7, sequence: 3, hops: 2 }],
    [[2], undefined],
  ]);
});

test("a message in the compact form is delivered alike, with its trace", () => {
  const got: unknown[] = [];
  const intakes = new ReorderBuffers(
    2 ** 20,
    (_synapse, payload, label, notes) => void got.push([[...payload], label, notes?.trace]),
  );
  const label = { originHigh: 0, originLow: 7, sequence: 3, hops: 1 };
  const impulse = Impulse.ofBytes(topic, Uint8Array.of(1), undefined, label);
  const trace = { traceparent: "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01" };
  impulse.mark({ trace });
  const message = new CompactEncoder().encode(utf8.encode(topic), impulse, 2 ** 20);
  intakes.receive(makeSynapse(), [message], source);
  expect(got).toEqual([[[1], { ...label, hops: 2 }, trace]]);
});

test.each([[[]], [[topic]], [[topic, "1", "2", "3"]], [[topic, "1", "no id"]]])(
  "the frames %j are refused",
  (frames) => {
    const intakes = new ReorderBuffers(2 ** 20, () => undefined);
    const bytes = frames.map((frame) => utf8.encode(frame));
    expect(() => intakes.receive(makeSynapse(), bytes, source)).toThrow(PeerError);
  },
);

test("another type on the same address is ignored, and its source is remembered", () => {
  const got: unknown[] = [];
  const intakes = new ReorderBuffers(2 ** 20, (_synapse, payload) => void got.push(payload));
  const synapse = makeSynapse();
  intakes.receive(synapse, [utf8.encode("dev.plexo.test.Other.json"), Uint8Array.of(1)], source);
  expect(got).toEqual([]);
  expect(intakes.sendsAnotherType(synapse, source)).toBe(true);
  intakes.finish(synapse, source);
  expect(intakes.sendsAnotherType(synapse, source)).toBe(false);
});

test("messages that wait for a slow reactant at the close are dropped, counted and reported", () => {
  const incidents: Incident[] = [];
  const synapse = makeSynapse(incidents);
  const intakes = new ReorderBuffers(2 ** 20, () => new Promise(() => {}));
  for (const number of [1, 2, 3]) {
    intakes.receive(synapse, [utf8.encode(topic), Uint8Array.of(number)], source);
  }
  expect(intakes.depth(synapse)).toBe(2);
  intakes.close();
  expect(synapse.snapshot().dropped).toEqual({ closed: 2 });
  expect(incidents).toMatchObject([{ reason: "closed", count: 2, topic }]);
});
