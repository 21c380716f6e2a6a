/** Site: the brewery's two networks, its servers, and the programs that run now. */
import { randomUUID } from "node:crypto";
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import type { Random } from "plexo/testing";
import { freePort } from "../../support/free-port.ts";
import { Mosquitto } from "../../support/mosquitto.ts";
import { NatsServer } from "../../support/nats-server.ts";
import { installPreviousRelease } from "../../support/previous-release.ts";
import { setUpMosquitto } from "../../support/set-up/mosquitto.ts";
import { setUpNatsServer } from "../../support/set-up/nats-server.ts";
import { startDevices } from "./devices.ts";
import { History, nowMs, type Trouble } from "./history.ts";
import { type Place, places, valueMaxOf } from "./places.ts";
import { Program } from "./program.ts";

export const history = new History();
export const programs = new Map<string, Program>();
export const servers = new Map<string, Server>();
export const networkOf = new Map<string, string>();
export const folder = mkdtempSync(join(tmpdir(), "plexo-brewery-"));

type Server = Pick<Mosquitto, "stop" | "restart" | "pause" | "resume"> & AsyncDisposable;
/** The URL of a place, and the places on which the whole network depends. */
type Wiring = { urlOf: (place: string) => string; needs: string[] };

const wirings = new Map<string, Wiring>();
const downs = new Map<string, Trouble>();
const observers: Promise<void>[] = [];
const uninspected = new Set<Program>();
const bytesMax = 65_536;
const limit = `messageBytesMax=${bytesMax}`;
const clients = {
  port: await freePort(),
  tokenFile: join(folder, "clients.token"),
  log: join(folder, "clients.mcap"),
};
writeFileSync(clients.tokenFile, randomUUID(), { mode: 0o600 });

// A copy of the programs imports the previous release.
const here = fileURLToPath(new URL(".", import.meta.url));
mkdirSync(".cache", { recursive: true });
const previous = mkdtempSync(resolve(".cache", "previous-"));
installPreviousRelease(previous);
cpSync(here, previous, { recursive: true });
process.once("exit", () => {
  for (const { child } of programs.values()) child.kill("SIGKILL");
  for (const path of [folder, previous]) rmSync(path, { recursive: true, maxRetries: 5 });
});

// The servers and the thermometers send no heartbeats, so the stalls of this process stand for theirs.
setInterval(history.stallDetector("machine"), 250);
const deviceBroker = await Mosquitto.start(await setUpMosquitto());
servers.set("device-broker", deviceBroker);
export const devices = startDevices(deviceBroker.url, history);

export const transports: Record<string, (network: string) => Promise<Wiring>> = {
  async multicast() {
    const url = `multicast://239.255.0.0/16:${await freePort()}?interface=127.0.0.1&${limit}`;
    return { needs: [], urlOf: () => url };
  },
  async pubsub(network) {
    const at = new Map<string, string>();
    for (const [place, where] of networkOf) {
      if (places[place].server !== undefined) continue;
      if (where === network || place === "bridge") at.set(place, `127.0.0.1:${await freePort()}`);
    }
    const peersOf = (place: string) => [...at.values()].filter((each) => each !== at.get(place));
    const urlOf = (place: string) =>
      `pubsub://${at.get(place)}?peers=${peersOf(place).join()}&${limit}`;
    return { needs: [], urlOf };
  },
  async mesh() {
    const url = `mesh://${randomUUID().slice(0, 23)}?interface=127.0.0.1&port=0&${limit}`;
    return { needs: [], urlOf: () => url };
  },
  async nats(network) {
    const configuration = `max_payload: ${bytesMax}`;
    const server = await NatsServer.start((await setUpNatsServer()).file, { configuration });
    const signals = { pause: () => server.halt(), resume: () => server.go() };
    servers.set(`${network}-nats`, Object.assign(server, signals));
    return { needs: [`${network}-nats`], urlOf: () => `nats://${server.address}?waitForServer` };
  },
  async mqtt(network) {
    const configuration = `max_packet_size ${bytesMax}`;
    const broker = await Mosquitto.start(await setUpMosquitto(), { configuration });
    servers.set(`${network}-mqtt`, broker);
    return { needs: [`${network}-mqtt`], urlOf: () => `${broker.url}?waitForServer` };
  },
  async ws() {
    const url = `ws://127.0.0.1:${await freePort()}`;
    const urlOf = (at: string) => `${url}?${at === "bridge" ? `bind&${limit}` : "waitForServer"}`;
    return { needs: ["bridge"], urlOf };
  },
};

export async function open(cellar: string, office: string, random: Random): Promise<void> {
  for (const [place, { network, server }] of Object.entries(places)) {
    const given = server === undefined ? network : networkOf.get(server);
    networkOf.set(place, given ?? random.pick(["cellar", "office"]));
    downs.set(place, history.trouble(place, "down"));
  }
  history.transports.push(cellar, office);
  wirings.set("cellar", await transports[cellar]("cellar"));
  wirings.set("office", await transports[office]("office"));
  const residents = Object.keys(places).filter((place) => !places[place].isGuest);
  await Promise.all(residents.map((place) => start(place, random)));
}

/** The versions that a place can run. */
export function versionsAt(place: string): readonly string[] {
  return places[place].versions ?? [""];
}

/** Resolves when the program is up. Without a `version`, it has that of its predecessor. */
export async function start(place: string, random: Random, version?: string, delayMs = 0) {
  const { args, versions, server, hasStore, isGuest, isUp, observe } = places[place] as Place;
  const name = `${place}#${history.runs.filter((run) => run.place === place).length + 1}`;
  const network = networkOf.get(place) as "cellar" | "office";
  version ??= programs.get(place)?.run.version ?? versions?.[0] ?? "";
  // The changelog's step for upgrading one program of a broker at a time.
  const upgraded = (url: string) =>
    version === "previous" && /^(?:nats|mqtt):/.test(url) ? `${url}&protectedState` : url;
  const [cellar, office] = [...wirings.values()].map(({ urlOf }) => upgraded(urlOf(place)));
  const urls = {
    cellar,
    office,
    devices: `${deviceBroker.url}?discover&waitForServer`,
  };
  const needs = [wirings.get(network)?.needs ?? [], server ?? []].flat();
  const run = {
    ...{ name, place, version, valueMax: valueMaxOf[version], seed: random.uint32() },
    ...{ network, needs, server, clients, urls, url: urls[network] },
    ...{ folder: version === "previous" ? previous : here, path: join(folder, name) },
    ...{ startMs: nowMs(), upMs: Infinity, endMs: Infinity },
    store: hasStore ? join(folder, place) : undefined,
  };
  const command = args?.(run) ?? [join(run.folder, "member.js"), JSON.stringify(run)];
  const program = new Program(history, run, command, delayMs);
  program.mayEnd = isGuest === true;
  programs.set(place, program);
  uninspected.add(program);
  await program.until("start", () => isUp?.(program) ?? program.output !== "");
  run.upMs = (downs.get(place) as Trouble).toMs = nowMs();
  downs.set(place, history.trouble(place, "down", Infinity));
  if (observe) observers.push(observe(program));
  return program;
}

export async function stop(place: string, signal: "SIGTERM" | "SIGKILL"): Promise<void> {
  const program = programs.get(place) as Program;
  program.mayEnd = true;
  program.run.endMs = (downs.get(place) as Trouble).fromMs = Math.min(program.run.endMs, nowMs());
  program.run.isKilled ??= signal === "SIGKILL";
  if (signal === "SIGKILL") history.trouble(place, "fault", nowMs(), nowMs());
  program.child.kill(signal);
  await program.until("end");
}

/** Closes all programs and servers, and completes the history. */
export async function close(): Promise<void> {
  await Promise.all([...programs.keys()].map((place) => stop(place, "SIGTERM")));
  await Promise.all(observers);
  for (const server of servers.values()) await server[Symbol.asyncDispose]();
  await inspectEnded();
}

/** Adds to the history what ended programs have left behind, such as their recordings. */
export async function inspectEnded(): Promise<void> {
  for (const program of uninspected) {
    if (program.run.endMs === Infinity) continue;
    uninspected.delete(program);
    await places[program.run.place].inspect?.(program);
  }
}
