/** The monitor and its consumers read each message by its own schema. */
import { readFile, writeFile } from "node:fs/promises";
import { Neuron, openGanglion, Question } from "plexo";
import { avroCodec } from "plexo/avro";
import { exportTables, openRecording, play, record } from "plexo/record";
import { idOfSchema, loadDecoder } from "plexo/schemas";
import { expect, test } from "vitest";
import { identityOf } from "../../../src/core/schema-identity.ts";
import { TestShell } from "../../support/cli/shell.ts";
import { freePort } from "../../support/free-port.ts";
import { degreesIn, heat, heatWith } from "../../support/heat.ts";
import { observe, observerPlexus } from "../../support/monitor/observed.ts";
import { eventsOf, temporaryPath } from "../../support/recording-files.ts";
import { quietPlexus, wire } from "../../support/wired.ts";

const patience = { timeout: 15_000 };
const [Old, New] = [heatWith({ actual: 2 }), heatWith({ target: 2, actual: 3 })];
const topic = Old.name;

/** The field `actual` of each message, by the schema on its event. */
function actualsOf(events) {
  const messages = events.filter(({ kind }) => kind === "message");
  return Promise.all(
    messages.map(async ({ schema, payload }) =>
      schema ? (await loadDecoder(topic, schema)).toValue(payload).actual : "unreadable",
    ),
  );
}

async function observeSender(senderOptions = {}, observer = observerPlexus()) {
  const [sender, observed] = [quietPlexus(senderOptions), observe(observer)];
  await wire(sender, observer);
  await observed.monitor.ready;
  return { sender, ...observed };
}

async function recordSender(send, messageCount, options = {}, senderOptions = {}) {
  const [sender, logger, path] = [
    quietPlexus(senderOptions),
    observerPlexus(),
    await temporaryPath(),
  ];
  const recorder = await record(logger, { path, ...options });
  await wire(sender, logger);
  await recorder.ready;
  await send(sender);
  await expect.poll(() => recorder.status.messageCount, patience).toBe(messageCount);
  await recorder.close();
  return path;
}

async function sendBothVersions(sender) {
  await sender.transmit(Old, heat({ actual: 20 }));
  await sender.transmit(New, heat({ actual: 21, target: 4 }));
  await sender.transmit(Old, heat({ actual: 22 }));
}

test("a burst of two versions, longer than the monitor's queue, is read whole and in order", async () => {
  const { sender, events, all } = await observeSender();
  const actuals = Array.from({ length: 3_000 }, (_, index) => index + 1);
  for (const actual of actuals) {
    if (actual % 2 === 0) await sender.transmit(Old, heat({ actual }));
    else await sender.transmit(New, heat({ actual, target: 4 }));
  }
  await expect.poll(() => all("message").length, patience).toBe(actuals.length);
  const sample = (list) => [...list.slice(0, 4), ...list.slice(-2)];
  expect(await actualsOf(sample(all("message")))).toEqual(sample(actuals));
  expect(events.filter(({ kind, schema }) => kind === "message" && !schema)).toEqual([]);
});

test("a sender that closes at once is read by its schema", async () => {
  const { sender, events } = await observeSender();
  await sender.transmit(New, heat({ actual: 21, target: 4 }));
  await sender.close();
  await expect.poll(() => actualsOf(events), patience).toEqual([21]);
});

test("the messages of a hidden sender have their schemas", async () => {
  const { sender, events } = await observeSender({ visibility: "hidden" });
  await sendBothVersions(sender);
  await expect.poll(() => actualsOf(events), patience).toEqual([20, 21, 22]);
});

test("a recording of a hidden sender has its schemas, so a compatible reader gets its replay", async () => {
  const Written = degreesIn("C");
  const send = (sender) => sender.transmit(Written, { tank: "A", degrees: 20 });
  const path = await recordSender(send, 1, {}, { visibility: "hidden" });
  const [plexus, got] = [quietPlexus(), []];
  plexus.react(degreesIn("°C"), ({ degrees }) => void got.push(degrees));
  await play(await openRecording(path), plexus, { speed: Infinity });
  expect(got).toEqual([20]);
});

test("a snapshot has the schema of each of its values", async () => {
  const [sender, observer] = [quietPlexus(), observerPlexus()];
  for (const unit of ["°C", "°F"]) {
    await sender.transmit(degreesIn(unit, { keep: "tank" }), { tank: unit, degrees: 1 });
  }
  const { all } = observe(observer);
  await wire(sender, observer);
  const units = () =>
    all("message").map(({ key, role, schema }) => `${role} ${key} ${/°./.exec(schema?.text)?.[0]}`);
  await expect.poll(units, patience).toEqual(["snapshot °C °C", "snapshot °F °F"]);
});

test("bytes without an id have their sender's only schema, and none once it has two", async () => {
  const { sender, events, all } = await observeSender();
  const sendBytes = (type, value) => sender.transmitRaw(topic, type.codec.encode(heat(value)));
  await sender.transmit(Old, heat({ actual: 20 }));
  await sendBytes(Old, { actual: 21 });
  await expect.poll(() => actualsOf(events), patience).toEqual([20, 21]);
  await sender.transmit(New, heat({ actual: 22, target: 4 }));
  await expect.poll(() => all("type").at(-1).hasSeveralSchemas, patience).toBe(true);
  await sendBytes(New, { actual: 23, target: 4 });
  await expect.poll(() => actualsOf(events), patience).toEqual([20, 21, 22, "unreadable"]);
  expect(all("message").map(({ schemaId }) => schemaId !== undefined)).toEqual([
    true,
    false,
    true,
    false,
  ]);
});

test("bytes without an id have the subscribers' schema, and monitor.send gives them an id", async () => {
  const subscriber = quietPlexus();
  const actuals = [];
  subscriber.react(New, ({ actual }) => void actuals.push(actual));
  const { sender, monitor, events, all } = await observeSender({}, quietPlexus());
  await wire(subscriber, sender);
  await expect.poll(() => all("type").some(({ schema }) => schema), patience).toBe(true);
  await sender.transmitRaw(topic, New.codec.encode(heat({ actual: 21, target: 4 })));
  await expect.poll(() => actualsOf(events), patience).toEqual([21]);

  await sender.transmit(Old, heat({ actual: 20 }));
  await expect.poll(() => actualsOf(events), patience).toEqual([21, 20]);
  const { payload, schema } = all("message")[1];
  await monitor.send(topic, payload, { schema });
  await expect.poll(() => subscriber.stats().dropped.undecodable, patience).toBe(2);
  expect(actuals).toEqual([21]);
  expect(all("message")[2]).toMatchObject({ schemaId: idOfSchema(schema), schema });
});

test.each(["a program", "a tool"])(
  "bytes without an id have the subscribers' schema after %s has sent another",
  async (kind) => {
    const [earlier, subscriber, observer] = [quietPlexus(), quietPlexus(), observerPlexus()];
    const { sender, events, all } = await observeSender({}, observer);
    await wire(earlier, observer);
    await earlier.ready(topic, { receivers: 1, watchers: true });
    const { schema } = identityOf(Old.codec);
    if (kind === "a program") await earlier.transmit(Old, heat({ actual: 20 }));
    else await earlier.transmitRaw(topic, Old.codec.encode(heat({ actual: 20 })), { schema });
    await expect.poll(() => all("type").some((it) => it.sender && it.schema), patience).toBe(true);
    subscriber.react(New, () => {});
    await wire(subscriber, observer);
    const ofSubscribers = () => all("type").findLast((it) => it.sender === undefined)?.schema;
    await expect.poll(ofSubscribers, patience).toEqual(identityOf(New.codec).schema);
    await sender.transmitRaw(topic, New.codec.encode(heat({ actual: 21, target: 4 })));
    await expect.poll(async () => (await actualsOf(events)).at(-1), patience).toBe(21);
  },
);

test("a replayed request names its recorded schema, so a responder with another unit refuses it", async () => {
  const questionIn = (unit) => new Question(degreesIn(unit), degreesIn("°C", {}, "Reached"));
  const path = await recordSender(async (sender) => {
    sender.answer(questionIn("°F"), (request) => request);
    await sender.ask(questionIn("°F"), { tank: "A", degrees: 68 });
  }, 2);
  for (const [unit, expected] of [
    ["°F", [68]],
    ["°C", []],
  ]) {
    const [plexus, handled, kinds] = [quietPlexus(), [], []];
    plexus.on("incident", ({ kind }) => kinds.push(kind));
    plexus.answer(questionIn(unit), (request) => (handled.push(request.degrees), request));
    await play(await openRecording(path), plexus, { speed: Infinity, requests: true });
    expect([handled, kinds.includes("schema-mismatch")]).toEqual([expected, unit === "°C"]);
  }
});

test("an Avro responder resolves a replayed request by its recorded schema", async () => {
  const questionWith = (...names) => {
    const fields = names.map((name) => ({ name, type: "int" }));
    const codec = avroCodec({ type: "record", name: "Dose", fields });
    return new Question(new Neuron("Dose", Old.namespace, codec), degreesIn("°C"));
  };
  const reply = { tank: "A", degrees: 1 };
  const path = await recordSender(async (sender) => {
    sender.answer(questionWith("pump", "litres"), () => reply);
    await sender.ask(questionWith("pump", "litres"), { pump: 1, litres: 20 });
  }, 2);
  const [plexus, handled] = [quietPlexus(), []];
  plexus.answer(questionWith("litres", "pump"), (request) => (handled.push({ ...request }), reply));
  await play(await openRecording(path), plexus, { speed: Infinity, requests: true });
  expect(handled).toEqual([{ pump: 1, litres: 20 }]);
});

test("an export and plexo play read two versions of one program, also from a file without a footer", async () => {
  const path = await recordSender(sendBothVersions, 3);
  await exportTables(await openRecording(path), { path: `${path}.csv` });
  const [headings, ...rows] = (await readFile(`${path}.csv`, "utf8")).trim().split("\r\n");
  const column = headings.split(",").indexOf('"actual"');
  expect(rows.map((row) => row.split(",")[column])).toEqual(["20", "21", "22"]);

  const { stdout } = await new TestShell().run("play", path, "--speed", "100");
  const lines = stdout.trim().split("\n");
  expect(lines.map((line) => JSON.parse(line).value.actual)).toEqual([20, 21, 22]);

  const bytes = await readFile(path);
  // Without its footer, a file is scanned record by record.
  await writeFile(`${path}.cut`, bytes.subarray(0, -10));
  for (const each of [path, `${path}.cut`]) {
    const { info } = await openRecording(each, { verify: true });
    expect(info).toMatchObject({ messageCount: 3, lostCount: 0, files: [{ damageCount: 0 }] });
    expect(await actualsOf(await eventsOf(each))).toEqual([20, 21, 22]);
  }
});

test("a replay gives a typed subscriber the verdict of each recorded value", async () => {
  const [Celsius, Fahrenheit] = ["°C", "°F"].map((unit) => degreesIn(unit, { keep: "tank" }));
  const path = await recordSender(async (sender) => {
    await sender.transmit(Celsius, { tank: "A", degrees: 20 });
    await sender.transmit(Fahrenheit, { tank: "B", degrees: 68 });
  }, 2);
  const recording = await openRecording(path);
  for (const fromMs of [undefined, recording.info.lastMs + 1]) {
    const plexus = quietPlexus();
    const state = plexus.state(Celsius);
    await state.ready;
    await play(recording, plexus, { speed: Infinity, fromMs });
    const statuses = () =>
      ["A", "B"].map((key) => state.entry(key) && (state.entry(key).stale?.reason ?? "fresh"));
    await expect.poll(statuses, patience).toEqual(["fresh", undefined]);
    await expect.poll(() => plexus.stats().dropped.undecodable, patience).toBe(1);
  }
});

test("play resolves after a subscriber with another version has handled the messages", async () => {
  const path = await recordSender(sendBothVersions, 3);
  const [plexus, actuals] = [quietPlexus(), []];
  plexus.react(New, ({ actual }) => void actuals.push(actual));
  await play(await openRecording(path), plexus, { speed: Infinity });
  expect([actuals, plexus.stats().dropped.undecodable]).toEqual([[21], 2]);
});

test("plexo send gives a message the id of the schema that encoded it", async () => {
  const [url, plexus, ids] = [`pair://127.0.0.1:${await freePort()}`, quietPlexus(), []];
  plexus.react(New, (_, { schemaId }) => void ids.push(schemaId));
  await plexus.transmit(New, heat({ actual: 1, target: 4 }));
  plexus.infuse(await openGanglion(`${url}?bind`));
  await new TestShell().run("send", topic, '{"actual":21}', "--via", url);
  await expect.poll(() => ids, patience).toEqual([expect.any(String), ids[0]]);
});

test("plexo ask decodes a reply by the schema that it names", async () => {
  const [url, plexus] = [`pair://127.0.0.1:${await freePort()}`, quietPlexus()];
  const question = new Question(degreesIn("°C"), New);
  plexus.answer(question, () => heat({ actual: 21, target: 4 }));
  plexus.infuse(await openGanglion(`${url}?bind`));
  const request = [question.asked.name, '{"tank":"A","degrees":1}', "--via", url];
  const { stdout } = await new TestShell().run("ask", ...request);
  expect(JSON.parse(stdout)).toEqual({ tank: "A", target: 4, actual: 21 });
});
