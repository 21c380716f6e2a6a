/** A plant in which each program has its own login, with the manual's permissions and nothing more. */
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { chmodSync, readFileSync, symlinkSync } from "node:fs";
import { delimiter, dirname, resolve } from "node:path";
import process from "node:process";
import { createInterface } from "node:readline";
import { type Codec, Neuron, type NeuronOptions, Plexus, Question } from "plexo";
import { jsonCodec } from "plexo/json";
import { expect, onTestFinished } from "vitest";
import * as z from "zod";
import { makeFolder, startServe } from "../console/running-serve.ts";
import type { Roles } from "../permissions.ts";
import { pythonClientEnv, setUpPythonClient } from "../set-up/python-client.ts";

const reading = jsonCodec(z.object({ tank: z.string(), celsius: z.number() }));
const typeOf = <T>(name: string, codec: Codec<T>, options?: NeuronOptions<T>) =>
  new Neuron(name, "dev.plant", codec, options);
const Temperature = typeOf("Temperature", reading, { keep: "tank", historyMs: 600_000 });
const SetPoint = typeOf("SetPoint", reading, { keep: "tank", durable: true });
const Alarm = typeOf("Alarm", jsonCodec(z.string()));
const [number, text] = [jsonCodec(z.number()), jsonCodec(z.string())];
const Dose = new Question(typeOf("Dose", number), typeOf("Dosed", number));
const Recipe = new Question(typeOf("Recipe", text), typeOf("Steps", text));
const dose = ["dev.plant.Dose.json", "dev.plant.Dosed.json"] as const;
const recipe = ["dev.plant.Recipe.json", "dev.plant.Steps.json"] as const;

export const plantUsers: Readonly<Record<string, Roles>> = {
  controller: {
    reads: [Temperature.name, SetPoint.name],
    sends: [Alarm.name],
    asks: [dose],
    answers: [recipe],
  },
  sensor: { sends: [Temperature.name], reads: [SetPoint.name], asks: [recipe], answers: [dose] },
  display: { reads: [Temperature.name, SetPoint.name, Alarm.name] },
  serve: { reads: ["dev.plant.*.*"], sends: [SetPoint.name] },
};

export interface PlantBroker {
  urlOf(user: string): string;
  /** Restarts the broker, with other secrets if it has any. */
  restart(): Promise<void>;
}

const main = resolve("dist/cli/main.js");

async function startSensor(url: string) {
  const [{ python }, command] = [await setUpPythonClient(), makeFolder()("plexo")];
  chmodSync(main, 0o755);
  symlinkSync(main, command);
  const PATH = `${dirname(command)}${delimiter}${process.env["PATH"]}`;
  const env = { ...process.env, ...pythonClientEnv, PATH };
  const child = spawn(python, ["test/support/plant/sensor.py", url], { env });
  const closed = once(child, "close");
  onTestFinished(() => void child.kill("SIGKILL"));
  let log = "";
  child.stderr.on("data", (bytes) => (log += bytes));
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  return {
    async run(line: string): Promise<string> {
      child.stdin.write(`${line}\n`);
      const next = await lines.next();
      if (next.done) throw new Error(`the sensor has ended: ${log}`);
      return next.value;
    },
    async stop(): Promise<void> {
      child.stdin.end();
      expect([(await closed)[0], log]).toEqual([0, expect.any(String)]);
    },
    log: () => log,
  };
}

export async function expectPlantWorks(broker: PlantBroker): Promise<void> {
  const path = makeFolder();
  const problems: string[] = [];
  const open = async (user: string) => {
    const plexus = await Plexus.open(broker.urlOf(user), { name: user });
    plexus.on("incident", ({ message }) => problems.push(`${user}: ${message}`));
    onTestFinished(() => plexus.close());
    return { plexus, temperatures: plexus.state(Temperature), setPoints: plexus.state(SetPoint) };
  };
  const alarms: string[] = [];
  const start = {
    serve: () => {
      const files = ["--log", path("log.mcap"), "--max-size", "1GB", "--store", path("store")];
      return startServe([broker.urlOf("serve"), ...files]);
    },
    sensor: () => startSensor(broker.urlOf("sensor")),
    async controller() {
      const program = await open("controller");
      await program.plexus.answer(Recipe, (name) => `steep ${name}`).ready;
      return program;
    },
    async display() {
      const program = await open("display");
      await program.plexus.react(Alarm, (alarm) => void alarms.push(alarm)).ready;
      return program;
    },
  };
  let [serve, controller, display, sensor] = await Promise.all([
    start.serve(),
    start.controller(),
    start.display(),
    start.sensor(),
  ]);

  let count = 0;
  const send = () => sensor.run(`send ${++count}`);
  const check = async () => {
    await expect.poll(() => serve.json("/health")).toMatchObject({ isOk: true });
    await send();
    const setting = { tank: "A", celsius: count };
    await expect
      .poll(() => serve.json(`/topics/${SetPoint.name}`, setting))
      .toMatchObject({ kept: true });
    for (const { temperatures, setPoints } of [controller, display]) {
      await expect.poll(() => temperatures.fresh("A")).toEqual(setting);
      await expect.poll(() => setPoints.fresh("A")).toEqual(setting);
    }
    await expect.poll(() => sensor.run("get A")).toBe(`${count}.0`);
    await expect
      .poll(() => serve.json(`/state/${Temperature.name}`))
      .toMatchObject({ entries: [{ value: setting, isStale: false }] });
    await expect.poll(() => controller.plexus.ask(Dose, count)).toBe(2 * count);
    expect(await sensor.run("ask rice")).toBe("steep rice");
    await controller.plexus.transmit(Alarm, `round ${count}`);
    await expect.poll(() => alarms.at(-1)).toBe(`round ${count}`);
  };

  await check();
  expect([problems, sensor.log()]).toEqual([[], ""]);
  expect(String(serve.command.stderr)).not.toContain("publish");
  await Promise.all([controller.plexus.close(), display.plexus.close()]);
  await send();
  [controller, display] = await Promise.all([start.controller(), start.display()]);
  await check();
  await serve.stop();
  await send();
  serve = await start.serve();
  await expect.poll(() => display.setPoints.fresh("A")?.celsius).toBe(count - 1);
  await check();
  await Promise.all([broker.restart(), send()]);
  await check();

  const logged = () => {
    execFileSync(
      process.execPath,
      [main, "export", path("log.mcap"), Temperature.name, "-o", path("out.csv"), "--force"],
      { stdio: "ignore" },
    );
    const rows = readFileSync(path("out.csv"), "utf8").trim().split("\r\n").slice(1);
    const readings = rows.filter((row) => !row.endsWith(","));
    return readings.map((row) => Number(row.split(",").at(-1))).sort((one, other) => one - other);
  };
  const sent = () => Array.from({ length: count }, (_, index) => index + 1);
  // The sensor's history ends with it, so the log must catch up first.
  await expect.poll(logged, { interval: 1_000 }).toEqual(sent());
  await sensor.stop();
  sensor = await start.sensor();
  await check();
  await sensor.stop();
  await serve.stop();
  expect(logged()).toEqual(sent());
}
