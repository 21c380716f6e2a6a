// @module-tag long
/** What a monitor reports in cases that do not depend on the transport. */
import { Neuron, Plexus, Question } from "plexo";
import { avroCodec } from "plexo/avro";
import { CustomGanglion } from "plexo/custom";
import { encryptedCodec } from "plexo/encrypted";
import { jsonCodec } from "plexo/json";
import { Monitor } from "plexo/monitor";
import { expect, test, vi } from "vitest";
import { z } from "zod";
import { Impulse } from "../../../src/core/impulse.ts";
import { systemClock } from "../../../src/io/clock.ts";
import { memoryStore } from "../../../test/support/memory-store.ts";
import {
  Count,
  Door,
  home,
  observe,
  observeAt,
  observerPlexus,
  startProgram,
  Tank,
  tankText,
} from "../../../test/support/monitor/observed.ts";
import { sleep, useSimulatedHost } from "../../../test/support/simulated/host.ts";
import { quietPlexus, wire } from "../../../test/support/wired.ts";

useSimulatedHost();

const upTo = (count: number): number[] => Array.from({ length: count }, (_, index) => index);

test("overlapping patterns report a message once, and other topics not at all", async () => {
  const { program, url } = await startProgram("pair");
  const topics = [Count.name, "dev.*.*.Count.*", "dev.plexo.*.Count.>"];
  await program.transmit(Door, "open");
  const { all, lines, until } = await observeAt(url, { topics });
  await program.transmit(Count, 1);
  await program.transmit(Door, "shut");
  await program.transmit(Count, 2);
  await until("message - 2");
  await expect.poll(() => all("type").map(({ topic }) => topic)).toEqual([Count.name]);
  expect(lines()).toEqual(["message - 1", "message - 2"]);
});

test("a program that starts later has joined, and the snapshot does not repeat its messages", async () => {
  const { plexus, monitor, lines, programs, until } = observe(observerPlexus());
  const hub = quietPlexus({ visibility: "hidden" });
  await hub.adapt(">");
  await wire(hub, plexus);
  await monitor.ready;
  const program = quietPlexus({ name: "late" });
  await wire(hub, program);
  await program.ready(Door, { watchers: true, receivers: 1 });
  await program.transmit(Door, "open");
  await program.transmit(Tank, { tank: "A", celsius: 1 });
  await expect.poll(programs).toEqual(["late joined"]);
  await expect.poll(() => monitor.network.types).toHaveLength(2);
  program.markStale(Door);
  await until("marked -");
  program.withdraw(Tank, "A");
  await until("withdrawn A");
  expect(lines()).toEqual([
    'message - "open"',
    `message ${tankText("A", 1)}`,
    "marked -",
    "withdrawn A",
  ]);
});

test("requests and replies have their roles, and responders and listeners describe their types", async () => {
  const Reply = new Neuron("Reply", home, jsonCodec(z.string()));
  const Spell = new Question(Count, Reply);
  const { program, url } = await startProgram("multicast");
  program.answer(Spell, (count) => `number ${count}`);
  program.react(Tank, () => {});
  const { plexus, all, lines } = await observeAt(url);
  const typeOf = (topic: string) => all("type").findLast((type) => type.topic === topic);
  await expect.poll(() => typeOf(Count.name)).toMatchObject({ answerTopic: Reply.name });
  await expect.poll(() => typeOf(Reply.name)?.schema?.text).toContain("string");
  expect(typeOf(Tank.name)).toMatchObject({ sender: undefined, kept: { hasKeys: true } });
  await plexus.ask(Spell, 1, { timeoutMs: 30_000 });
  await expect.poll(lines).toEqual(["request - 1", 'reply - "number 1"']);
});

test("the plexus of a monitor keeps its own typed states and values", async () => {
  const { url } = await startProgram("pair", async (early) => {
    await early.transmit(Tank, { tank: "A", celsius: 1 });
  });
  const { plexus, monitor, all, until } = await observeAt(url);
  const tanks = plexus.state(Tank);
  await expect.poll(() => tanks.entry("A")?.value).toEqual({ tank: "A", celsius: 1 });
  await plexus.transmit(Tank, { tank: "B", celsius: 2 });
  await until(`message ${tankText("B", 2)}`);
  plexus.withdraw(Tank, "B");
  await until("withdrawn B");
  expect(all("type").find(({ sender }) => sender === monitor.id)?.schema?.text).toContain("°C");
});

test("all snapshot values of an encrypted type are reported, without keys", async () => {
  const codec = encryptedCodec(jsonCodec<string>(), [{ id: 1, key: new Uint8Array(32).fill(7) }]);
  const Secret = new Neuron("Secret", home, codec, { keep: (value) => value });
  const { program, url } = await startProgram("pair", async (early) => {
    for (const value of ["a", "b", "c"]) await early.transmit(Secret, value);
  });
  const { all } = await observeAt(url);
  const values = () => all("message").map(({ key, payload }) => [key, codec.decode(payload)]);
  await expect.poll(values).toEqual(["a", "b", "c"].map((value) => [undefined, value]));
  await program.close({ lingerMs: 10_000 });
  await expect.poll(() => all("status")).toMatchObject([{ key: undefined, status: "closed" }]);
});

test("a kept value whose message had no key follows with its key", async () => {
  const { plexus, monitor, lines, until } = observe(observerPlexus());
  const program = quietPlexus();
  await program.transmit(Tank, { tank: "A", celsius: 1 });
  await wire(program, plexus);
  await until(`snapshot ${tankText("A", 1)}`);
  await monitor.ready;
  // As multicast does for receivers that may not understand metadata.
  const arrive = plexus.arrive.bind(plexus);
  vi.spyOn(plexus, "arrive").mockImplementation(({ topic, bytes, source, label }, from) =>
    arrive(Impulse.ofBytes(topic, bytes, source, label), from),
  );
  await program.transmit(Tank, { tank: "B", celsius: 2 });
  await until(`snapshot ${tankText("B", 2)}`);
  await until("withdrawn -");
  expect(lines()).toContain('message - {"tank":"B","celsius":2}');
});

test("a value expires, and one whose connection returns is fresh again", async () => {
  const Brief = new Neuron("Brief", home, jsonCodec(), { keep: () => "brief", staleAfterMs: 50 });
  const { plexus, until, lines } = observe(observerPlexus());
  const program = quietPlexus();
  await program.transmit(Tank, { tank: "A", celsius: 1 });
  await program.transmit(Brief, 1);
  const cable = await wire(program, plexus);
  await until("expired brief");
  await until(`snapshot ${tankText("A", 1)}`);
  cable.cut();
  await until("connection-lost A");
  cable.restore();
  await until("fresh A");
  expect(lines().filter((line) => line.startsWith("snapshot"))).toHaveLength(2);
});

test("messages sent while the connection was broken are a gap, but withdrawals and marks are not", async () => {
  const { plexus, monitor, all, until } = observe(observerPlexus());
  const program = quietPlexus();
  const cable = await wire(program, plexus, "pubsub");
  await program.ready(Count, { watchers: true, receivers: 1 });
  await program.transmit(Count, 0);
  await program.transmit(Tank, { tank: "A", celsius: 0 });
  await monitor.ready;
  for (const celsius of upTo(20)) {
    await program.transmit(Tank, { tank: "B", celsius });
    program.markStale(Tank, "B");
    program.withdraw(Tank, "B");
  }
  await program.transmit(Tank, { tank: "A", celsius: 1 });
  await until(`message ${tankText("A", 1)}`);
  await until("withdrawn B");
  cable.cut();
  await until("connection-lost A");
  for (const count of [1, 2, 3]) await program.transmit(Count, count);
  cable.restore();
  await until("fresh A");
  await program.ready(Count, { watchers: true, receivers: 1 });
  await program.transmit(Count, 4);
  await expect
    .poll(() => all("loss"))
    .toMatchObject([{ topic: Count.name, count: 3, reason: "gap" }]);
});

test("a value that is kept without a message is no loss, but one that a snapshot repairs is", async () => {
  const { plexus, all, until } = observe(observerPlexus());
  const program = quietPlexus();
  const cable = await wire(program, plexus, "pubsub");
  const send = (celsius: number) => program.transmit(Tank, { tank: "A", celsius });
  await program.ready(Tank, { watchers: true, receivers: 1 });
  await send(0);
  await sleep(3_000);
  const replay = { isStale: false, heardMs: systemClock.nowMs() };
  program.senderFor(undefined).keepStored(Tank, { tank: "A", celsius: 1 }, replay);
  await until(`snapshot ${tankText("A", 1)}`);
  await send(2);
  await sleep(5_000);
  expect(all("loss")).toEqual([]);

  cable.cut();
  await until("connection-lost A");
  await send(3);
  cable.restore();
  await until(`snapshot ${tankText("A", 3)}`);
  await send(4);
  await expect.poll(() => all("loss")).toMatchObject([{ count: 1, reason: "gap" }]);
});

test("a gap that has just opened is reported when the monitor closes", async () => {
  const { plexus, monitor, all, until } = observe(observerPlexus());
  const program = quietPlexus();
  const cable = await wire(program, plexus, "pubsub");
  await program.ready(Count, { watchers: true, receivers: 1 });
  await program.transmit(Count, 0);
  await program.transmit(Tank, { tank: "A", celsius: 0 });
  await monitor.ready;
  await until(`message ${tankText("A", 0)}`);
  cable.cut();
  await until("connection-lost A");
  await program.transmit(Count, 1);
  cable.restore();
  await until("fresh A");
  await program.ready(Count, { watchers: true, receivers: 1 });
  await program.transmit(Count, 2);
  await until("message - 2");
  await plexus.close();
  await monitor.closed;
  expect(all("loss")).toMatchObject([{ topic: Count.name, count: 1, reason: "gap" }]);
});

test("a busy consumer slows the sender down, and gets everything in order", {
  tags: "long",
}, async () => {
  const { program, url } = await startProgram("pair", async (early) => {
    await early.transmit(Tank, { tank: "A", celsius: -1 });
  });
  let gate: Promise<void> | undefined;
  const { plexus, lines, all, until } = await observeAt(url, { onEvent: () => gate });
  await until(`snapshot ${tankText("A", -1)}`);
  let open = (): void => {};
  gate = new Promise((resolve) => (open = resolve));
  const counts = upTo(20_000);
  const sent = (async () => {
    for (const celsius of counts) await program.transmit(Tank, { tank: "A", celsius });
    await program.flush();
    program.withdraw(Tank, "A");
  })();
  // Longer than a sender may be silent: its heartbeats wait behind its messages.
  await sleep(4_500);
  expect(plexus.stats().received).toBeLessThan(counts.length / 2);
  gate = undefined;
  open();
  await sent;
  await until("withdrawn A");
  const expected = counts.map((celsius) => `message ${tankText("A", celsius)}`);
  expect(lines().slice(1)).toEqual([...expected, "withdrawn A"]);
  expect(all("loss")).toEqual([]);
});

test("a stale snapshot and a status describe the value and its sender", async () => {
  const { url } = await startProgram("pair", async (early) => {
    await early.transmit(Tank, { tank: "A", celsius: 1 });
    early.markStale(Tank, "A");
  });
  const { all, until } = await observeAt(url);
  await until("marked A");
  const about = { senderName: "cellar", sequence: all("message")[0]?.sequence };
  expect(all("message")).toMatchObject([{ ...about, stale: { reason: "marked" } }]);
  expect(all("status")).toMatchObject([about]);
});

test("onlyMessages requests no kept values, and types only when a message needs a schema", async () => {
  const { program, url } = await startProgram("pair", async (early) => {
    await early.transmit(Tank, { tank: "A", celsius: 1 });
  });
  const { plexus, monitor, events, all } = await observeAt(url, { onlyMessages: true });
  await program.transmit(Tank, { tank: "B", celsius: 2 });
  program.withdraw(Tank, "B");
  await program.transmit(Tank, { tank: "C", celsius: 3 });
  await sleep(5_000);
  expect(events).toMatchObject([{ key: "B" }, { key: "C" }]);
  const Flow = new Neuron("Flow", home, avroCodec("long"));
  await program.transmit(Flow, 4);
  const typeOf = () => all("type").findLast(({ topic }) => topic === Flow.name);
  await expect.poll(() => typeOf()?.schema?.notation).toBe("avro");
  expect(all("message").map(({ role }) => role)).toEqual(["message", "message", "message"]);
  await plexus.close();
  await monitor.closed;
});

test("with onlyMessages too, closing the plexus closes the monitor", async () => {
  const { plexus, monitor } = observe(observerPlexus(), { onlyMessages: true });
  await plexus.close();
  await expect(monitor.closed).resolves.toBeUndefined();
});

test("an error of onEvent is an incident, and later events still come", async () => {
  const plexus = quietPlexus();
  const causes: unknown[] = [];
  plexus.on("incident", ({ cause }) => causes.push(cause));
  const broken = new Error("broken");
  const onEvent = ({ kind }: { kind: string }) => kind === "message" && Promise.reject(broken);
  const { monitor, lines } = observe(plexus, { onEvent });
  await plexus.transmit(Count, 1);
  await plexus.transmit(Count, 2);
  await monitor.close();
  await plexus.transmit(Count, 3);
  expect(lines()).toEqual(["message - 1", "message - 2"]);
  expect(causes.filter((cause) => cause === broken)).toHaveLength(2);
  await expect(monitor.send(Count.name, new Uint8Array())).rejects.toThrow("closed");
});

test("wrong arguments are refused", async () => {
  const plexus = new Plexus();
  const onEvent = (): void => {};
  expect(() => new Monitor({} as never, { onEvent })).toThrow("a Plexus");
  expect(() => new Monitor(plexus, {} as never)).toThrow("onEvent");
  expect(() => new Monitor(plexus, { onEvent, topics: [] })).toThrow("empty");
  expect(() => new Monitor(plexus, { onEvent, topics: ["a..b"] })).toThrow("a..b");
  await plexus.close();
  expect(() => new Monitor(plexus, { onEvent })).toThrow("closed");
});

test("a sent value is withdrawn on request, and when another sender writes its key", async () => {
  const { program, url } = await startProgram("multicast");
  await program.transmit(Tank, { tank: "A", celsius: 1 });
  const { monitor, until } = await observeAt(url);
  const reader = await observeAt(url);
  const send = (tank: string) =>
    monitor.send(Tank.name, Tank.codec.encode({ tank, celsius: 50 }), { key: tank });
  for (const tank of ["A", "B", "C"]) await send(tank);
  const tanks = reader.plexus.state(Tank);
  await expect.poll(() => tanks.entry("B")?.value.celsius).toBe(50);
  await program.transmit(Tank, { tank: "A", celsius: 7 });
  await until("withdrawn A");
  expect(monitor.withdraw(Tank.name, { key: "A" })).toBe(false);
  expect(monitor.withdraw(Tank.name, { key: "B" })).toBe(true);
  await expect
    .poll(() => [tanks.entry("B")?.value, tanks.entry("C")?.value.celsius])
    .toEqual([undefined, 50]);
  await expect.poll(() => tanks.entry("A")?.value.celsius).toBe(7);
  await program.close();
  await expect.poll(() => tanks.entry("A")?.isStale).not.toBe(false);
  expect(tanks.entry("A")?.value.celsius).not.toBe(50);
});

test("a sent value stays when a restarted sender restores an older one", async () => {
  const SetPoint = new Neuron("SetPoint", home, jsonCodec(), { keep: "tank", durable: true });
  const [hub, store] = [quietPlexus(), memoryStore()];
  const { plexus, monitor } = observe(observerPlexus());
  const [state, first] = [hub.state(SetPoint), quietPlexus({ store })];
  for (const each of [plexus, first]) await wire(hub, each);
  await first.transmit(SetPoint, { tank: "A", celsius: 20 });
  await sleep(2_000);
  await first.close();
  const payload = new TextEncoder().encode('{"tank":"A","celsius":4}');
  await monitor.send(SetPoint.name, payload, { key: "A" });
  await sleep(2_000);
  await wire(hub, quietPlexus({ store }));
  await sleep(3_000);
  expect(state.entry("A")).toMatchObject({ value: { celsius: 4 }, isStale: false });
});

test("foreign data is no lost message", async () => {
  const ganglion = new CustomGanglion({ send: () => {} });
  const plexus = quietPlexus({ ganglia: [ganglion] });
  const { all } = observe(plexus);
  await sleep(1_000);
  await ganglion.receive(Uint8Array.of(255));
  await sleep(5_000);
  expect(plexus.stats().dropped).toEqual({ malformed: 1 });
  expect(all("loss")).toEqual([]);
});
