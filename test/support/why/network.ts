/** Starts programs in this process, and runs `plexo why` on them. */
/* oxlint-disable import/no-unassigned-import */
import { Namespace, Neuron, openGanglion, type Plexus } from "plexo";
import { jsonCodec } from "plexo/json";
import type { Finding } from "plexo/network";
import { PubSubGanglion, type PubSubOptions } from "plexo/pubsub";
import { onTestFinished } from "vitest";
// Loaded on demand, this could take vitest longer than `why` waits for a reply.
import "../../../src/cli/commands/why/why.ts";
import { linesOf, TestShell } from "../cli/shell.ts";
import { openPlexus } from "../joined.ts";

export const brewery = new Namespace("dev.brewery");
export const Temperature = new Neuron("Temperature", brewery, jsonCodec());
export const topic = Temperature.name;

export interface Publishing {
  readonly plexus: Plexus;
  /** Where it publishes: `HOST:PORT`. */
  readonly address: string;
  /** The URL of a subscriber. */
  readonly url: string;
}

/** A program that publishes at a port of its own. */
export async function openPublisher(
  name: string,
  options: PubSubOptions = {},
): Promise<Publishing> {
  const hub = new PubSubGanglion({ bind: { host: "127.0.0.1", port: 0 }, ...options });
  await hub.opened;
  const { port } = hub.address as { readonly port: number };
  const address = `127.0.0.1:${port}`;
  const plexus = openPlexus({ name, ganglia: [hub] });
  plexus.on("incident", () => {});
  return { plexus, address, url: `pubsub://?peers=${address}` };
}

/** A program that has joined these. */
export async function openMember(name: string, ...urls: readonly string[]): Promise<Plexus> {
  const ganglia = await Promise.all(urls.map((url) => openGanglion(url)));
  const plexus = openPlexus({ name, ganglia });
  plexus.on("incident", () => {});
  return plexus;
}

/** Sends twenty messages a second until the test ends. */
export function keepSending(plexus: Plexus): void {
  const timer = setInterval(() => void plexus.transmit(Temperature, 11).catch(() => {}), 50);
  onTestFinished(() => clearInterval(timer));
}

export async function findingsOf(wanted: string, ...urls: readonly string[]): Promise<Finding[]> {
  const via = urls.flatMap((url) => ["--via", url]);
  const { stdout, stderr, exitCode } = await new TestShell().run("why", wanted, ...via);
  const findings = linesOf(stdout) as unknown as Finding[];
  const isWrong = findings.some(({ state }) => state === "wrong");
  if (stderr !== "" || exitCode !== (isWrong ? 1 : 0)) {
    throw new Error(`it ended with ${exitCode}: ${stderr}`);
  }
  return findings;
}

/** What is wrong, as its cause and text. */
export async function faultsOf(wanted: string, ...urls: readonly string[]): Promise<string[]> {
  const findings = await findingsOf(wanted, ...urls);
  return findings.flatMap(({ state, cause, text }) =>
    state === "wrong" ? `${cause}: ${text}` : [],
  );
}
