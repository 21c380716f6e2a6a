import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Namespace, Neuron, openGanglion, Plexus, Question } from "plexo";
import { jsonCodec } from "plexo/json";
import { expect, onTestFinished, test } from "vitest";
import { TestShell } from "../../support/cli/shell.ts";

const neuronOf = (path, name, options) =>
  new Neuron(name, new Namespace(path), jsonCodec(), options);
const Door = neuronOf("dev.home", "Door", { keep: true });
const Secret = neuronOf("dev.home", "Secret");
const Other = neuronOf("dev.office", "Other");

async function site() {
  const ganglion = await openGanglion("pair://127.0.0.1:0?bind");
  await ganglion.opened;
  const plexus = new Plexus({ ganglia: [ganglion], lingerMs: 0 });
  plexus.on("incident", () => {});
  onTestFinished(() => plexus.close());
  return { plexus, url: `pair://127.0.0.1:${ganglion.address.port}` };
}

test("forwards messages, state and requests within its filters, and ends with its totals", async () => {
  const [hall, panel] = [await site(), await site()];
  const shell = new TestShell();
  const filters = ["--topic", "dev.home.>", "--ignore", Secret.name];
  const ended = shell.run("bridge", hall.url, panel.url, ...filters);
  await Promise.all([hall.plexus.ready(Door), panel.plexus.ready(Door)]);
  const got = [];
  for (const neuron of [Secret, Other, Door]) {
    await panel.plexus.react(neuron, (value) => void got.push(value)).ready;
  }
  await hall.plexus.transmit(Secret, "secret");
  await hall.plexus.transmit(Other, "other");
  await hall.plexus.transmit(Door, "open");
  await expect.poll(() => got).toEqual(["open"]);
  const door = panel.plexus.state(Door);
  await expect.poll(() => door.entry()?.value).toBe("open");
  const Double = new Question(neuronOf("dev.home", "Half"), neuronOf("dev.home", "Whole"));
  await hall.plexus.answer(Double, (half) => 2 * half).ready;
  await expect.poll(() => panel.plexus.ask(Double, 21).catch(String)).toBe(42);
  shell.interrupt();
  const { exitCode, stdout, stderr } = await ended;
  expect([exitCode, stdout]).toEqual([0, ""]);
  expect(stderr).toContain(`forwarding dev.home.> between ${hall.url} and ${panel.url};`);
  expect(stderr).toMatch(new RegExp(`${panel.url}: received \\d+, sent [1-9]\\d*, dropped 0\n$`));
});

test("shows a status line for each transport on a terminal", async () => {
  const [hall, panel] = [await site(), await site()];
  const shell = new TestShell();
  shell.stdout.isTTY = true;
  const ended = shell.run("bridge", hall.url, panel.url);
  await shell.printed(/(in +0\.0\/s +out +0\.0\/s +queued 0 +dropped 0\n.*){2}/s);
  shell.interrupt();
  expect((await ended).exitCode).toBe(0);
});

test.each([
  [["pair://127.0.0.1:1"], /at least two URLs/],
  [["mqtt://127.0.0.1:1"], /at least two URLs/],
  [["mqtt://127.0.0.1:1?discover=false"], /at least two URLs/],
  [["mqtt://127.0.0.1:1", "--routes", "missing.js"], /missing.js cannot be loaded/],
  [["pair://127.0.0.1:1", "pair://127.0.0.1:1"], /is given twice/],
  [
    ["pair://127.0.0.1:1", "pair://127.0.0.1:2", "--routes", "a.js"],
    /--routes is for MQTT devices/,
  ],
  [
    ["mqtt://127.0.0.1:1", "pair://127.0.0.1:2", "--routes", "missing.js"],
    /missing.js cannot be loaded/,
  ],
  [
    ["mqtt://127.0.0.1:1", "mesh://?interface=127.0.0.1&key=a.key"],
    /has a key, but mqtt:.*--topic/s,
  ],
  [["pair://127.0.0.1:1", "pair://127.0.0.1:2", "--topic", "a.>.b"], /a\.>\.b/],
])("refuses %j", async (args, message) => {
  const { exitCode, stderr } = await new TestShell().run("bridge", ...args);
  expect(exitCode).toBe(2);
  expect(stderr).toMatch(message);
});

test("explains a module without routes", async () => {
  const folder = mkdtempSync(join(tmpdir(), "plexo-routes-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = join(folder, "routes.mjs");
  writeFileSync(file, "export const routes = [];");
  const urls = ["mqtt://127.0.0.1:1", "pair://127.0.0.1:2"];
  const { stderr } = await new TestShell().run("bridge", ...urls, "--routes", file);
  expect(stderr).toContain("has no routes; write: export default [");
});

test.each([
  [0, ["bridge", "mqtt://127.0.0.1:1?waitForServer", "pair://127.0.0.1:2"]],
  [130, ["send", "a.B.json", "1", "--via", "mqtt://127.0.0.1:1?waitForServer"]],
])(
  "a command that waits for its server says why, and ends with %i on Ctrl-C",
  async (code, args) => {
    const shell = new TestShell();
    const ended = shell.run(...args);
    shell.stderr.on(
      "data",
      (text) => String(text).includes("no connection yet") && shell.interrupt(),
    );
    expect((await ended).exitCode).toBe(code);
  },
);
