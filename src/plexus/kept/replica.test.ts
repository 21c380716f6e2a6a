import { expect, test } from "vitest";
import { jsonCodec } from "../../codec/json.ts";
import { Namespace } from "../../namespace.ts";
import { Neuron } from "../../neuron.ts";
import { Replica } from "./replica.ts";

test("a value that becomes stale while nothing else happens is told", async () => {
  const Door = new Neuron("Door", new Namespace("dev.home"), jsonCodec(), { keep: true });
  const ignore = () => {};
  const replica = new Replica(Door, "0000000000000001", undefined, ignore);
  const log = [];
  const source = replica.sourceFor();
  source.watch((key) => log.push(source.current(key).isStale));
  const sender = "0000000000000002";
  replica.view.put({ key: "", value: {}, sender, sequence: 0, isStale: false });
  await Promise.resolve();
  replica.view.setStale(sender, true);
  await Promise.resolve();
  expect(log).toEqual([false, true]);
});

test("a reactant gets no value of a sender that may be gone, unless it is heard again", async () => {
  const Door = new Neuron("Door", new Namespace("dev.home"), jsonCodec(), { keep: (key) => key });
  const ignore = () => {};
  const replica = new Replica(Door, "0000000000000001", undefined, ignore);
  const [gone, there] = ["0000000000000002", "0000000000000003"];
  replica.view.put({ key: "front", value: "front", sender: gone, sequence: 0, isStale: true });
  replica.view.put({ key: "back", value: "back", sender: there, sequence: 0, isStale: false });
  const got = [];
  const listener = (value) => got.push(value);
  replica.add(listener);
  replica.replayAll(listener);
  await Promise.resolve();
  expect(got).toEqual(["back"]);
  replica.view.setStale(gone, false);
  await Promise.resolve();
  expect(got).toEqual(["back", "front"]);
});

test("of equal values, only that of a sender that may be gone waits until it is heard again", async () => {
  const Lamp = new Neuron("Lamp", new Namespace("dev.home"), jsonCodec(), { keep: true });
  const replica = new Replica(Lamp, "0000000000000001", undefined, () => {});
  const [gone, there] = ["0000000000000002", "0000000000000003"];
  for (const sender of [gone, there]) {
    replica.view.put({ key: "", value: "on", sender, sequence: 0, isStale: false });
  }
  const waiting = [];
  const listener = (value, impulse) => waiting.push({ value, impulse });
  replica.add(listener);
  replica.replayAll(listener);
  replica.view.setStale(gone, true);
  expect(waiting.map((each) => replica.isKept(listener, each))).toEqual([false, true]);
});
