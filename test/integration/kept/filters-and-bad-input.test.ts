/** What plexuses say about kept values may be wrong, or concern what does not pass here. */
import { expect, test } from "vitest";
import { jsonCodec } from "../../../src/codec/json.ts";
import { Namespace } from "../../../src/core/namespace.ts";
import { Neuron } from "../../../src/core/neuron.ts";
import { Question } from "../../../src/core/question.ts";
import { PairGanglion } from "../../../src/ganglion/pair/index.ts";
import { openGanglion } from "../../../src/plexus/open-ganglion.ts";
import { decodeKeptMessage, encodeKeptMessage } from "../../../src/protocol/kept/control-codec.ts";
import { answersTopic } from "../../../src/protocol/requests/control-priority.ts";
import { openPair, openPlexus } from "../../support/joined.ts";
import { incidentsOf } from "../../support/pairs.ts";

const home = new Namespace("dev.home");
const Door = new Neuron("Door", home, jsonCodec(), { keep: ({ name }) => name });

test("kept values do not pass a plexus whose filters refuse their topic, and `ready` does not wait", async () => {
  const [[near, left], [right, far]] = [await openPair(), await openPair()];
  const hall = openPlexus({ ganglia: [near] });
  openPlexus({ ganglia: [left, right], ignored: [Door] });
  await hall.transmit(Door, { name: "front" });
  const doors = openPlexus({ ganglia: [far] }).state(Door);
  expect(await doors.ready).toEqual({ isComplete: true, missingCount: 0 });
  expect(doors.size).toBe(0);
});

test("`ready` does not wait for a peer whose filters refuse the topic", async () => {
  const [near, far] = await openPair({ ignored: [Door] });
  openPlexus({ ganglia: [near] });
  const doors = openPlexus({ ganglia: [far] }).state(Door);
  expect(await doors.ready).toEqual({ isComplete: true, missingCount: 0 });
});

/** Stands at the end of a pair for a plexus, and says what it likes. */
async function openStranger(far) {
  let hear = () => {};
  const asked = new Promise((resolve) => {
    hear = resolve;
  });
  const { talk } = far.attach({
    nodeId: "00000000000000bb",
    changed() {},
    readinessChanged() {},
    talkersChanged() {},
    left() {},
    heard: (bytes) => hear(decodeKeptMessage(bytes)),
  });
  await far.opened;
  return { talk, asked };
}

test("a kept value with malformed fields is dropped, and harms nobody on its way", async () => {
  const [near, far] = await openPair();
  const inner = openPlexus();
  openPlexus({ ganglia: [near, inner] });
  const { talk, asked } = await openStranger(far);
  inner.state(Door);
  const { topic, from: to } = await asked;
  const incidents = incidentsOf(inner);
  const value = { sequence: 0, payload: Buffer.from('{"name":"x"}'), fields: Buffer.of(255) };
  const head = { kind: "told", topic, from: "00000000000000aa", hops: 0, to: [to] };
  const told = { ...head, values: [value], after: -1, upTo: 0, latest: 0, isLast: true };
  void talk.say(topic, encodeKeptMessage(told), undefined);
  expect((await incidents.next("dropped")).reason).toBe("undecodable");
  await far.close();
});

test("a malformed list of recent calls is dropped, and the next question is answered", async () => {
  const [near, far] = await openPair();
  const storehouse = openPlexus({ ganglia: [near] });
  const Stock = new Question(Door, new Neuron("Stock", home, jsonCodec()));
  await storehouse.answer(Stock, () => 3).ready;
  const { talk, asked } = await openStranger(far);
  storehouse.state(Door);
  const { from: to } = await asked;
  const incidents = incidentsOf(storehouse);
  const head = { kind: "letter", topic: answersTopic, from: "00000000000000aa", hops: 0, to: [to] };
  const letter = { ...head, content: Buffer.of(8, 255) };
  void talk.say(answersTopic, encodeKeptMessage(letter), undefined);
  expect((await incidents.next("dropped")).reason).toBe("malformed");
  expect(await storehouse.ask(Stock, { name: "front" })).toBe(3);
  await far.close();
});

test("who takes only short messages gets what is kept in short ones, and the connection lasts", async () => {
  const server = await openGanglion("pair://127.0.0.1:0?bind");
  await server.opened;
  const hall = openPlexus({ ganglia: [server] });
  for (let index = 0; index < 20; index++) {
    await hall.transmit(Door, { name: `${index}`, text: "x".repeat(5_000) });
  }
  await hall.transmit(Door, { name: "long", text: "x".repeat(50_000) });
  const incidents = [];
  hall.on("incident", ({ reason }) => incidents.push(reason));
  const connect = { host: "127.0.0.1", port: server.address.port };
  const far = new PairGanglion({ connect, messageBytesMax: 10_000 });
  const doors = openPlexus({ ganglia: [far] }).state(Door);
  // The long value is missing.
  expect(await doors.ready).toEqual({ isComplete: false, missingCount: 0 });
  expect(doors.size).toBe(20);
  expect(new Set(incidents)).toEqual(new Set(["unsendable"]));
});
