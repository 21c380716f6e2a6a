/** A monitor beside real programs, on each kind of transport. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import process from "node:process";
import { pathToFileURL } from "node:url";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { BuiltPackage } from "../../support/built-package.ts";
import {
  observeAt,
  observerUrlOf,
  tankText,
  transports,
  urlOf,
} from "../../support/monitor/observed.ts";
import { expectEachEventOnce, expectLateTransportToWork } from "../../support/monitor/scenarios.ts";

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

/** A program whose description arrives late seems to have joined. The unit tests require "running". */
const found = expect.stringMatching(/^cellar (running|joined)$/);

test("over ws, a monitor may get its transport later", async () => {
  await expectLateTransportToWork("ws", found);
});

describe.each(transports)("over %s", (transport) => {
  test("the snapshot, messages, marks, withdrawals and the end of a program are reported once each", async () => {
    await expectEachEventOnce(transport, found);
  });

  test("a killed program falls silent, and the value of its successor replaces its stale one", async () => {
    const url = await urlOf(transport);
    const first = await spawnProgram(url, 1);
    const { lines, programs, all, until } = await observeAt(observerUrlOf(url, first.name));
    await until(`snapshot ${tankText("A", 1)}`);
    await expect.poll(programs).toHaveLength(1);
    first.child.kill("SIGKILL");
    await expect.poll(programs).toEqual([found, "cellar silent"]);
    await expect.poll(() => lines()[1]).toMatch(/^(silent|connection-lost) A$/);
    await spawnProgram(transport === "multicast" ? url : first.name, 2);
    await expect.poll(() => lines()[2]).toContain(tankText("A", 2));
    await expect.poll(() => programs()[2]).toBe("cellar joined");
    expect(lines()).toHaveLength(3);
    expect(all("message")[1]?.sender).toBe(all("program")[2]?.id);
  });
});
