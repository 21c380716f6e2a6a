import { describe, expect, test } from "vitest";
import { jsonCodec } from "../../codec/json.ts";
import { Impulse } from "../../core/impulse.ts";
import { originOfText } from "../../core/impulse-id.ts";
import { Namespace } from "../../core/namespace.ts";
import { Neuron } from "../../core/neuron.ts";
import { systemClock } from "../../io/clock.ts";
import { KeptReactant } from "./kept-reactant.ts";
import { Replica } from "./replica.ts";

const Mode = new Neuron("Mode", new Namespace("dev.home"), jsonCodec(), { keep: true });
const sender = "0000000000000002";
const markerMs = Date.UTC(2020, 0);
const versionAt = (offsetMs) => (markerMs + offsetMs) * 1_000;

/** A replica with one sender and a bucket. All times are relative to the marker's. */
async function openReader() {
  let confirmationCount = 0;
  let arrivedUpTo = -1;
  const replica = new Replica(
    Mode,
    { delivered: 0 },
    {
      contested: () => {},
      covers: ({ sequence }) => sequence <= arrivedUpTo,
      confirmationCountOf: () => confirmationCount,
    },
  );
  const { view, stored } = replica;
  let watcher;
  const watch = (_, given) => {
    watcher = given;
    return { ready: Promise.resolve(true) };
  };
  await stored.read([{ watch }], []);
  const source = replica.sourceFor();
  return {
    replica,
    isStale: () => source.current("")?.isStale,
    get: () => source.current("")?.value,
    /** Without `storedMs`, it does not come from a stream. */
    message({ sentMs, storedMs }) {
      const details = {
        version: sentMs === undefined ? undefined : versionAt(sentMs),
        storedAtMs: storedMs === undefined ? undefined : markerMs + storedMs,
        keptAtMs: systemClock.nowMs(),
        isDurable: true,
      };
      const sequence = ++arrivedUpTo;
      view.put({ key: "", value: "day", sender, sequence, isStale: view.isStale(sender), details });
      stored.markers.messageArrived("", sender);
    },
    marker: () => watcher.markerAdded("", { storedAtMs: markerMs }),
    deletion: () => watcher.deleted("", true),
    entry(value, sequence, sentMs, from = sender, { writer } = {}) {
      const impulse = Impulse.ofValue(Mode, value);
      impulse.label = { ...originOfText(from), sequence, hops: 1 };
      impulse.mark({ version: versionAt(sentMs) });
      watcher.stored("", impulse, new Date(markerMs + sentMs), { writer });
    },
    confirm: () => (confirmationCount += 1),
    loseSender() {
      view.setStale(sender, true);
      stored.senderLost(sender);
    },
  };
}

describe.each(["marker", "message"])("if the %s arrives first", (first) => {
  function receiveBoth(reader, times = { sentMs: -5, storedMs: -4 }) {
    if (first === "marker") reader.marker();
    reader.message(times);
    if (first === "message") reader.marker();
  }

  test.each([
    ["an older value goes", { sentMs: -5, storedMs: -4 }, undefined],
    ["an older value that was stored late goes", { sentMs: -1, storedMs: 20 }, undefined],
    ["an older value of a fast clock goes", { sentMs: 60_000, storedMs: -4 }, undefined],
    ["an older value without a version goes", { storedMs: -4 }, undefined],
    ["a newer value stays", { sentMs: 1, storedMs: 2 }, "day"],
    ["a newer value of a slow clock stays", { sentMs: -60_000, storedMs: 501 }, "day"],
    ["a newer value without a version stays", { storedMs: 1 }, "day"],
    ["a newer value from another transport stays", { sentMs: 1 }, "day"],
  ])("%s when its sender is lost", async (_, times, expected) => {
    const reader = await openReader();
    reader.confirm();
    receiveBoth(reader, times);
    expect(reader.get()).toBe("day");
    reader.loseSender();
    expect(reader.get()).toBe(expected);
  });

  test("a value that was confirmed after the marker outlives its sender", async () => {
    const reader = await openReader();
    receiveBoth(reader);
    reader.confirm();
    reader.loseSender();
    expect(reader.get()).toBe("day");
  });

  test("a value that the bucket has again outlives its sender", async () => {
    const reader = await openReader();
    receiveBoth(reader, { sentMs: 0, storedMs: 0 });
    reader.entry("day", 0, 0);
    reader.loseSender();
    expect(reader.get()).toBe("day");
  });

  test("a stale sender's value goes at once, and returns if the bucket has it", async () => {
    const reader = await openReader();
    const replayed = [];
    reader.replica.addReactant(Mode, new KeptReactant(Mode, (value) => replayed.push(value), {}));
    reader.loseSender();
    receiveBoth(reader, { sentMs: 0, storedMs: 0 });
    expect(reader.get()).toBeUndefined();
    reader.entry("day", 0, 0);
    expect(reader.get()).toBe("day");
    await Promise.resolve();
    expect(replayed).toEqual([]);
  });
});

test("a value returns if its message and its sender's end have overtaken a deletion", async () => {
  const reader = await openReader();
  reader.message({ sentMs: 5, storedMs: 5 });
  reader.loseSender();
  reader.marker();
  reader.deletion();
  reader.entry("day", 0, 5);
  expect(reader.get()).toBe("day");
});

test.each([
  ["its own", sender, 20],
  ["another", "0000000000000003", -4],
])("a late message does not replace a newer setting of %s sender", async (_, from, storedMs) => {
  const reader = await openReader();
  reader.entry("night", 2, 5, from);
  reader.message({ sentMs: -5, storedMs });
  reader.loseSender();
  expect(reader.get()).toBe("night");
});

test("a record that returns ends an override whose marker the watch has skipped", async () => {
  const reader = await openReader();
  const nowMs = Date.now() - markerMs;
  reader.entry("night", 0, nowMs, "0000000000000003");
  reader.message({ sentMs: 0, storedMs: 0 });
  expect(reader.get()).toBe("night");
  reader.entry("day", 0, 0, sender, { writer: "-" });
  expect([reader.get(), reader.isStale()]).toEqual(["day", false]);
});
