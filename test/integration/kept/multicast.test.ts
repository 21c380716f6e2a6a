/** Kept values over multicast, with programs that cannot say goodbye and with those that know nothing of it. */
import { spawn } from "node:child_process";
import { fileURLToPath } from "node:url";
import { expect, onTestFinished, test } from "vitest";
import { jsonCodec } from "../../../src/codec/json.ts";
import { Namespace } from "../../../src/core/namespace.ts";
import { Neuron } from "../../../src/core/neuron.ts";
import { openGanglion } from "../../../src/plexus/open-ganglion.ts";
import { Plexus } from "../../../src/plexus/plexus.ts";
import { until } from "../../../src/testing/until.ts";
import { BuiltPackage } from "../../support/built-package.ts";
import { endWithUs } from "../../support/end-with-us.ts";
import { freePort } from "../../support/free-port.ts";

const home = new Namespace("dev.plexo.test");
const Door = new Neuron("Door", home, jsonCodec(), { keep: ({ name }) => name });

async function newUrl() {
  return `multicast://239.255.0.0/16:${await freePort()}?interface=127.0.0.1`;
}

async function plexusAt(url) {
  const plexus = new Plexus({ ganglia: [await openGanglion(url)] });
  onTestFinished(() => plexus.close());
  return plexus;
}

test("the values of a killed program become stale", async () => {
  const built = new BuiltPackage();
  onTestFinished(() => built.remove());
  const url = await newUrl();
  const program = fileURLToPath(new URL("sender.js", import.meta.url));
  const sender = spawn(process.execPath, [program, built.file(""), url], { stdio: "inherit" });
  endWithUs(sender);
  onTestFinished(() => void sender.kill("SIGKILL"));
  const doors = (await plexusAt(url)).state(Door);
  await until("it has come", () => doors.entry("front")?.isStale === false);
  sender.kill("SIGKILL");
  await until("it is stale", () => doors.entry("front").isStale);
  expect(doors.entry("front")?.value).toEqual({ name: "front", isOpen: true });
});

test("a program without kept types gets the messages, and nothing else", async () => {
  const url = await newUrl();
  const plexus = await plexusAt(url);
  const incidents = [];
  plexus.on("incident", (incident) => incidents.push(incident));
  const got = [];
  await plexus.reactRaw(">", (bytes, { topic }) => got.push([topic, Buffer.from(bytes).toString()]))
    .ready;

  const [hall, panel] = [await plexusAt(url), await plexusAt(url)];
  await hall.ready(Door, { receivers: 1 });
  await hall.transmit(Door, { name: "front" });
  const doors = panel.state(Door);
  expect(await doors.ready).toEqual({ isComplete: true, missingCount: 0 });
  expect(doors.size).toBe(1);
  hall.withdraw(Door, "front");
  await until("it is withdrawn", () => doors.size === 0);
  // What it sends itself is a value like others, though it does not keep it.
  await plexus.transmitRaw(Door.name, Buffer.from('{"name":"back"}'));
  await until("it has come", () => doors.size === 1);
  await hall.transmit(Door, { name: "last" });
  await until("it has come", () => got.length > 2);
  expect(got).toEqual([
    [Door.name, '{"name":"front"}'],
    [Door.name, '{"name":"back"}'],
    [Door.name, '{"name":"last"}'],
  ]);
  expect(incidents).toEqual([]);
});
