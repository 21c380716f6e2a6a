import { afterEach, expect, test } from "vitest";
import { jsonCodec } from "../../codec/json.ts";
import { Namespace } from "../../core/namespace.ts";
import { Neuron } from "../../core/neuron.ts";
import { Plexus } from "../../plexus/plexus.ts";
import { turn } from "../../testing/until.ts";
import { CustomGanglion } from "../custom.ts";
import { controlTopic } from "./message-control.ts";

const home = new Namespace("dev.home");
const Door = new Neuron("Door", home, jsonCodec(), { keep: ({ name }) => name });
const front = { name: "front", isOpen: true };
const back = { name: "back", isOpen: true };

const opened = [];
const ends = new Set();
afterEach(async () => {
  for (const each of opened.splice(0)) await each.close();
  ends.clear();
});

/** An end that hears all others, as soon as its medium gets to it. */
const open = (options) => {
  const end = new CustomGanglion(
    {
      async send(message) {
        await Promise.resolve();
        if (!ends.has(end)) return;
        for (const each of ends) if (each !== end) void each.receive(message);
      },
    },
    options,
  );
  ends.add(end);
  return end;
};
const join = (options) => {
  const end = open(options);
  const plexus = new Plexus({ ganglia: [end] });
  const incidents = [];
  plexus.on("incident", ({ message }) => incidents.push(message));
  opened.push(plexus);
  return { end, plexus, incidents };
};

test("a newcomer has all values, and sees what becomes of them", async () => {
  const { plexus: hall, incidents } = join();
  await hall.transmit(Door, front);
  for (let index = 0; index < 500; index++) {
    await hall.transmit(Door, { name: `${index}`, text: "x".repeat(1_000) });
  }
  await hall.flush();
  const panels = [join(), join()];
  const states = panels.map(({ plexus }) => plexus.state(Door));
  for (const doors of states) {
    expect(await doors.ready).toEqual({ isComplete: false, missingCount: 0 });
    expect([doors.size, doors.entry("front")?.value]).toEqual([501, front]);
  }
  await hall.transmit(Door, back);
  hall.withdraw(Door, "front");
  for (const doors of states) {
    await expect
      .poll(() => [doors.entry("front")?.value, doors.entry("back")?.value])
      .toEqual([undefined, back]);
  }
  await hall.close();
  for (const doors of states) expect(doors.entry("back")?.isStale).toBe(true);
  expect([...incidents, ...panels.flatMap((panel) => panel.incidents)]).toEqual([]);
});

test("a sender that is cut off becomes stale", { tags: "long" }, async () => {
  const { plexus: hall, end } = join();
  await hall.transmit(Door, front);
  const doors = join().plexus.state(Door);
  await doors.ready;
  expect(doors.entry("front")?.isStale).toBe(false);
  ends.delete(end);
  await expect.poll(() => doors.entry("front")?.isStale, { timeout: 60_000 }).toBe(true);
});

test("control messages take no room from others while `send` is busy, and are not lost", async () => {
  const sent = [];
  let finish = () => {};
  const end = new CustomGanglion(
    {
      send(message) {
        sent.push(message);
        return new Promise((done) => {
          finish = done;
        });
      },
    },
    { queue: { limit: 1, policy: "drop-oldest" } },
  );
  const plexus = new Plexus({ ganglia: [end] });
  await end.transmit(Door, front);
  await end.transmit(Door, back);
  plexus.state(Door);
  const hearer = join();
  const got = [];
  hearer.end.reactRaw(">", (_, { topic }) => void got.push(topic));
  const closed = plexus.close();
  while (sent.length > 0) {
    void hearer.end.receive(sent.shift());
    finish();
    await turn();
  }
  await closed;
  expect(got).toEqual([Door.name, Door.name]);
  expect(end.stats().dropped).toEqual({});
});

test("an end that belongs to no plexus takes no notice of it", async () => {
  const alone = open();
  opened.push(alone);
  const got = [];
  alone.reactRaw(">", (_, { topic }) => void got.push(topic));
  const { plexus: hall } = join();
  await hall.transmit(Door, front);
  await join().plexus.state(Door).ready;
  expect(got).toEqual([Door.name]);
  expect(alone.stats().dropped).toEqual({});
});

test("a frame that is too short is malformed", async () => {
  const [sender, receiver] = [open(), open()];
  opened.push(sender, receiver);
  await sender.transmitRaw(controlTopic, new Uint8Array(3));
  await sender.flush();
  expect(receiver.stats().dropped).toEqual({ malformed: 1 });
});
