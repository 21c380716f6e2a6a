/** The console of `plexo serve`, whose log takes over from the live history: here every 300 ms. */
import { readFile } from "node:fs/promises";
import { setTimeout as sleep } from "node:timers/promises";
import { Neuron, Plexus } from "plexo";
import { jsonCodec } from "plexo/json";
import { Monitor } from "plexo/monitor";
import { createRecorder, openRecording } from "plexo/record";
import { expect, onTestFinished, test, vi } from "vitest";
import * as z from "zod";
import { createBackend } from "../../../src/server/console/backend.ts";
import { seamMs } from "../../../src/server/console/queries/pieces.ts";
import { makeLatch } from "../../../src/util/waiting/latch.ts";
import { level, namespace } from "../../support/console/brewery.ts";
import { makeFolder } from "../../support/console/running-serve.ts";

const schema = z.object({ n: z.number() });

test.for([
  { keep: true, isFull: false },
  { keep: false, isFull: false },
  { keep: true, isFull: true },
  { keep: true, isFull: false, quietMs: seamMs + 1_500 },
])("each message is shown and downloaded once: %o", async ({ keep, isFull, quietMs = 0 }) => {
  const Count = new Neuron("Count", namespace, jsonCodec(schema), { keep });
  const path = makeFolder()("log.mcap");
  const recorder = await createRecorder({ path, totalBytesMax: 1e9, flushMs: 100 });
  const [sender, plexus] = [new Plexus({ name: "sender" }), new Plexus({ visibility: "hidden" })];
  sender.infuse(plexus);
  let openCount = 0;
  const subscribers: ((event: unknown) => void)[] = [];
  const monitor = new Monitor(plexus, {
    onEvent(event) {
      if (!isFull) void recorder.write(event);
      for (const show of subscribers) show(event);
    },
  });
  const backend = createBackend(
    {
      historyBytesMax: 2 ** 24,
      network: {
        plexus,
        places: [],
        troubles: () => [],
        shared: { monitor, subscribe: (onEvent) => subscribers.push(onEvent) },
      } as never,
      ownLog: {
        names: [],
        renewMs: 300,
        problem: () => (isFull ? "The disk is full." : undefined),
        flush: () => recorder.flush(),
        open: () => (openCount++, openRecording(path)),
      },
    },
    true,
  );
  onTestFinished(async () => {
    await Promise.all([backend.close(), sender.close()]);
    await recorder.close();
  });
  const call = async (name: string, input: object) =>
    (await backend.call({ name, input }, "full")).output;
  await sender.transmit(level, 7);
  const numbers = Array.from({ length: 60 }, (_, index) => index);
  for (const n of numbers) {
    await sender.transmit(Count, { n });
    await sleep(30);
  }
  await sleep(quietMs);
  expect(openCount).toBe(0);

  const downloaded = async () => {
    let text = "";
    const request = { format: "csv", topic: Count.name };
    await backend.download(request, "full", new AbortController().signal, async (file) => {
      text = await readFile(file.path, "utf8");
    });
    return text
      .trim()
      .split("\n")
      .slice(1)
      .map((line) => Number(/(\d+)\D*$/.exec(line)?.[1]));
  };
  await expect.poll(downloaded).toEqual(numbers);
  const listed = async () =>
    (await call("messages", { topic: Count.name, limit: 99 })).messages.map(
      ({ content }) => JSON.parse(content.json).n,
    );
  await expect.poll(listed).toEqual(numbers.toReversed());
  const plot = () => call("plot", { topic: Count.name, field: "n", bucketCount: 100 });
  await expect.poll(async () => (await plot()).lines.length).toBe(1);
  const { entries } = await call("values", { topic: level.name, limit: 1 });
  expect(entries).toMatchObject([{ content: { json: "7" } }]);
  expect(entries[0].stale).toBeUndefined();
  expect(openCount).toBeGreaterThan(0);
});

test("the log appears when a clock that was behind at the start is set", async () => {
  const Count = new Neuron("Count", namespace, jsonCodec(schema));
  const path = makeFolder()("log.mcap");
  const recorder = await createRecorder({ path, totalBytesMax: 1e9, flushMs: 100 });
  const message = { kind: "message", role: "message", topic: Count.name, sequence: 0 } as const;
  const payload = Buffer.from('{"n":1}');
  await recorder.write({
    ...message,
    payload,
    sender: "00000000000000a1",
    timeMs: Date.now() - 3_600_000,
  });
  await expect.poll(async () => (await openRecording(path)).info.messageCount).toBe(1);
  const realNow = Date.now.bind(Date);
  const clock = vi.spyOn(Date, "now").mockImplementation(() => realNow() - 86_400_000);
  const plexus = new Plexus({ visibility: "hidden" });
  const backend = createBackend(
    {
      historyBytesMax: 2 ** 24,
      network: { plexus, places: [], troubles: () => [] } as never,
      ownLog: {
        names: [],
        problem: () => undefined,
        flush: async () => {},
        open: () => openRecording(path),
      },
    },
    true,
  );
  onTestFinished(async () => {
    clock.mockRestore();
    await Promise.all([backend.close(), plexus.close(), recorder.close()]);
  });
  const call = { name: "messages", input: { topic: Count.name, limit: 9 } };
  const listed = async () => (await backend.call(call, "full")).output.messages;
  expect(await listed()).toEqual([]);
  clock.mockRestore();
  await expect.poll(listed).toMatchObject([{ content: { json: '{"n":1}' } }]);
});

test("a plot gets the readings that the log has fetched, and is never emptied", async () => {
  const Count = new Neuron("Count", namespace, jsonCodec(schema), { keep: true });
  const path = makeFolder()("log.mcap");
  const recorder = await createRecorder({ path, totalBytesMax: 1e9, flushMs: 60_000 });
  const [sender, plexus] = [new Plexus({ name: "sender" }), new Plexus({ visibility: "hidden" })];
  sender.infuse(plexus);
  const subscribers = [(event) => void recorder.write(event)];
  const deliver = (event) => {
    for (const subscriber of subscribers) subscriber(event);
  };
  const missed = [];
  const monitor = new Monitor(plexus, {
    onEvent(event) {
      if (event.kind !== "message" || !/[12]/.test(Buffer.from(event.payload).toString()))
        deliver(event);
      else missed.push({ ...event, role: "message", payload: new Uint8Array(event.payload) });
    },
  });
  const shared = { monitor, subscribe: (onEvent) => subscribers.push(onEvent) };
  const [flush, open] = [() => recorder.flush(), () => openRecording(path)];
  const backend = createBackend(
    {
      historyBytesMax: 2 ** 24,
      network: { plexus, places: [], troubles: () => [], shared } as never,
      ownLog: { names: [], problem: () => undefined, flush, open },
    },
    true,
  );
  onTestFinished(async () => {
    await Promise.all([backend.close(), monitor.close(), sender.close()]);
    await recorder.close();
  });
  const call = { name: "plot", input: { topic: Count.name, field: "n", bucketCount: 2_000 } };
  const plotted = async () =>
    (await backend.call(call, "full")).output.lines.map(({ values }) => values);
  await monitor.ready;
  for (const n of [0, 1, 2, 3]) {
    await sender.transmit(Count, { n });
    await sleep(100);
  }
  await expect.poll(plotted).toEqual([[0, 3]]);
  const timeMs = monitor.nowMs;
  for (const each of missed)
    deliver({ ...each, timeMs, ageMs: timeMs - each.timeMs, isFetched: true });
  let lines = await plotted();
  const plotAgain = async () => (lines = await plotted());
  await expect.poll(plotAgain).not.toEqual([[0, 3]]);
  expect(lines).toEqual([[0, 1, 2, 3]]);
  await sender.transmit(Count, { n: 4 });
  await expect.poll(plotted).toEqual([[0, 1, 2, 3, 4]]);
});

test.for([
  ["has deleted them", []],
  ["cannot be read", [expect.stringContaining("lacks what only the log has")]],
])("a download has the live history's messages if the log %s", async ([state, notes]) => {
  const Count = new Neuron("Count", namespace, jsonCodec(schema));
  const path = makeFolder()("log.mcap");
  const [sender, plexus] = [new Plexus({ name: "sender" }), new Plexus({ visibility: "hidden" })];
  sender.infuse(plexus);
  const backend = createBackend(
    {
      historyBytesMax: 2 ** 24,
      network: { plexus, places: [], troubles: () => [] } as never,
      ownLog: {
        names: [],
        problem: () => undefined,
        flush: async () => {},
        open: () => openRecording(path),
      },
    },
    true,
  );
  onTestFinished(async () => void (await Promise.all([backend.close(), sender.close()])));
  await sender.transmit(Count, { n: 4711 });
  if (state === "has deleted them") {
    await using recorder = await createRecorder({ path });
    const [payload, timeMs] = [Buffer.from("0"), Date.now() + 3_600_000];
    await recorder.write({ kind: "message", role: "message", topic: "a.B.json", payload, timeMs });
  }
  const downloaded = async () => {
    let result;
    const request = { format: "csv", topic: Count.name };
    await backend.download(request, "full", new AbortController().signal, async (file) => {
      result = [await readFile(file.path, "utf8"), file.notes];
    });
    return result;
  };
  await expect.poll(downloaded).toEqual([expect.stringContaining("4711"), notes]);
});

test("the overview does not wait until the log is open, and a download does", async () => {
  const { name: topic } = new Neuron("Count", namespace, jsonCodec(schema));
  const path = makeFolder()("log.mcap");
  const recorder = await createRecorder({ path });
  const [payload, timeMs] = [Buffer.from('{"n":4711}'), Date.now() - 3_600_000];
  await recorder.write({ kind: "message", role: "message", topic, payload, timeMs });
  await recorder.close();
  const plexus = new Plexus({ visibility: "hidden" });
  const disk = makeLatch();
  const [flush, open] = [async () => {}, () => disk.opened.then(() => openRecording(path))];
  const backend = createBackend(
    {
      historyBytesMax: 2 ** 24,
      network: { plexus, places: [], troubles: () => [] } as never,
      ownLog: { names: [], problem: () => undefined, flush, open },
    },
    true,
  );
  onTestFinished(async () => {
    disk.open();
    await Promise.all([backend.close(), plexus.close()]);
  });
  let text = "";
  const request = { format: "csv", topic };
  const downloaded = backend.download(
    request,
    "full",
    new AbortController().signal,
    async (file) => {
      text = await readFile(file.path, "utf8");
    },
  );
  const call = (name: string, input = {}) => backend.call({ name, input }, "full");
  expect(await call("overview", { search: "", limit: 9, selected: [] })).toHaveProperty("output");
  expect(await call("status")).toMatchObject({ output: { loadedShare: 0 } });
  disk.open();
  await downloaded;
  expect(text).toContain("4711");
});
