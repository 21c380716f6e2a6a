/** One installation through all its restarts. Each test continues where the one before it ended. */
import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { networkInterfaces, tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, afterEach, expect, test } from "vitest";
import {
  binaryClasses,
  numberClasses,
  stateClassesOf,
} from "../../../src/devices/home-assistant/device-classes.ts";
import { run } from "../../support/set-up/process.ts";
import { binaries, HomeAssistant, startBroker, stop } from "./home-assistant.ts";

const folder = mkdtempSync(join(tmpdir(), "plexo-home-assistant-"));
const homeAssistant = new HomeAssistant(`${folder}/config`);
const commands: unknown[] = [];
let broker: ChildProcess;
let sender: ChildProcess;
let announcer: ChildProcess;

async function start(...args: readonly string[]): Promise<ChildProcess> {
  const child = fork("test/release/home-assistant/program.js", args, { execArgv: [] });
  expect(await Promise.race([once(child, "message"), once(child, "exit")])).toContain("ready");
  child.on("message", (command) => commands.push(command));
  return child;
}

/** The states of all entities whose id contains `part`. */
async function states(part = ""): Promise<Record<string, string>> {
  const entities = await homeAssistant.entities();
  const wanted = entities.filter(({ entity_id: id }) => id.includes(".tank_") && id.includes(part));
  return Object.fromEntries(wanted.map(({ entity_id, state }) => [entity_id, state]));
}

/** For each tank, "available" or "unavailable" if all its entities are, and otherwise "mixed". */
async function tanks(): Promise<Record<string, string>> {
  const result: Record<string, string> = {};
  for (const [id, state] of Object.entries(await states())) {
    const tank = id.split(".tank_")[1]?.split("_")[0] ?? "";
    const own = state === "unavailable" ? state : "available";
    result[tank] = (result[tank] ?? own) === own ? own : "mixed";
  }
  return result;
}

test("broker, programs and Home Assistant start", async () => {
  // Fails unless run.js has started this file.
  expect(Object.keys(networkInterfaces())).toEqual(["lo"]);
  broker = await startBroker(folder);
  [sender, announcer] = await Promise.all([
    start("sender", "A", "B", "C", "D/+#ü", "E", "F"),
    start("announcer"),
    homeAssistant.start(),
  ]);
});

afterEach(({ task }) => {
  if (task.result?.state === "fail") console.log(homeAssistant.log.slice(-6_000));
});

afterAll(async () => {
  await Promise.all([sender, announcer, broker].map((child) => stop(child, "SIGKILL")));
  await homeAssistant.stop("SIGKILL");
  rmSync(folder, { recursive: true, force: true });
});

const up = "available";
const down = "unavailable";

test("each field of each key appears as an entity", async () => {
  const note = `${"x".repeat(254)}…`;
  await expect
    .poll(() => states(".tank_a_"))
    .toEqual({
      "sensor.tank_a_tank": "A",
      "sensor.tank_a_celsius": "11.5",
      "sensor.tank_a_target": "12",
      "number.tank_a_target": "12",
      "binary_sensor.tank_a_is_open": "off",
      "switch.tank_a_is_open": "off",
      "sensor.tank_a_mode": "idle",
      "select.tank_a_mode": "idle",
      "sensor.tank_a_items": "3",
      "sensor.tank_a_note": note,
      "text.tank_a_note": note,
      "sensor.tank_a_spare": "unknown",
      "sensor.tank_a_filled_at": "2026-01-02T03:04:05+00:00",
      "sensor.tank_a_pump_rpm": "900",
      "button.tank_a_flush": "unknown",
    });
  await expect.poll(tanks).toEqual({ a: up, b: up, c: up, d: up, e: up, f: up });
  const entities = await homeAssistant.entities();
  expect(entities.find((each) => each.entity_id === "sensor.tank_a_celsius")).toMatchObject({
    attributes: { unit_of_measurement: "°C", device_class: "temperature" },
  });
});

test("commands arrive as typed messages, and the new state comes back", async () => {
  await homeAssistant.callService("set_value", "number.tank_a_target", { value: -1.25 });
  await expect.poll(() => commands).toHaveLength(1);
  await homeAssistant.callService("turn_on", "switch.tank_a_is_open");
  await homeAssistant.callService("select_option", "select.tank_a_mode", { option: "cooling" });
  await homeAssistant.callService("set_value", "text.tank_a_note", { value: "{{ 1 + 1 }}" });
  await homeAssistant.callService("press", "button.tank_b_flush");
  await expect
    .poll(() => commands)
    .toEqual([
      { SetPoint: { tank: "A", target: -1.25 } },
      { Lid: { tank: "A", isOpen: true } },
      { Mode: { tank: "A", mode: "cooling" } },
      { Note: { tank: "A", note: "{{ 1 + 1 }}" } },
      { Flush: { tank: "B" } },
    ]);
  await expect.poll(states).toMatchObject({
    "number.tank_a_target": "-1.25",
    "switch.tank_a_is_open": "on",
    "binary_sensor.tank_a_is_open": "on",
    "select.tank_a_mode": "cooling",
    "text.tank_a_note": "{{ 1 + 1 }}",
  });
});

test("a withdrawn key removes its device", async () => {
  sender.send("F");
  await expect.poll(tanks).toEqual({ a: up, b: up, c: up, d: up, e: up });
});

test("a killed sender is unavailable, and a restarted one has the same entities", async () => {
  const before = Object.keys(await states()).sort();
  await stop(sender, "SIGKILL");
  await expect.poll(tanks).toEqual({ a: down, b: down, c: down, d: down, e: down });
  sender = await start("sender", "A", "B", "C", "D/+#ü", "E");
  await expect.poll(tanks).toEqual({ a: up, b: up, c: up, d: up, e: up });
  expect(Object.keys(await states()).sort()).toEqual(before);
});

test("a killed announcer is unavailable; its successor removes a lost key and a lost field", async () => {
  await stop(announcer, "SIGKILL");
  await expect.poll(tanks).toEqual({ a: down, b: down, c: down, d: down, e: down });
  sender.send("E");
  announcer = await start("announcer", "items");
  await expect.poll(tanks).toEqual({ a: up, b: up, c: up, d: up });
  await expect.poll(() => states("_items")).toEqual({});
});

test("a key that is withdrawn while the broker is down leaves no ghost", async () => {
  await stop(broker, "SIGKILL");
  await expect.poll(tanks).toEqual({ a: down, b: down, c: down, d: down });
  sender.send("D/+#ü");
  broker = await startBroker(folder);
  await expect.poll(tanks).toEqual({ a: up, b: up, c: up });
});

test("a key that is withdrawn while Home Assistant is down leaves no ghost", async () => {
  await homeAssistant.stop("SIGTERM");
  sender.send("C");
  await homeAssistant.start();
  await expect.poll(tanks).toEqual({ a: up, b: up });
  expect(await states("_celsius")).toEqual({
    "sensor.tank_a_celsius": "11.5",
    "sensor.tank_b_celsius": "11.5",
  });
  expect(await states("_items")).toEqual({});
  await homeAssistant.callService("press", "button.tank_a_flush");
  await expect.poll(() => commands.slice(5)).toEqual([{ Flush: { tank: "A" } }]);
});

test("Home Assistant has logged no complaint about a config, a template or a state", () => {
  const complaints = homeAssistant.log
    .split("\n")
    .filter((line) => /(WARNING|ERROR).*(plexo|tank_|template|discovery)/i.test(line));
  expect(complaints).toEqual([]);
});

test("the table of device classes equals Home Assistant's", async () => {
  const script = "test/release/home-assistant/device-classes.py";
  const numbers = Array.from(numberClasses, ([name, units]) => {
    const sorted = units?.map((unit) => unit ?? "").sort() ?? null;
    return [name, { units: sorted, stateClasses: stateClassesOf(name).toSorted() }] as const;
  });
  expect({ numbers: Object.fromEntries(numbers), booleans: binaryClasses }).toEqual(
    JSON.parse(await run(`${binaries}/python`, [script])),
  );
});
