/** The order of saves through a server without a file, and what a failed save leaves behind. */
import { Neuron, Question, stringCodec } from "plexo";
import { expect, onTestFinished, test, vi } from "vitest";
import { BucketStore } from "../../../src/brokers/nats/bucket/store.ts";
import { systemClock } from "../../../src/io/clock.ts";
import { Saves } from "../../../src/server/clients/saves.ts";
import { Records } from "../../../src/server/store/records.ts";
import { makeLatch } from "../../../src/util/waiting/latch.ts";
import { Wire } from "../../integration/client-server/wire.ts";
import { Relay } from "../../support/relay.ts";
import { manage } from "./brewery.ts";
import { paceClockBy } from "./server.ts";
import {
  delayedUrlOf,
  expectAll,
  pageOf,
  patiently,
  startProgram,
  startReplica,
  startStream,
  Target,
  topic,
} from "./settings-site.ts";

const Note = new Neuron("Note", "dev.brewery", stringCodec);
const Check = new Question(
  new Neuron("Check", "dev.brewery", stringCodec),
  new Neuron("Checked", "dev.brewery", stringCodec),
);
const clients = { types: [Target, Note, Check] };

/** Holds up the next read before a save. */
function stallNextSave() {
  const stall = makeLatch();
  const reads = vi.spyOn(BucketStore.prototype, "reach").mockClear();
  reads.mockImplementationOnce(() => stall.opened.then(() => undefined));
  onTestFinished(() => {
    stall.open();
    reads.mockRestore();
  });
  return { reads, resume: stall.open };
}

test("saves overlap up to a limit, keep their order, and free the whole limit", async () => {
  const replica = await startReplica((await startStream()).url);
  const seen = [];
  replica.plexus.react(Target, ({ degrees }) => void seen.push(degrees));
  const values = Array.from({ length: 300 }, (_, index) => 100 + index);
  for (let round = 0; round < 2; round += 1) {
    const { reads, resume } = stallNextSave();
    const saves = values.map((degrees) => replica.set(`${degrees % 7}`, degrees));
    await expect.poll(() => reads.mock.calls.length).toBe(255);
    expect(seen).toEqual([]);
    resume();
    await Promise.all(saves);
    expect(seen.splice(0)).toEqual(values);
  }
});

// This fails if a server stores first, and publishes what the bucket's watch delivers.
test("each save runs a handler once, and is never stale", async () => {
  const { nats, url } = await startStream();
  await paceClockBy(nats);
  const writer = await startReplica(await delayedUrlOf(nats, 5));
  await startReplica(url);
  const { plexus } = await startProgram(url);
  const [handled, handledKept, staleKeys] = [[], [], []];
  const state = plexus.state(Target);
  state.on("change", ({ key, isStale }) => void (isStale && staleKeys.push(key)));
  await plexus.react(Target, ({ degrees }) => void handled.push(degrees)).ready;
  await plexus.react(
    Target,
    ({ tank, degrees }) => void (tank === "A" && handledKept.push(degrees)),
    { kept: true },
  ).ready;
  await state.ready;
  const values = Array.from({ length: 20 }, (_, index) => index);
  for (const degrees of values.slice(0, 10)) await writer.set("A", degrees);
  await Promise.all(values.slice(10).map((degrees) => writer.set("A", degrees)));
  await writer.set("B", 20);
  await expect.poll(() => state.all("B")).toHaveLength(2);
  await expect.poll(() => handled).toEqual([...values, 20]);
  // A snapshot can overtake the stream's messages, which this handler then skips.
  await expect.poll(() => handledKept.at(-1)).toBe(19);
  expect(handledKept).toEqual(values.filter((degrees) => handledKept.includes(degrees)));
  expect(staleKeys).toEqual([]);
});

// This fails if every other line overtakes a save.
test("a request sees the save or deletion before it", async () => {
  const { nats } = await startStream();
  await paceClockBy(nats);
  const url = await delayedUrlOf(nats, 5);
  const { plexus, page, set } = await startReplica(url, { clients });
  const state = plexus.state(Target);
  plexus.answer(Check, (tank) => String(state.entry(tank)?.value.degrees));
  await set("A", 0);
  for (const degrees of [1, 2, 3]) {
    void set("A", degrees);
    expect(await page.ask(Check, "A", patiently)).toBe(`${degrees}`);
    page.withdraw(Target, "A");
    expect(await page.ask(Check, "A", patiently)).toBe("undefined");
  }
});

test.each(["the same", "another"])(
  "a message overtakes a stalled save, and both arrive once after a reconnect to %s replica",
  async (which) => {
    const { url } = await startStream();
    const first = await startReplica(url, { clients });
    const next = which === "another" ? await startReplica(url, { clients }) : first;
    const relay = await Relay.open();
    onTestFinished(() => relay.close());
    relay.target = { host: "127.0.0.1", port: Number(new URL(first.url).port) };
    const page = pageOf(`ws://127.0.0.1:${relay.address.port}`);
    const seen = [];
    await next.plexus.react(Note, (note) => void seen.push(note)).ready;
    await next.plexus.react(Target, ({ degrees }) => void seen.push(degrees)).ready;
    first.plexus.answer(Check, (text) => text);
    const { reads, resume } = stallNextSave();
    const saving = page.transmit(Target, { tank: "A", degrees: 12 }, patiently);
    await page.transmit(Note, "ahead");
    await expect.poll(() => seen).toEqual(["ahead"]);
    // The reply follows the acknowledgement.
    await page.ask(Check, "", patiently);

    relay.target = { host: "127.0.0.1", port: Number(new URL(next.url).port) };
    relay.cut();
    await expect.poll(() => reads.mock.calls.length).toBe(2);
    if (next === first) resume();
    await saving;
    await page.transmit(Note, "last");
    await expect.poll(() => seen).toEqual(["ahead", 12, "last"]);
  },
);

test("a message of a client without readsAhead waits for a stalled save, which a request overtakes", async () => {
  const { plexus, url } = await startReplica((await startStream()).url, { clients });
  const seen = [];
  await plexus.react(Note, (text) => void seen.push(text)).ready;
  await plexus.react(Target, ({ degrees }) => void seen.push(degrees)).ready;
  await plexus.answer(Check, (text) => text).ready;
  const device = await Wire.connect(url);
  const [target, note] = [device.declare(Target, { isDurable: true }), device.declare(Note)];
  const question = { type: device.declare(Check.asked), replyType: device.declare(Check.answered) };
  const { resume } = stallNextSave();
  device.send({ op: "publish", type: target, seq: ++device.seq }, { tank: "A", degrees: 12 });
  const id = device.start({ op: "ask", ...question, timeoutMs: 60_000 }, "check");
  await device.line({ op: "reply", id });
  const lines = vi.spyOn(Saves.prototype, "waitBefore");
  const sending = device.publish(note, "behind");
  await expect.poll(() => lines.mock.results).toMatchObject([{ value: expect.any(Promise) }]);
  expect(seen).toEqual([]);
  resume();
  expect(await sending).toMatchObject({ op: "ack" });
  await expect.poll(() => seen).toEqual([12, "behind"]);
});

// Otherwise another replica publishes its copy of the value after the deletion.
test("a deletion waits for the save of its own key, and for no other", async () => {
  const { page, set } = await startReplica((await startStream()).url);
  await set("B", 1);
  const refreshes = vi.spyOn(Records.prototype, "refresh");
  const clock = vi.spyOn(systemClock, "nowMs").mockReturnValue(systemClock.nowMs());
  onTestFinished(() => void vi.restoreAllMocks());
  const keys = () => refreshes.mock.calls.map(([key]) => key).join("");
  const { resume } = stallNextSave();
  void set("A", 1);
  for (const tank of ["B", "A"]) page.withdraw(Target, tank);
  await expect.poll(keys).toBe("AB");
  clock.mockRestore();
  resume();
  await expect.poll(keys).toBe("ABA");
});

test("without NATS, a failed save changes nothing, and a deletion waits", async () => {
  const { nats, url } = await startStream();
  const writer = await startReplica(url);
  for (const tank of ["A", "B"]) await writer.set(tank, 12);
  await writer.plexus.close();
  const replica = await startReplica(url, { transport: { sendTimeoutMs: 1_000 } });
  const request = replica.openGateway();
  const states = [replica.page.state(Target)];
  await expectAll(states, { A: 12, B: 12 });
  const handler = vi.fn();
  replica.plexus.react(Target, handler);
  await nats.stop();
  const posting = request("POST", `/topics/${topic}`, { tank: "A", degrees: 29 });
  await expect(replica.set("A", 28)).rejects.toThrow("has changed nothing");
  expect(await posting).toMatchObject({ status: 502, detail: expect.stringContaining("nothing") });
  replica.page.withdraw(Target, "B");
  await expectAll(states, { A: [12, "marked"] });
  await nats.restart();
  await expectAll([...states, (await startReplica(url)).page.state(Target)], { A: 12 });
  expect(handler).not.toHaveBeenCalled();
});

test("the timeouts of a page and of HTTP say that a stalled save may take effect", async () => {
  const replica = await startReplica((await startStream()).url);
  const request = replica.openGateway();
  await replica.set("A", 12);
  const { resume } = stallNextSave();
  const saving = replica.page.transmit(Target, { tank: "A", degrees: 22 }, { timeoutMs: 50 });
  await expect(saving).rejects.toThrow("may still take effect");
  const startTimer = systemClock.startTimer.bind(systemClock);
  const timers = vi
    .spyOn(systemClock, "startTimer")
    .mockImplementation((delayMs, ring) => startTimer(delayMs === 10_000 ? 50 : delayMs, ring));
  onTestFinished(() => timers.mockRestore());
  expect(await request("POST", `/topics/${topic}`, { tank: "B", degrees: 4 })).toMatchObject({
    status: 504,
    detail: expect.stringContaining("may still be delivered"),
  });
  timers.mockRestore();
  resume();
  await expectAll([replica.page.state(Target)], { A: 22, B: 4 });
});

test("a refused write says that it may take effect, and fails no other key", async () => {
  const { nats, url } = await startStream();
  const { set } = await startReplica(url);
  await set("A", 12);
  const { streams } = await manage(nats.address);
  await streams.update("KV_plexo_SITE", { max_msg_size: 1_000 });
  const saves = [set("A", 22), set("B", "x".repeat(1_000)), set("C", 22)];
  expect(await Promise.allSettled(saves)).toMatchObject([
    { status: "fulfilled" },
    { reason: { message: expect.stringMatching(/has refused.*may still take effect/) } },
    { status: "fulfilled" },
  ]);
});

test("a handler with kept: true returns to the setting after a refused write", async () => {
  const { nats, url } = await startStream();
  const { set } = await startReplica(url);
  await startReplica(url);
  const { plexus } = await startProgram(url);
  const [state, handled] = [plexus.state(Target), []];
  await plexus.react(Target, ({ degrees }) => void handled.push(degrees), { kept: true }).ready;
  await set("A", 12);
  await expect.poll(() => state.all("A")).toHaveLength(2);
  const { streams } = await manage(nats.address);
  await streams.update("KV_plexo_SITE", { max_msg_size: 1_000 });
  const refused = "x".repeat(1_000);
  await expect(set("A", refused)).rejects.toThrow("has refused");
  await expect.poll(() => handled).toEqual([12, refused, 12]);
});

test("a save creates a missing bucket again", async () => {
  const { nats, url } = await startStream();
  const { set } = await startReplica(url);
  await set("A", 12);
  await (await manage(nats.address)).streams.delete("KV_plexo_SITE");
  await expect(set("A", 22)).resolves.toBeUndefined();
});
