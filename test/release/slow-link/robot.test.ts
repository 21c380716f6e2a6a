/**
 * A robot on a link of 10 Mbit/s sends 24 Mbit/s of images, and emergency stops. Needs Linux and root.
 * Unlike other tests, these limit real time, because that is the promise.
 */
import { describe, expect, test } from "vitest";
import { Site } from "../mesh/site.ts";
import { Program } from "./program.ts";

const opened = (url: string) => `const plexus = await Plexus.open("${url}");`;
const connected = (url: string) => `
  const plexus = (await import("plexo/client")).connect("${url}", { token: "0123456789abcdef" });`;
const serving = `
  const plexus = new Plexus();
  const server = (await import("node:http")).createServer().listen(7000, "0.0.0.0");
  const { ClientServer } = await import("plexo/client/server");
  new ClientServer(plexus, { server, types: [Image, Stop, Status], token: "0123456789abcdef" });`;
const bridge = `
  const plexus = await Plexus.open(["pair://127.0.0.1:7000?bind", "mesh://?open"]);
  await plexus.adapt("dev.rig.>");`;

/** How the robot and the station begin, and a further program beside the robot. */
const paths = {
  "a mesh": [opened("mesh://?open"), opened("mesh://?open")],
  "a pair": [opened("pair://10.77.0.1:7000?bind"), opened("pair://10.77.0.1:7000")],
  "a bridge": [opened("pair://127.0.0.1:7000"), opened("mesh://?open"), bridge],
  "a link from a client": [connected("ws://10.77.0.2:7000"), serving],
  "a link to a client": [serving, connected("ws://10.77.0.1:7000")],
};

/** Starts at the station's first request. Its timer awaits nothing. */
const robot = (byteCount: number) => `
  await new Promise((resolve) => plexus.answer(Status, (sentMs) => (resolve(), sentMs)));
  const send = (neuron, value) => void plexus.transmit(neuron, value).catch(() => {});
  setInterval(() => {
    for (let left = 300_000; left > 0; left -= ${byteCount}) send(Image, new Uint8Array(${byteCount}));
  }, 100);
  await sleep(4_000);
  setInterval(() => (print("stop-sent"), send(Stop, Date.now())), 470);`;

const station = `
  plexus.react(Image, ({ length }) => print("image", length));
  await plexus.react(Stop, (sentMs) => print("stop", Date.now() - sentMs)).ready;
  await sleep(2_000);
  while (!(await plexus.ask(Status, 1).catch(() => sleep(100))));
  await sleep(4_000);
  for (;; await sleep(500)) {
    const reply = plexus.ask(Status, Date.now());
    await reply.then((sentMs) => print("reply", Date.now() - sentMs), ({ message }) => print("failed", 0, message));
  }`;

const medianOf = (values: number[]) => values.toSorted((a, b) => a - b)[values.length >> 1];
const sumOf = (values: number[]) => values.reduce((sum, value) => sum + value, 0);

describe.for([
  [300_000, 700],
  [10_000, 200],
])("beside messages of %i bytes", ([byteCount, medianMsMax]) => {
  test.for(Object.entries(paths))("a stop passes on %s", async ([, sources], context) => {
    const site = await Site.open(context, { near: ["robot", "station"] });
    const limit = "tc qdisc add dev eth0 root tbf rate 10mbit burst 64kb latency 50ms";
    for (const host of ["robot", "station"]) await site.sh(host, limit);
    const start = (host: string, source: string) => new Program(context, site, host, source);
    if (sources[2] !== undefined) start("robot", sources[2]);
    const sender = start("robot", sources[0] + robot(byteCount));
    const receiver = start("station", sources[1] + station);
    await receiver.first(1, "stop");
    const before = { ms: Date.now(), bytes: sumOf(receiver.valuesOf("image")) };
    const stopMs = medianOf(await receiver.first(40, "stop"));
    const bytes = sumOf(receiver.valuesOf("image")) - before.bytes;
    const mbit = (bytes * 8) / (Date.now() - before.ms) / 1_000;
    const replyMs = medianOf(receiver.valuesOf("reply"));
    site.print(`stop ${stopMs} ms, reply ${replyMs} ms, images ${mbit.toFixed(1)} Mbit/s`);
    expect(stopMs).toBeLessThan(medianMsMax);
    expect(sender.linesOf("stop-sent").length - receiver.linesOf("stop").length).toBeLessThan(3);
    expect(receiver.linesOf("failed")).toEqual([]);
    // The client protocol sends bytes as base64.
    expect(sources.includes(serving) ? (mbit * 4) / 3 : mbit).toBeGreaterThan(9);
  });
});
