/** What the log and the console of `plexo serve` show of clients that sleep, reconnect or die. */
import { statSync } from "node:fs";
import { openRecording } from "plexo/record";
import { expect, test } from "vitest";
import { makeFolder, startServe } from "../../support/console/running-serve.ts";
import { needs } from "../../support/platform.ts";
import { Celsius, reading, session, Wire } from "./wire.ts";

const topic = Celsius.name;

async function startLogging(file: (name: string) => string, ...options: string[]) {
  needs("POSIX signals");
  const log = ["--log", file("log.mcap"), "--max-size", "1GB"];
  const serve = await startServe(["pair://127.0.0.1:0?bind", ...log, ...options]);
  return {
    ...serve,
    async connect(hello: object, type: object = {}) {
      const wire = await Wire.connect(serve.socketUrl, { token: serve.token, ...hello });
      wire.declare(Celsius, { staleAfterMs: 3_600_000, ...type });
      return wire;
    },
    state: async () => {
      const { entries = [] } = await serve.json(`/state/${topic}`);
      return entries.map(({ key, value, stale }) => [key, value.value, stale?.reason]).sort();
    },
    async lines() {
      const plot = await serve.call("plot", { topic, field: "value", bucketCount: 10_000 });
      return plot.lines.map(({ label, values }) => [label, values.filter((it) => it !== null)]);
    },
    async stop() {
      serve.command.child.kill("SIGTERM");
      expect(await serve.command.exitCode).toBe(0);
    },
  };
}

test("the last values of clients survive restarts as stale, and each key has one line", async () => {
  const file = makeFolder();
  const first = await startLogging(file);
  const dead = await first.connect({ name: "dead" });
  await dead.publish(1, reading("A", 1));
  dead.socket.terminate();
  const before = await first.connect({ name: "cellar", session });
  for (const tank of "BCD") await before.publish(1, reading(tank, 2));
  await first.stop();
  // Of a busy log, the next run reads only the end, which repeats the earlier values.
  await using recording = await openRecording(file("log.mcap"));
  const times: unknown[] = [];
  for await (const event of recording.events({ fromMs: recording.info.lastMs }))
    if (event.kind === "message" && event.key === "A") times.push(event.sentAtMs);
  expect(times).toEqual([expect.any(Number)]);

  const second = await startLogging(file);
  await expect.poll(second.state).toHaveLength(4);
  const after = await second.connect({ name: "cellar", session });
  for (const tank of "BCD") after.send({ op: "restore", type: 1, ageMs: 10 }, reading(tank, 2));
  await expect.poll(second.state).toContainEqual(["D", 2, undefined]);
  after.send({ op: "withdraw", type: 1, key: "D", seq: 4 });
  after.seq = 4;
  await after.publish(1, reading("B", 3));
  await expect.poll(second.state).toEqual([
    ["A", 1, "restored"],
    ["B", 3, undefined],
    ["C", 2, undefined],
  ]);
  await second.stop();

  const third = await startLogging(file);
  await expect.poll(third.state).toEqual([
    ["A", 1, "restored"],
    ["B", 3, "restored"],
    ["C", 2, "restored"],
  ]);
  const distinct = async () => (await third.lines()).map(([key, all]) => [key, ...new Set(all)]);
  await expect.poll(distinct).toEqual([
    ["A", 1],
    ["B", 2, 3],
    ["C", 2],
    ["D", 2],
  ]);
});

test("the values of the console survive a restart as stale, unless it has withdrawn them", async () => {
  const file = makeFolder();
  const first = await startLogging(file);
  await (await first.connect({ name: "cellar" })).publish(1, reading("A", 1));
  await expect.poll(first.state).toHaveLength(1);
  for (const tank of "BC")
    await first.call("send", { topic, json: JSON.stringify({ tank, value: 2 }) });
  await expect.poll(first.state).toHaveLength(3);
  await first.call("withdraw", { topic, key: "C" });
  await expect.poll(first.state).toHaveLength(2);
  await first.stop();

  const second = await startLogging(file);
  await expect.poll(second.state).toEqual([
    ["A", 1, "restored"],
    ["B", 2, "restored"],
  ]);
  await (await second.connect({ name: "cellar" })).publish(1, reading("A", 3));
  await second.call("send", { topic, json: JSON.stringify({ tank: "B", value: 4 }) });
  await expect.poll(async () => (await second.state()).map(([, value]) => value)).toEqual([3, 4]);
  await second.call("withdraw", { topic, key: "B" });
  await expect.poll(second.state).toHaveLength(1);
});

test("a sensor that sleeps is fresh and one line, and a visit takes at most 150 B of log", async () => {
  const [file, visitCount] = [makeFolder(), 100];
  const serve = await startLogging(file);
  for (let value = 1; value <= visitCount; value++) {
    const sensor = await serve.connect({ name: "cellar", sleeps: true });
    await sensor.publish(1, reading("A", value));
    sensor.socket.close(1000);
    await sensor.closed;
  }
  await expect.poll(serve.state).toEqual([["A", visitCount, undefined]]);
  expect(await serve.lines()).toHaveLength(1);
  const overview = await serve.call("overview", { search: "", limit: 9, selected: [] });
  expect(overview).toMatchObject({ foundCount: 1, problemCount: 0 });
  expect(await (await serve.request("/metrics")).text()).toMatch(/^plexo_value\{.*\} 100$/m);
  await serve.stop();
  expect(statSync(file("log.part-000001.mcap")).size / visitCount).toBeLessThanOrEqual(150);
});

test("the readings of a client with a history do not wait for --flush-every", async () => {
  const file = makeFolder();
  const serve = await startLogging(file, "--flush-every", "1h");
  const sensor = await serve.connect({ name: "cellar" }, { historyMs: 60_000 });
  const lastOnDisk = async () => {
    await using recording = await openRecording(file("log.mcap"));
    let last = "{}";
    for await (const event of recording.events())
      if (event.kind === "message") last = new TextDecoder().decode(event.payload);
    return JSON.parse(last).value;
  };
  // A log writes its first chunk early in any case.
  for (const value of [1, 2, 3]) {
    await sensor.publish(1, reading("A", value));
    await expect.poll(lastOnDisk).toBe(value);
  }
});
