import { appendFileSync } from "node:fs";
import { Namespace, Neuron, openGanglion, Plexus, stringCodec } from "plexo";
import { afterEach, beforeEach, expect, test } from "vitest";
import { createCurveFile } from "../../../src/ganglion/curve/curve-file.ts";
import { linesOf, type Outcome, TestShell } from "../../support/cli/shell.ts";
import { freePort } from "../../support/free-port.ts";
import { needs } from "../../support/platform.ts";
import { SocketFolder } from "../../support/socket-folder.ts";

const Note = new Neuron("Note", new Namespace("dev.brewery"), stringCodec);
let folder: SocketFolder;
let plexuses: Plexus[];
let incidents: string[];

beforeEach(() => {
  folder = new SocketFolder();
  plexuses = [];
  incidents = [];
});

afterEach(async () => {
  await Promise.all(plexuses.map((each) => each.close()));
  folder.remove();
});

/** Starts a program that listens to notes. */
async function start(name: string, url: string): Promise<void> {
  const plexus = new Plexus({ name });
  plexus.on("incident", ({ message }) => incidents.push(message));
  plexus.infuse(await openGanglion(url));
  plexuses.push(plexus);
  plexus.react(Note, () => {});
}

async function look(command: string, url: string): Promise<Outcome> {
  return await new TestShell().run(command, "--via", url);
}

async function namesAt(url: string): Promise<readonly unknown[]> {
  const { exitCode, stdout, stderr } = await look("nodes", url);
  expect({ exitCode, stderr }).toEqual({ exitCode: 0, stderr: "" });
  return linesOf(stdout).map(({ name }) => name);
}

test("a program is seen by its own URL while it listens there, and is not disturbed", async () => {
  needs("Unix-domain sockets");
  const port = await freePort();
  for (const url of [
    `pair+ipc://${folder.at("x.sock").path}?bind`,
    `pair://127.0.0.1:${port}?bind`,
    `pubsub+ipc://${folder.at("a+b.sock").path}`,
  ]) {
    await start(url, url);
    expect(await namesAt(url)).toEqual([url]);
  }
  expect(incidents).toEqual([]);
});

test("a program with keys is seen by its own URL and key file if it admits itself", async () => {
  needs("Unix-domain sockets");
  const file = folder.at("hub.keys").path;
  const { publicKey } = await createCurveFile(file);
  const urls = [
    `pair://127.0.0.1:${await freePort()}?bind&curve=${file}`,
    `pubsub://127.0.0.1:${await freePort()}?curve=${file}`,
    `pubsub+ipc://${folder.at("x.sock").path}?curve=${file}`,
  ];
  appendFileSync(file, `client ${publicKey} look\n`);
  for (const url of urls) {
    await start(url, url);
    expect(await namesAt(url)).toEqual([url]);
  }
});

test("otherwise the error says which URL and key file to give", async () => {
  const [hub, sensor] = [folder.at("hub.keys").path, folder.at("sensor.keys").path];
  const { publicKey } = await createCurveFile(hub);
  appendFileSync(hub, `client ${(await createCurveFile(sensor)).publicKey} sensor\n`);
  appendFileSync(sensor, `server ${publicKey}\n`);
  const [pair, pubsub] = [`127.0.0.1:${await freePort()}`, `127.0.0.1:${await freePort()}`];
  for (const [url, clientUrl] of [
    [`pair://${pair}?bind&curve=${hub}`, `pair://${pair}?curve=`],
    [`pubsub://${pubsub}?curve=${hub}`, `pubsub://?peers=${pubsub}&curve=`],
  ] as const) {
    await start("hub", url);
    const { exitCode, stderr } = await look("ls", url);
    expect(exitCode).toBe(2);
    expect(stderr).toContain(`use the key file of one of them: ${clientUrl}FILE; or add`);
    expect(stderr).toContain(`the line "client ${publicKey} look" to ${hub}`);
    expect(await namesAt(clientUrl + sensor)).toEqual(["hub"]);
  }
});

test("a publisher with keys that admits only its peers is seen through them", async () => {
  const files = ["cellar", "hall"].map((name) => folder.at(`${name}.keys`).path);
  const [cellar = "", hall = ""] = files;
  const [cellarKeys, hallKeys] = [await createCurveFile(cellar), await createCurveFile(hall)];
  const [here, there] = [`127.0.0.1:${await freePort()}`, `127.0.0.1:${await freePort()}`];
  appendFileSync(cellar, `client ${hallKeys.publicKey}\nserver ${hallKeys.publicKey} ${there}\n`);
  appendFileSync(hall, `client ${cellarKeys.publicKey}\nserver ${cellarKeys.publicKey} ${here}\n`);
  const url = `pubsub://${here}?peers=${there}&curve=${cellar}`;
  await start("hall", `pubsub://${there}?peers=${here}&curve=${hall}`);
  await start("cellar", url);
  await Promise.all(plexuses.map((each) => each.ready(Note)));
  expect(await namesAt(url)).toEqual(["cellar", "hall"]);
});
