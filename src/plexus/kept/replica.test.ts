import { expect, test } from "vitest";
import { jsonCodec } from "../../codec/json.ts";
import { Impulse } from "../../core/impulse.ts";
import { originOfText, textOfOrigin } from "../../core/impulse-id.ts";
import { Namespace } from "../../core/namespace.ts";
import { Neuron } from "../../core/neuron.ts";
import { KeptReactant } from "./kept-reactant.ts";
import { Replica } from "./replica.ts";

const recorder = { delivered: 0 };
const owner = { contested: () => {}, notified: (outcome) => outcome };

/** @returns The values that a reactant with `kept` gets, and their senders, and its receptor. */
function react(replica) {
  const got = { values: [], senders: [] };
  const call = (value, { label }) => {
    got.values.push(value);
    got.senders.push(label && textOfOrigin(label));
  };
  const reactant = new KeptReactant(replica.neuron, call, {});
  replica.addReactant(replica.neuron, reactant);
  return { ...got, receptor: reactant.receptor };
}

test("a value that becomes stale while nothing else happens is told", async () => {
  const Door = new Neuron("Door", new Namespace("dev.home"), jsonCodec(), { keep: true });
  const replica = new Replica(Door, recorder, owner);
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
  const replica = new Replica(Door, recorder, owner);
  const [gone, there] = ["0000000000000002", "0000000000000003"];
  replica.view.put({ key: "front", value: "front", sender: gone, sequence: 0, isStale: true });
  replica.view.put({ key: "back", value: "back", sender: there, sequence: 0, isStale: false });
  const got = react(replica).values;
  await Promise.resolve();
  expect(got).toEqual(["back"]);
  replica.view.setStale(gone, false);
  await Promise.resolve();
  expect(got).toEqual(["back", "front"]);
});

test("of equal values, only that of a sender that may be gone waits until it is heard again", async () => {
  const Lamp = new Neuron("Lamp", new Namespace("dev.home"), jsonCodec(), { keep: true });
  const replica = new Replica(Lamp, recorder, owner);
  const [gone, there] = ["0000000000000002", "0000000000000003"];
  for (const sender of [gone, there]) {
    replica.view.put({ key: "", value: "on", sender, sequence: 0, isStale: false });
  }
  const { senders } = react(replica);
  replica.view.setStale(gone, true);
  await Promise.resolve();
  expect(senders).toEqual([there]);
});

test("a state gets the stored values that a lost sender has not delivered", async () => {
  const keep = ({ tank }) => tank;
  const Level = new Neuron("Level", new Namespace("dev.home"), jsonCodec(), { keep });
  const sender = "0000000000000002";
  let isAlive = true;
  const replica = new Replica(Level, recorder, { ...owner, covers: () => isAlive });
  let watcher;
  const watch = (_, given) => {
    watcher = given;
    return { ready: Promise.resolve(true) };
  };
  await replica.stored.read([{ watch }], []);
  const deliver = (tank, sequence) =>
    replica.view.put({ key: tank, value: { tank, sequence }, sender, sequence, isStale: false });
  const store = (tank, sequence) => {
    const impulse = Impulse.ofValue(Level, { tank, sequence });
    impulse.label = { ...originOfText(sender), sequence, hops: 1 };
    watcher.stored(tank, impulse, new Date());
  };
  const reacted = react(replica).values;
  const source = replica.sourceFor();
  const tanks = ["changed", "new", "delivered", "deleted"];
  const sequences = () => tanks.map((tank) => source.current(tank)?.value.sequence);

  deliver("changed", 0);
  for (const [index, tank] of tanks.entries()) store(tank, index + 1);
  deliver("delivered", 3);
  watcher.deleted("deleted", true);
  expect(sequences()).toEqual([0, undefined, 3, undefined]);
  isAlive = false;
  replica.view.setStale(sender, true, "connection-lost");
  await expect.poll(sequences).toEqual([1, 2, 3, undefined]);
  expect(source.current("changed").stale.reason).toBe("restored");
  expect(source.current("delivered").stale.reason).toBe("connection-lost");
  expect(reacted).toEqual([]);
  // These readings are stale, so a reactant that starts now gets none either.
  const later = react(replica).values;
  await new Promise((resolve) => setImmediate(resolve));
  expect(later).toEqual([]);
});

test("a stale value does not make a reactant get the messages of others again", async () => {
  const Lamp = new Neuron("Lamp", new Namespace("dev.home"), jsonCodec(), { keep: true });
  const replica = new Replica(Lamp, recorder, owner);
  const sender = "0000000000000002";
  replica.view.put({ key: "", value: "on", sender, sequence: 0, isStale: true });
  const { values, receptor } = react(replica);
  void receptor.take("off", Impulse.ofValue(Lamp, "off"), recorder);
  const message = { key: "", sender: undefined, sequence: undefined, isStale: false };
  replica.view.put({ ...message, value: "off" });
  await Promise.resolve();
  expect(values).toEqual(["off"]);
});
