/** The order in which a new requester gets the offers of many devices. */
import { once } from "node:events";
import { type AddressInfo, createConnection, createServer } from "node:net";
import { Neuron, openGanglion, Plexus, Question } from "plexo";
import { connect } from "plexo/client";
import { encryptedCodec } from "plexo/encrypted";
import { jsonCodec } from "plexo/json";
import { msgpackCodec } from "plexo/msgpack";
import { expect, onTestFinished, test, vi } from "vitest";
import { ByteWriter } from "../../../src/protocol/byte-writer.ts";
import { answersTopic } from "../../../src/protocol/requests/control-priority.ts";
import { keyHashOf } from "../../../src/protocol/requests/sought-keys.ts";
import { freePort } from "../../support/free-port.ts";
import { brewery, Note, startServer } from "./wire.ts";

const patient = { timeoutMs: 60_000 };
const deviceCount = 300;
const last = "last";
const plain = jsonCodec<{ id: string }>();
const secret = encryptedCodec(plain, [{ id: 1, key: new Uint8Array(32) }]);

function questionOf(name: string, codec = plain, options: { key?: "id" } = { key: "id" }) {
  const [asked, answered] = [name, `${name}Done`].map((each) => new Neuron(each, brewery, codec));
  return new Question(asked, answered, options);
}

/** Relays a TCP port, and collects what passes. */
async function tap(port: number) {
  const [sent, received]: Buffer[][] = [[], []];
  const relay = createServer((inner) => {
    const outer = createConnection(port, "127.0.0.1");
    for (const socket of [inner, outer]) socket.setNoDelay().on("error", () => {});
    inner.on("data", (chunk) => sent.push(chunk));
    outer.on("data", (chunk) => received.push(chunk));
    inner.pipe(outer).pipe(inner);
  }).listen(0, "127.0.0.1");
  await once(relay, "listening");
  onTestFinished(() => void relay.close());
  return {
    port: (relay.address() as AddressInfo).port,
    sent: () => Buffer.concat(sent),
    received: () => Buffer.concat(received),
  };
}

async function startFleet(question: ReturnType<typeof questionOf>, count = deviceCount) {
  const port = await freePort();
  const ganglia = [await openGanglion(`pair://127.0.0.1:${port}?bind`)];
  const { url, plexus } = await startServer({}, { ganglia });
  plexus.react(Note, () => {});
  const join = () => {
    const client = connect(url);
    onTestFinished(() => client.close());
    return client;
  };
  const addDevice = (id: string) => join().answer(question, (value) => value, { keys: [id] }).ready;
  await Promise.all(Array.from({ length: count - 1 }, (_, index) => addDevice(`d${index}`)));
  await addDevice(last);

  const link = await tap(port);
  const requester = await Plexus.open(`pair://127.0.0.1:${link.port}`);
  onTestFinished(() => requester.close({ lingerMs: 0 }));
  await requester.ready(Note);
  /** How many other devices' offers have preceded this text. */
  const offersBefore = (text: string) => {
    const [before, ...rest] = link.received().toString("latin1").split(text);
    expect(rest).not.toHaveLength(0);
    return new Set(before.match(/"keys":\["d\d+"\]/g)).size;
  };
  return { plexus, requester, join, link, offersBefore };
}

test("the offer for a request's key comes first, also if the server has another requester", async () => {
  const Adjust = questionOf("Adjust");
  const { plexus, requester, offersBefore } = await startFleet(Adjust);
  await plexus.ask(Adjust, { id: "d0" }, patient);

  expect(await requester.ask(Adjust, { id: last }, patient)).toEqual({ id: last });
  expect(offersBefore(`["${last}"]`)).toBeLessThan(deviceCount / 2);

  const missing = requester.ask(Adjust, { id: "none" }, patient);
  await expect(missing).rejects.toMatchObject({ reason: "nobody" });
  const ids = Array.from({ length: deviceCount / 10 }, (_, index) => ({ id: `d${10 * index}` }));
  expect(await Promise.all(ids.map((each) => requester.ask(Adjust, each, patient)))).toEqual(ids);
});

test("a responder for all keys gets no request of a device, and its offers do not wait", async () => {
  const [Adjust, Count] = [questionOf("Adjust"), questionOf("Count", plain, {})];
  const { requester, join, offersBefore } = await startFleet(Adjust, 2 * deviceCount);
  const service = join();
  await service.answer(Adjust, () => ({ id: "any" })).ready;
  await service.answer(Count, () => ({ id: "count" })).ready;

  const replies = [Adjust, Count].map((each) => requester.ask(each, { id: last }, patient));

  expect(await Promise.all(replies)).toEqual([{ id: last }, { id: "count" }]);
  expect(offersBefore(Count.answered.name)).toBeLessThan(deviceCount);
  expect(offersBefore(`["${last}"]`)).toBeLessThan(deviceCount);
});

test("the early requests of a new requester alternate between responders without keys", async () => {
  const [Adjust, Count] = [questionOf("Adjust"), questionOf("Count", plain, {})];
  const { requester, join } = await startFleet(Adjust, 2 * deviceCount);
  await join().answer(Count, () => ({ id: "one" })).ready;
  await join().answer(Count, () => ({ id: "two" })).ready;

  const ids = [];
  const ask = (question: typeof Count) => requester.ask(question, { id: last }, patient);
  await Promise.all([ask(Adjust), ask(Count)]);
  for (let count = 0; count < 6; count++) ids.push((await ask(Count)).id);

  expect(new Set(ids)).toEqual(new Set(["one", "two"]));
});

test.for([
  { codec: plain, isNamed: true },
  { codec: secret, isNamed: false },
])("a requester names the key's hash for $codec.name: $isNamed", async ({ codec, isNamed }) => {
  const Adjust = questionOf("Adjust", codec);
  const { requester, link } = await startFleet(questionOf("Other"), 1);

  const request = requester.ask(Adjust, { id: "private" }, patient);

  await expect(request).rejects.toMatchObject({ reason: "nobody" });
  const field = new ByteWriter();
  field.text(Adjust.asked.name);
  for (const number of [1, keyHashOf("private")]) field.varint(number);
  expect(link.sent().includes(Buffer.from(field.finish()))).toBe(isNamed);
  expect(link.sent().includes("private")).toBe(false);
});

test("`askAll` ends the pacing of the offers, and later keys do not start it again", async () => {
  const Adjust = questionOf("Adjust");
  const { plexus, requester } = await startFleet(Adjust);
  const { router } = plexus.internals.control.obtain();
  const hints: string[] = [];
  router.register({
    subscriptionReceived: (topic, isNew, follow) => {
      if (topic === answersTopic && !isNew) hints.push(follow?.sought ? "keys" : "all");
    },
  });
  const askAll = async (id: string) => {
    const replies = [];
    for await (const reply of requester.askAll(Adjust, { id }, patient)) replies.push(reply);
    return replies;
  };

  const first = requester.ask(Adjust, { id: last }, patient);
  const [all, second] = [askAll("d200"), requester.ask(Adjust, { id: "d250" }, patient)];

  expect(await Promise.all([first, second])).toEqual([{ id: last }, { id: "d250" }]);
  expect(await all).toHaveLength(1);
  expect(hints.slice(0, 2)).toEqual(["keys", "all"]);
  expect(hints.slice(2)).not.toContain("keys");
});

test("a requester that cannot read the key tries the responders in the order of their joins", async () => {
  const [Adjust, Blind] = [{ key: "id" as const }, {}].map((each) =>
    questionOf("Adjust", msgpackCodec(), each),
  );
  const { requester, join } = await startFleet(Adjust, 1);
  await join().answer(Adjust, () => ({ id: "any" })).ready;

  expect(await requester.ask(Blind, { id: last }, patient)).toEqual({ id: last });
});

test("the offers of a small fleet need no timer", async () => {
  const Adjust = questionOf("Adjust");
  const { plexus } = await startFleet(Adjust, 100);
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  onTestFinished(() => void vi.useRealTimers());

  expect(await plexus.ask(Adjust, { id: last }, patient)).toEqual({ id: last });
});
