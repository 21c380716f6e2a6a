// @module-tag long
import { spawn } from "node:child_process";
import { once } from "node:events";
import { openGanglion, Plexus } from "plexo";
import { openRecording, play, record } from "plexo/record";
import { expect, onTestFinished, test } from "vitest";
import { alertFor } from "../../../demo/console/alert-rule.ts";
import { Adjust, Alert, Temperature } from "../../../demo/console/types.ts";
import { freePort } from "../../support/free-port.ts";
import { temporaryPath } from "../record/played.ts";

const patiently = { timeout: 60_000 };

/** Records the brewery while tank C gets too warm, and cools down again. */
async function recordBrewery(path) {
  const via = `multicast://239.255.0.0/16:${await freePort()}?interface=127.0.0.1`;
  const plexus = new Plexus({ ganglia: [await openGanglion(via)] });
  onTestFinished(() => plexus.close());
  const recorder = await record(plexus, { path });
  const seen = [];
  plexus.react(Alert, ({ tank, isTooWarm }) => void (tank === "C" && seen.push(isTooWarm)));
  // Each type has its own multicast group, so an alert can overtake the reading that caused it.
  let due;
  plexus.react(Temperature, (reading) => {
    if (reading.tank === "C") due = alertFor(reading, due) ?? due;
  });
  const args = ["build/demo/main.js", "--console", "--no-console", "--via", via];
  const brewery = spawn(process.execPath, args, { stdio: "ignore" });
  const ended = once(brewery, "exit");
  try {
    for (const receiving of [Temperature, Adjust.asked]) await plexus.ready(receiving);
    const setTarget = (celsius) => plexus.ask(Adjust, { tank: "C", celsius });
    await expect.poll(() => setTarget(30), patiently).toBeDefined();
    await expect.poll(() => seen, patiently).toEqual([true]);
    await setTarget(-2);
    await expect.poll(() => seen, patiently).toEqual([true, false]);
    await expect.poll(() => due?.isTooWarm, patiently).toBe(false);
  } finally {
    await recorder.close();
    brewery.kill();
    await ended;
  }
}

async function replay(recording, topic, prepare) {
  const plexus = new Plexus();
  const alerts = [];
  plexus.react(Alert, (alert) => void alerts.push(alert));
  prepare?.(plexus);
  await play(recording, plexus, { topics: [topic], speed: Number.POSITIVE_INFINITY });
  await plexus.close();
  return alerts;
}

test("the recorded temperatures of the brewery give the same alerts again", async () => {
  const path = temporaryPath("brewery.mcap");
  await recordBrewery(path);
  const recording = await openRecording(path);
  onTestFinished(() => recording.close());
  const recorded = await replay(recording, Alert.name);
  const derived = await replay(recording, Temperature.name, (plexus) => {
    const lastAlerts = new Map();
    plexus.react(Temperature, async (reading) => {
      const alert = alertFor(reading, lastAlerts.get(reading.tank));
      if (alert === undefined) return;
      lastAlerts.set(alert.tank, alert);
      await plexus.transmit(Alert, alert);
    });
  });
  expect(recorded).toEqual([
    { tank: "C", isTooWarm: true, problem: "rose above 19.5 °C" },
    { tank: "C", isTooWarm: false },
  ]);
  expect(derived).toEqual(recorded);
}, 180_000);
