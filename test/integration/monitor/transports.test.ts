/** A monitor beside real programs, on each kind of transport. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import process from "node:process";
import { pathToFileURL } from "node:url";
import { openGanglion } from "plexo";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { BuiltPackage } from "../../support/built-package.ts";
import {
  Count,
  Door,
  observe,
  observeAt,
  observerPlexus,
  observerUrlOf,
  startProgram,
  Tank,
  tankText,
  transports,
  urlOf,
} from "../../support/monitor/observed.ts";
import { quietPlexus } from "../../support/wired.ts";

let built: BuiltPackage;
beforeAll(() => {
  built = new BuiltPackage();
});
afterAll(() => built.remove());

/** A program in a process of its own that keeps one value. */
async function spawnProgram(url: string, celsius: number) {
  const moduleOf = (name: string) => JSON.stringify(pathToFileURL(built.file(name)).href);
  const code = `
    import { Namespace, Neuron, openGanglion, Plexus } from ${moduleOf("index.js")};
    import { jsonCodec } from ${moduleOf("codec/json.js")};
    const Tank = new Neuron("Tank", new Namespace("dev.plexo.test"), jsonCodec(), { keep: (v) => v.tank });
    const ganglion = await openGanglion(${JSON.stringify(url)});
    const plexus = new Plexus({ name: "cellar" });
    await plexus.transmit(Tank, { tank: "A", celsius: ${celsius} });
    plexus.infuse(ganglion);
    console.log(ganglion.name);
    process.stdin.resume().on("end", () => process.exit());`;
  const child = spawn(process.execPath, ["--input-type=module", "-e", code]);
  onTestFinished(() => void child.kill("SIGKILL"));
  const [name] = await once(child.stdout, "data");
  return { child, name: String(name).trim() };
}

describe.each(transports)("over %s", (transport) => {
  test("the snapshot, messages, marks, withdrawals and the end of a program are reported once each", async () => {
    const { program, url } = await startProgram(transport, async (early) => {
      await early.transmit(Tank, { tank: "A", celsius: 1 });
      await early.transmit(Tank, { tank: "A", celsius: 2 });
    });
    const { monitor, events, all, lines, programs, until } = await observeAt(url);
    await until(`snapshot ${tankText("A", 2)}`);
    await program.transmit(Tank, { tank: "B", celsius: 3 });
    await until(`message ${tankText("B", 3)}`);
    program.markStale(Tank, "A");
    await until("marked A");
    program.withdraw(Tank, "B");
    await until("withdrawn B");
    await program.transmit(Tank, { tank: "A", celsius: 4 });
    await until(`message ${tankText("A", 4)}`);
    const closedMs = Date.now();
    await program.close({ lingerMs: 10_000 });
    await until("closed A");
    await expect.poll(programs).toEqual(["cellar running", "cellar closed"]);
    await monitor.close();

    expect(lines()).toEqual([
      `snapshot ${tankText("A", 2)}`,
      `message ${tankText("B", 3)}`,
      "marked A",
      "withdrawn B",
      `message ${tankText("A", 4)}`,
      "closed A",
    ]);
    expect(all("status").at(-1)?.sinceMs).toBeGreaterThanOrEqual(closedMs);
    expect(all("loss")).toEqual([]);
    const id = all("program")[0]?.id;
    expect(new Set(all("message").map(({ sender }) => sender))).toEqual(new Set([id]));
    const type = all("type").at(-1);
    expect(type).toMatchObject({ topic: Tank.name, sender: id, kept: { hasKeys: true } });
    expect(JSON.parse(type?.schema?.text ?? "").properties.celsius.unit).toBe("°C");
    const times = events.map(({ timeMs }) => timeMs);
    expect(times).toEqual(times.toSorted((one, other) => one - other));
  });

  test("a monitor may get its transport later", async () => {
    const { program, url } = await startProgram(transport, async (early) => {
      await early.transmit(Door, "open");
    });
    const { plexus, monitor, lines, programs, until } = observe(observerPlexus());
    await monitor.network.ready;
    plexus.infuse(await openGanglion(url));
    await monitor.ready;
    await until('snapshot - "open"');
    await program.ready(Count, { watchers: true, receivers: 1 });
    await program.transmit(Count, 1);
    await expect.poll(lines).toContain("message - 1");
    expect(programs()).toEqual(["cellar running"]);
  });

  test("a killed program falls silent, and the value of its successor replaces its stale one", async () => {
    const url = await urlOf(transport);
    const first = await spawnProgram(url, 1);
    const { lines, programs, all, until } = await observeAt(observerUrlOf(url, first.name));
    await until(`snapshot ${tankText("A", 1)}`);
    first.child.kill("SIGKILL");
    await expect.poll(programs).toEqual(["cellar running", "cellar silent"]);
    await expect.poll(() => lines()[1]).toMatch(/^(silent|connection-lost) A$/);
    await spawnProgram(transport === "multicast" ? url : first.name, 2);
    await expect.poll(() => lines()[2]).toContain(tankText("A", 2));
    await expect.poll(() => programs()[2]).toBe("cellar joined");
    expect(lines()).toHaveLength(3);
    expect(all("message")[1]?.sender).toBe(all("program")[2]?.id);
  });
});

test("send keeps a value for programs that start later, and the monitor reports it", async () => {
  const { url } = await startProgram("multicast", async (early) => {
    await early.transmit(Tank, { tank: "A", celsius: 1 });
    await early.transmit(Door, "open");
  });
  const { monitor, all, until } = await observeAt(url);
  await expect.poll(() => monitor.network.types).toHaveLength(2);
  const payload = Tank.codec.encode({ tank: "B", celsius: 2 });
  await expect(monitor.send(Tank.name, payload)).rejects.toThrow("needs a key");
  await expect(monitor.send(Door.name, payload, { key: "B" })).rejects.toThrow("no keys");
  await monitor.send(Tank.name, payload, { key: "B" });
  await monitor.send(Door.name, Door.codec.encode("shut"));
  await until(`message ${tankText("B", 2)}`);

  const late = quietPlexus({ ganglia: [await openGanglion(url)] });
  const [tanks, doors] = [late.state(Tank), late.state(Door)];
  await expect.poll(() => tanks.entry("B")).toMatchObject({ sender: monitor.id, isStale: false });
  await expect.poll(() => doors.all().map(({ value }) => value)).toContain("shut");
  expect(all("message").filter(({ sender }) => sender === monitor.id)).toHaveLength(2);
});
