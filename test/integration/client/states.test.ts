/** A client's state behind a backlog, a new state, and leaked states. The clock and the server are scripted. */
import { once } from "node:events";
import type { AddressInfo } from "node:net";
import { type Incident, Neuron, type State } from "plexo";
import { connect } from "plexo/client";
import { jsonCodec } from "plexo/json";
import { expect, onTestFinished, test, vi } from "vitest";
import { type WebSocket, WebSocketServer } from "ws";
import { nextImmediate } from "../../../src/io/immediate.ts";
import { readLines } from "../../../src/protocol/client/lines.ts";
import { usedBytes as collectGarbage } from "../../support/memory.ts";
import { type Reading, Temperature, Tick } from "./site.ts";

/** Connects a client that has a state of the tanks A and B, both at 10 °C. */
async function start() {
  const server = new WebSocketServer({ host: "127.0.0.1", port: 0 });
  await once(server, "listening");
  const client = connect(`ws://127.0.0.1:${(server.address() as AddressInfo).port}`);
  onTestFinished(() =>
    client
      .close({ lingerMs: 0 })
      .catch(() => {})
      .then(() => server.close()),
  );
  const [socket] = (await once(server, "connection")) as [WebSocket];
  await once(socket, "message");
  const ids: unknown[] = [];
  socket.on("message", (frame: Buffer) =>
    readLines(String(frame), ({ op, id }) => {
      if (op === "state" || op === "subscribe") ids.push(id);
    }),
  );
  /** Sends one frame. Each line names its command by the order in which they were created. */
  async function send(...lines: readonly Line[]): Promise<void> {
    while (lines.some(([command]) => command >= ids.length)) await once(socket, "message");
    const texts = lines.map(
      ([command, header, value = 0]) =>
        `${JSON.stringify({ ...header, id: ids[command] })}\t${JSON.stringify(value)}`,
    );
    socket.send(texts.join("\n"));
  }
  const tanks = client.state(Temperature);
  socket.send('{"op":"welcome","seq":0,"messageBytesMax":1024,"binary":true}');
  await send(entry("A", 10), entry("B", 10), ready(0));
  await tanks.ready;
  return { client, tanks, send };
}

type Line = readonly [command: number, header: object, value?: unknown];

function entry(tank: string, celsius: number, command = 0): Line {
  return [command, { op: "entry", key: tank }, { tank, celsius }];
}

function ready(command: number): Line {
  return [command, { op: "ready", isComplete: true, missingCount: 0 }];
}

function ticks(count: number): Line[] {
  return Array.from({ length: count }, () => [1, { op: "message" }]);
}

/** Returns a function that lets time pass without running a timer, as synchronous work does. */
function stopClock(): (durationMs: number) => void {
  let nowMs = Math.ceil(performance.now());
  const now = vi.spyOn(performance, "now").mockImplementation(() => nowMs);
  onTestFinished(() => now.mockRestore());
  return (durationMs) => void (nowMs += durationMs);
}

/** Checks in every event-loop tick, and so between any two time slices of the client. */
async function until(condition: () => boolean): Promise<void> {
  const testEnd = new AbortController();
  onTestFinished(() => testEnd.abort());
  while (!testEnd.signal.aborted && !condition()) await nextImmediate();
}

/** The stale reason of a tank, by every way to read it. */
function reasonsOf(state: State<Reading>, tank: string): Set<string | undefined> {
  const entries = [
    state.entry(tank),
    ...state.all(tank),
    state.getSnapshot().entry(tank),
    [...state.entries()].find(({ key }) => key === tank),
  ];
  return new Set(entries.map((each) => each?.stale?.reason));
}

test.each<[string, Line, number | undefined]>([
  ["value", entry("A", 30), 30],
  ["withdrawal", [0, { op: "removed", key: "A" }], undefined],
])("an overdue %s makes its key stale outside the queue", async (_, change, celsius) => {
  const { client, tanks, send } = await start();
  const block = stopClock();
  const inHandler: unknown[] = [];
  client.react(Tick, () => {
    inHandler.push(...reasonsOf(tanks, "A"));
    block(1_000);
  });
  const changes: unknown[] = [];
  tanks.on("change", ({ key, isStale }) => void changes.push([key, isStale]));
  const shown: unknown[] = [];
  tanks.subscribe((snapshot) => shown.push(snapshot.entry("A")?.stale?.reason));
  await nextImmediate();
  await send(...ticks(8), change, entry("C", 5));

  await until(() => inHandler.length === 3);
  expect(tanks.fresh("A")?.celsius).toBe(10);
  await until(() => shown.includes("delayed"));
  expect(reasonsOf(tanks, "A")).toEqual(new Set(["delayed"]));
  expect([tanks.fresh("A"), tanks.entry("A")?.value.celsius]).toEqual([undefined, 10]);
  expect([tanks.fresh("B")?.celsius, tanks.entry("C")]).toEqual([10, undefined]);
  expect(tanks.entry("A")).toBe(tanks.entry("A"));
  expect(tanks.getSnapshot()).toBe(tanks.getSnapshot());
  expect(client.state(Temperature).entry("A")?.stale?.reason).toBe("delayed");

  await until(() => changes.length === 2);
  await nextImmediate();
  expect(inHandler).toEqual(Array(8).fill(undefined));
  expect(changes).toEqual([
    ["A", false],
    ["C", false],
  ]);
  expect([tanks.fresh("A")?.celsius, tanks.fresh("C")?.celsius]).toEqual([celsius, 5]);
});

test("a handler's snapshot has no delay that another reader has just seen", async () => {
  const { client, tanks, send } = await start();
  const block = stopClock();
  const reasonOfA = () => tanks.getSnapshot().entry("A")?.stale?.reason;
  const [inside, outside] = [[], []] as [unknown[], unknown[]];
  client.react(Tick, () => {
    inside.push(reasonOfA());
    block(1_000);
  });
  await send(...ticks(8), entry("A", 30));
  await until(() => outside.push(reasonOfA()) > 0 && inside.length === 8);
  expect(outside).toContain("delayed");
  expect(inside).toEqual(Array(8).fill(undefined));
});

test("an overdue repeat of a value leaves its key fresh", async () => {
  const { client, tanks, send } = await start();
  const block = stopClock();
  let tickCount = 0;
  client.react(Tick, () => {
    tickCount += 1;
    block(20);
  });
  await send(...ticks(4), entry("A", 10), entry("B", 11), entry("B", 11));
  await until(() => tickCount > 0);
  block(3_500);
  expect([tanks.fresh("A")?.celsius, tanks.entry("B")?.stale?.reason]).toEqual([10, "delayed"]);
});

test.each([
  [10, "delayed"],
  [11, undefined],
])("an overdue %i behind an overdue 11 is compared with that", async (celsius, reason) => {
  const { client, tanks, send } = await start();
  const block = stopClock();
  client.react(Tick, () => block(1_000));
  await send(...ticks(5), entry("A", 11), ...ticks(3), entry("A", celsius));
  await until(() => tanks.entry("A")?.value.celsius === 11);
  expect(tanks.entry("A")?.stale?.reason).toBe(reason);
});

test("a reader that has blocked sees the delay, in each new backlog", async () => {
  const { client, tanks, send } = await start();
  const block = stopClock();
  let tickCount = 0;
  client.react(Tick, () => {
    tickCount += 1;
    block(20);
  });
  for (const celsius of [11, 12]) {
    tickCount = 0;
    await send(...ticks(4), entry("A", celsius));
    await until(() => tickCount > 0);
    expect(tanks.getSnapshot().entry("A")?.isStale).toBe(false);
    block(3_500);
    expect(tanks.getSnapshot().entry("A")?.stale?.reason).toBe("delayed");
    await until(() => tanks.fresh("A")?.celsius === celsius);
  }
});

test("a new state has the values that its client holds, until its own snapshot", async () => {
  const { client, tanks, send } = await start();
  const all = client.state(Temperature);
  const some = client.state(Temperature, { keys: ["B", "C"] });
  expect([...all.entries()]).toEqual([...tanks.entries()]);
  expect([some.fresh("A"), some.fresh("B")?.celsius, some.size]).toEqual([undefined, 10, 1]);
  expect(all.getSnapshot().isReady).toBe(false);

  await send(entry("B", 11));
  await until(() => tanks.fresh("B")?.celsius === 11);
  expect(all.getSnapshot().entry("B")?.value.celsius).toBe(11);
  some.close();
  await send(entry("B", 12), entry("A", 13, 1), ready(1));
  await all.ready;
  expect([...all.entries()].map(({ value }) => value)).toEqual([{ tank: "A", celsius: 13 }]);
  expect(some.entry("B")?.value.celsius).toBe(11);
});

test("a new state does not list the part of its keys that another state follows", async () => {
  const { client, tanks, send } = await start();
  const one = client.state(Temperature, { keys: ["A"] });
  await send(entry("A", 10, 1), ready(1));
  await one.ready;
  tanks.close();
  const [all, same] = [undefined, ["A"]].map((keys) => client.state(Temperature, { keys }));
  expect([all?.size, all?.fresh("A")?.celsius, same?.size]).toEqual([0, 10, 1]);
});

test("a loop over a new state that was read gets each value once", async () => {
  const { client, send } = await start();
  const state = client.state(Temperature);
  const keys: string[] = [];
  expect(state.size).toBe(2);
  void (async () => {
    for await (const { key } of state) keys.push(key);
  })();
  await send(entry("A", 10, 1), entry("B", 10, 1), ready(1), entry("C", 10, 1));
  await until(() => keys.includes("C"));
  expect(keys).toEqual(["A", "B", "C"]);
});

test("a new state has no value that was judged otherwise, or is no longer updated", async () => {
  const { client, tanks } = await start();
  const Other = new Neuron("Temperature", Tick.namespace, jsonCodec(), { keep: true });
  expect(client.state(Other).size).toBe(0);
  expect(client.state(Temperature, { staleAfterMs: 1 }).size).toBe(0);
  const second = client.state(Temperature);
  client.reconnect();
  expect(second.entry("A")?.stale?.reason).toBe("connection-lost");
  tanks.close();
  expect(second.size).toBe(0);
});

test("the listeners of a new state get each value once, with the snapshot", async () => {
  const { client, send } = await start();
  const seen = { changes: [] as unknown[], loop: [] as string[], sizes: [] as number[] };
  const [listened, iterated, subscribed, shown] = [1, 2, 3, 4].map(() => client.state(Temperature));
  if (!listened || !iterated || !subscribed || !shown) throw new Error("a state is missing");
  listened.on("change", ({ key }) => void seen.changes.push([key, listened.size]));
  void (async () => {
    for await (const { key } of iterated) seen.loop.push(key);
  })();
  subscribed.subscribe(({ entries }) => seen.sizes.push(entries.length));
  // React reads a store before it subscribes, and the values must not vanish in between.
  const first = shown.getSnapshot();
  shown.subscribe(() => {});
  expect([shown.getSnapshot(), first.entries.length]).toEqual([first, 2]);

  await send(...[1, 2, 3].flatMap((id) => [entry("A", 10, id), entry("B", 10, id), ready(id)]));
  await subscribed.ready;
  await until(() => seen.loop.length >= 2 && seen.sizes.at(-1) === 2);
  expect(seen.changes).toEqual([
    ["A", 1],
    ["B", 2],
  ]);
  expect([seen.loop, seen.sizes[0]]).toEqual([["A", "B"], 0]);
});

test("only leaked states cause an incident", async () => {
  const { client } = await start();
  const incidents: Incident[] = [];
  client.on("incident", (incident) => void incidents.push(incident));
  const create = () => Array.from({ length: 120 }, () => client.state(Temperature));
  const useInnocently = (): State<Reading>[] => {
    for (const state of create()) state.close();
    for (const state of create()) state.on("change", () => {});
    for (const state of create()) state.subscribe(() => {});
    return create();
  };
  const held = useInnocently();
  await collectGarbage();
  expect(incidents).toEqual([]);
  for (const _ of [1, 2]) create();
  await collectGarbage();
  await expect
    .poll(() => incidents)
    .toMatchObject([{ kind: "never-expires", topic: Temperature.name }]);
  expect(held).toHaveLength(120);
});

test.each(["state", "client"])("no value is fresh after the %s has closed", async (closed) => {
  const { client, tanks } = await start();
  expect(tanks.getSnapshot().fresh("A")?.celsius).toBe(10);
  if (closed === "state") tanks.close();
  else await client.close({ lingerMs: 0 });
  for (const reader of [tanks, tanks.getSnapshot()]) {
    expect(reader.fresh("A")).toBeUndefined();
    expect(reader.entry("A")).toMatchObject({
      value: { celsius: 10 },
      isStale: true,
      stale: { reason: "connection-lost" },
    });
  }
});
