/**
 * A brewery on bad Wi-Fi. Its server restarts, loses power, and boots with an old clock. Tank A has a
 * TypeScript sensor, B a Python sensor, and C one with a battery. F sends °F, and K dies. Sleeps only set
 * the length of a phase.
 */
import { join, resolve } from "node:path";
import process from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import { connect } from "plexo/client";
import { beforeAll, test } from "vitest";
import { exportTopic } from "../../services/outages/exported.ts";
import { Installation } from "../../services/outages/installation.ts";
import { pythonClientEnv, setUpPythonClient } from "../../support/set-up/python-client.ts";
import { Laptop } from "./laptop.ts";
import { OpenValve, Temperature } from "./programs/types.js";
import { exportErrors, plotErrors, printed, readingsOf } from "./readings.ts";
import { makeWallClock } from "./wall-clock.ts";

const dayMs = 86_400_000;
const variants = [
  { name: "server-2-minutes", serverBehindMs: 120_000, sensorsBehindMs: 0 },
  { name: "server-2-days", serverBehindMs: 2 * dayMs, sensorsBehindMs: 0 },
  { name: "server-and-sensors", serverBehindMs: 2 * dayMs, sensorsBehindMs: 2 * dayMs },
];
const allTanks = ["A", "B", "C", "F", "K"];
const flushRarely = ["--flush-every", "1m"];
const pathOf = (file: string) => resolve("test/release/outages/programs", file);
const rowOf = (tank: string) => `Tank ${tank} Temperature: degrees`;

let python: string;
beforeAll(async () => {
  ({ python } = await setUpPythonClient());
});

test.concurrent.for(variants)(
  "a brewery survives a power cut with old clocks: $name",
  { timeout: 600_000 },
  async (variant, context) => {
    const { expect } = context;
    const brewery = await Installation.open(context, "a mesh with a key");
    const { folder, clientUrl } = brewery;
    const bootClock = await makeWallClock(join(folder, "boot-clock"), variant.serverBehindMs);
    const sensorClock = await makeWallClock(join(folder, "sensor-clock"), variant.sensorsBehindMs);
    const env = { ...pythonClientEnv, ...sensorClock.env };
    const startPython = (...args: string[]) =>
      brewery.start("cellar", [python, "-Bu", pathOf("clients.py"), clientUrl, ...args], env);

    let serve = await brewery.startServe(...flushRarely);
    const laptop = await Laptop.open(context, brewery);
    const meshSensor = brewery.start(
      "shed",
      [process.execPath, pathOf("sensor.js"), "A", "8"],
      env,
    );
    const pythonSensor = startPython("probe", "B", "11", "°C");
    const fahrenheitSensor = startPython("probe", "F", "52", "°F");
    const dyingSensor = startPython("probe", "K", "17", "°C");
    const service = startPython("service", "A");
    const serviceLines = () => printed<{ fresh?: string; opened?: number }>(service);

    const page = connect(`ws://${laptop.address}`, { token: laptop.token });
    context.onTestFinished(() => page.close({ lingerMs: 0 }).catch(() => {}));
    // It would print a warning for each outage.
    page.on("incident", () => {});
    const tanks = page.state(Temperature);
    const freshAtPage: string[] = [];
    tanks.on("change", () => {
      freshAtPage.push(allTanks.filter((tank) => tanks.entry(tank)?.isStale === false).join(""));
    });
    /** For the page and the service, the fresh tanks after each change. */
    const freshTanks = () => [freshAtPage, serviceLines().flatMap(({ fresh }) => fresh ?? [])];
    const expectFresh = async (wanted: string) => {
      const counts = freshTanks().map(({ length }) => length);
      const latest = () => freshTanks().map((all, reader) => all.slice(counts[reader]).at(-1));
      await expect.poll(latest, { interval: 500 }).toEqual([wanted, wanted]);
    };
    const openValve = (tank: string, number: number, timeoutMs = 60_000) =>
      page.ask(OpenValve, { tank, number }, { timeoutMs });
    await expectFresh("ABK");
    expect(await openValve("A", 1)).toEqual({ tank: "A", number: 1 });

    await sleep(2_000);

    // The sensor with a battery first wakes while the server restarts.
    await serve.end("SIGTERM");
    const batterySensor = startPython("battery", "C", "14", "°C");
    serve = await brewery.startServe(...flushRarely);
    await expectFresh("ABCK");

    // A short drop delays the command, and a long one ends the connections.
    for (const dropMs of [2_000, 12_000]) {
      await brewery.dropLink();
      await expect(openValve("A", -dropMs, 1_000)).rejects.toHaveProperty("reason");
      await sleep(dropMs);
      await brewery.restoreLink();
      await expectFresh("ABCK");
    }
    expect(await openValve("A", 2)).toEqual({ tank: "A", number: 2 });
    await expect(openValve("B", 3, 2_000)).rejects.toHaveProperty("reason");
    await dyingSensor.end("SIGKILL");
    await expectFresh("ABC");
    const countsAtDeath = freshTanks().map(({ length }) => length);
    // The cut may lose whatever arrives in its last second, so the backlog must have arrived earlier.
    const exported = () => exportTopic(folder, Temperature.name);
    const backlog = readingsOf(batterySensor, "°C");
    await expect
      .poll(async () => exportErrors(await exported(), backlog), { interval: 3_000 })
      .toEqual([]);

    // The power cut. Without the link, no sensor learns that its connection has ended.
    void serve.end("SIGSTOP");
    const cutMs = Date.now();
    await brewery.dropLink();
    await serve.end("SIGKILL");
    await sleep(5_000);
    await brewery.restoreLink();
    brewery.serveEnv = bootClock.env;
    serve = await brewery.startServe(...flushRarely);
    await expectFresh("ABC");
    expect(await openValve("A", 4)).toEqual({ tank: "A", number: 4 });
    expect(await laptop.serverTimeMs()).toBeLessThanOrEqual(Date.now() - variant.serverBehindMs);
    // The console must not keep what it reads while the clock is old.
    await laptop.plot();
    for (const clock of [bootClock, sensorClock]) {
      await sleep(4_000);
      clock.correct();
    }
    await sleep(4_000);
    await expectFresh("ABC");
    expect(await openValve("A", 5)).toEqual({ tank: "A", number: 5 });

    const readings = [
      ...readingsOf(meshSensor, "°C"),
      ...readingsOf(pythonSensor, "°C", cutMs),
      ...readingsOf(batterySensor, "°C", cutMs),
      ...readingsOf(fahrenheitSensor, "°F", cutMs),
    ];
    const errorsInPlot = async () => plotErrors(await laptop.plot(), readings);
    // The screenshot helps most if the plot stays wrong, so the verdict comes after it.
    await expect
      .poll(errorsInPlot, { interval: 2_000, timeout: 40_000 })
      .toEqual([])
      .catch(() => {});
    expect
      .soft(await laptop.showPlot(allTanks.map(rowOf), variant.name))
      .toEqual(allTanks.map((tank) => [rowOf(tank), tank === "K" ? 1 : 0]));
    expect.soft(await errorsInPlot(), "the plot").toEqual([]);
    expect.soft(exportErrors(await exported(), readings), "the open log").toEqual([]);
    expect.soft(tanks.entry("K")).toMatchObject({ isStale: true });
    await serve.end("SIGTERM");
    expect.soft(exportErrors(await exported(), readings), "the closed log").toEqual([]);
    expect(serviceLines().flatMap(({ opened }) => opened ?? [])).toEqual([1, 2, 4, 5]);
    for (const [reader, all] of freshTanks().entries()) {
      expect(all.join()).not.toContain("F");
      expect(all.slice(countsAtDeath[reader]).join()).not.toContain("K");
    }
  },
);
