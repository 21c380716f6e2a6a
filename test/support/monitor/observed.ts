/** A monitor whose events a test can read, and the networks that it is tested on. */
import { Namespace, Neuron, openGanglion, type Plexus } from "plexo";
import { jsonCodec } from "plexo/json";
import { Monitor, type MonitorEvent, type MonitorOptions } from "plexo/monitor";
import { expect } from "vitest";
import { z } from "zod";
import { freePort } from "../free-port.ts";
import { quietPlexus } from "../wired.ts";

export const home = new Namespace("dev.plexo.test");
const schema = z.object({ tank: z.string(), celsius: z.number().meta({ unit: "°C" }) });
export const Tank = new Neuron("Tank", home, jsonCodec(schema), { keep: (value) => value.tank });
export const Door = new Neuron("Door", home, jsonCodec(), { keep: true });
export const Count = new Neuron("Count", home, jsonCodec(z.number()));

export const transports = ["pair", "pubsub", "multicast", "ws"] as const;
export type Transport = (typeof transports)[number];

/** The URL of a program. */
export async function urlOf(transport: Transport): Promise<string> {
  if (transport === "multicast") {
    return `multicast://239.255.0.0/16:${await freePort()}?interface=127.0.0.1`;
  }
  return `${transport}://127.0.0.1:0${transport === "pubsub" ? "" : "?bind"}`;
}

/** @param name That of the program's open ganglion, which has its port. */
export function observerUrlOf(url: string, name: string): string {
  if (url.startsWith("multicast:")) return url;
  const { protocol, host } = new URL(name);
  return protocol === "pubsub:" ? `pubsub://?peers=${host}` : `${protocol}//${host}`;
}

/** @param before Runs without a transport, because a pair would queue its messages for the monitor. */
export async function startProgram(transport: Transport, before?: (program: Plexus) => unknown) {
  const program = quietPlexus({ name: "cellar", sendTimeoutMs: 100_000 });
  await before?.(program);
  const url = await urlOf(transport);
  const ganglion = await openGanglion(url);
  program.infuse(ganglion);
  return { program, url: observerUrlOf(url, ganglion.name) };
}

export function observerPlexus(): Plexus {
  return quietPlexus({ watches: "messages", visibility: "hidden" });
}

export function observe(plexus: Plexus, { onEvent, ...options }: Partial<MonitorOptions> = {}) {
  const events: MonitorEvent[] = [];
  const monitor = new Monitor(plexus, {
    ...options,
    onEvent: (event) => {
      const isMessage = event.kind === "message";
      events.push(isMessage ? { ...event, payload: new Uint8Array(event.payload) } : event);
      return onEvent?.(event);
    },
  });
  const all = <Kind extends MonitorEvent["kind"]>(kind: Kind) =>
    events.filter((event): event is Extract<MonitorEvent, { kind: Kind }> => event.kind === kind);
  /** The messages and statuses, one short line for each. */
  const lines = (): string[] =>
    events.flatMap((event) => {
      if (event.kind === "status") return `${event.status} ${event.key ?? "-"}`;
      if (event.kind !== "message") return [];
      return `${event.role} ${event.key ?? "-"} ${new TextDecoder().decode(event.payload)}`;
    });
  const programs = (): string[] => all("program").map(({ name, status }) => `${name} ${status}`);
  const until = async (line: string) => {
    await expect.poll(lines, { interval: 5 }).toContain(line);
  };
  return { plexus, monitor, events, all, lines, programs, until };
}

/** Joins a network, and waits until the monitor is ready. */
export async function observeAt(url: string, options?: Partial<MonitorOptions>) {
  const plexus = observerPlexus();
  plexus.infuse(await openGanglion(url));
  const observed = observe(plexus, options);
  await observed.monitor.ready;
  return observed;
}

export function tankText(tank: string, celsius: number): string {
  return `${tank} ${JSON.stringify({ tank, celsius })}`;
}
