import { expect, test } from "vitest";
import { openPlexus } from "../../../test/support/joined.ts";
import { jsonCodec } from "../../codec/json.ts";
import { Namespace } from "../../core/namespace.ts";
import { Neuron } from "../../core/neuron.ts";
import { turn } from "../../testing/until.ts";

const home = new Namespace("dev.home");
const Door = new Neuron("Door", home, jsonCodec(), { keep: ({ name }) => name });
const front = { name: "front", isOpen: true };

test("after await transmit, each new state has the value and has reported it once", async () => {
  const hall = openPlexus();
  // The first state creates the replica, and the second shares it.
  for (const name of ["front", "back"]) {
    const doors = hall.state(Door);
    const changes = [];
    doors.on("change", ({ key, value }) => key === name && changes.push(value.isOpen));
    await hall.transmit(Door, { name, isOpen: true });
    expect([changes, doors.entry(name).value.isOpen]).toEqual([[true], true]);
    await hall.transmit(Door, { name, isOpen: false });
    expect([changes, doors.entry(name).value.isOpen]).toEqual([[true, false], false]);
    await doors.ready;
    expect(changes).toEqual([true, false]);
  }
});

test("a state has the earlier values of its plexus at once", async () => {
  const hall = openPlexus();
  await hall.transmit(Door, front);
  await hall.transmit(Door, { name: "back", isOpen: true });
  const doors = hall.state(Door);
  expect(doors.size).toBe(2);
  hall.withdraw(Door, "back");
  const read = () => [[...doors.entries()], doors.all("front"), doors.all("back"), doors.size];
  const early = read();
  expect(doors.entry("front")?.value).toEqual(front);
  await doors.ready;
  expect(early).toEqual(read());
});

test("a kept value does not change when its sender reuses the Buffer", async () => {
  const [hall, bytes] = [openPlexus(), Buffer.from(JSON.stringify(front))];
  await hall.transmitRaw(Door, bytes);
  bytes.fill(0);
  expect(hall.state(Door).entry("front")?.value).toEqual(front);
});

test("a loop over a new state gets an earlier value once", async () => {
  const hall = openPlexus();
  await hall.transmit(Door, front);
  const doors = hall.state(Door);
  void doors.ready.then(() => hall.transmit(Door, { name: "back", isOpen: true }));
  const keys = [];
  for await (const { key } of doors) if (keys.push(key) === 2) break;
  expect(keys).toEqual(["front", "back"]);
});

test("a message does not wait for a new state, and closing releases its sender", async () => {
  const hall = openPlexus();
  const received = [];
  hall.react(Door, (door) => void received.push(door));
  hall.state(Door);
  const sent = hall.transmit(Door, front);
  expect(received).toEqual([front]);
  await hall.close();
  await expect(sent).resolves.toBeUndefined();
});

test("a codec that decodes in place does not change the value that its plexus keeps", async () => {
  const flip = (bytes) => bytes.reverse();
  const codec = {
    name: "flipped",
    encode: (text) => flip(new TextEncoder().encode(text)),
    decode: (bytes) => new TextDecoder().decode(flip(bytes)),
  };
  const [hall, Word] = [openPlexus(), new Neuron("Word", home, codec, { keep: true })];
  await hall.transmit(Word, "open");
  for (let round = 0; round < 2; round++) {
    using state = hall.state(Word);
    await state.ready;
    expect(state.entry()?.value).toBe("open");
  }
});

test("an entry tells its age through a proxy that wraps nested objects, as Vue's does", async () => {
  const reactive = (it) =>
    typeof it === "object" && it !== null
      ? new Proxy(it, { get: (...read) => reactive(Reflect.get(...read)) })
      : it;
  const hall = openPlexus();
  await hall.transmit(Door, front);
  const doors = hall.state(Door);
  await doors.ready;
  expect(reactive(doors.entry("front")).ageMs).toBeGreaterThanOrEqual(0);
});

test("a new state reports that a value which it has shown is withdrawn", async () => {
  const hall = openPlexus();
  await hall.transmit(Door, front);
  const doors = hall.state(Door);
  const changes = [];
  doors.on("change", ({ key, isWithdrawn }) => changes.push([key, isWithdrawn]));
  expect(doors.entry("front")?.value).toEqual(front);
  hall.withdraw(Door, "front");
  await doors.ready;
  expect(changes).toEqual([["front", true]]);
});

test("changes that a listener makes are reported once, and so are later ones", async () => {
  const hall = openPlexus();
  const doors = hall.state(Door);
  await doors.ready;
  const changes = [];
  doors.on("change", ({ key, value }) => {
    changes.push([key, value.isOpen]);
    if (key !== "front" || !value.isOpen) return;
    void hall.transmit(Door, { name: "back", isOpen: true });
    void hall.transmit(Door, { name: "front", isOpen: false });
  });
  const expected = [
    ["front", true],
    ["back", true],
    ["front", false],
  ];
  for (let round = 0; round < 2; round += 1) {
    await hall.transmit(Door, front);
    await turn();
    expect(changes.splice(0)).toEqual(expected);
  }
});
