/** What the programs of the brewery have in common. */
import process from "node:process";
import { openGanglion, Plexus, type PlexusOptions } from "plexo";
import { breweryVia, isServer } from "../launch/meeting.ts";
import { tolerateClosedTerminal } from "../launch/terminal.ts";

export const via: string = process.argv[2] ?? breweryVia;
const timers: NodeJS.Timeout[] = [];

/**
 * Opens a plexus on the URL in the first argument. The process ends on a signal, or when its launcher
 * has gone.
 */
export async function join(name: string, options: PlexusOptions = {}): Promise<Plexus> {
  const ganglia = options.ganglia ?? [await openGanglion(via)];
  const plexus = new Plexus({ ...options, name, ganglia, timestamps: true });
  let isEnding = false;
  plexus.on("incident", ({ kind, reason, message }) => {
    if (isEnding) return;
    // The launcher and the page explain why a program has left, so its peers need not.
    if ((kind === "connection-lost" || reason === "unconfirmed") && !isServer(via)) return;
    // The probe goes on publishing while its link closes.
    if (kind === "dropped" && reason === "closed") return;
    // The programs start in any order, so a subscriber may be late.
    if (kind !== "nobody-listens" && reason !== "unclaimed") console.error(`${name}: ${message}`);
  });
  const end = (): void => {
    isEnding = true;
    for (const timer of timers) clearInterval(timer);
    void plexus.close().finally(() => process.exit());
  };
  tolerateClosedTerminal();
  for (const event of ["SIGINT", "SIGTERM", "disconnect"]) process.on(event, end);
  if (process.send !== undefined) {
    if (process.connected) process.send("ready");
    else process.exit();
  }
  return plexus;
}

/** Calls `step` now and at each interval, with the simulated seconds since the first call. */
export function every(intervalMs: number, step: (seconds: number) => Promise<unknown>): void {
  let count = 0;
  const run = (): void => void step((count++ * intervalMs) / 1000).catch(console.error);
  timers.push(setInterval(run, intervalMs));
  run();
}

/** Returns what a sensor would report: the value with noise in its last digit. */
export function measured(value: number, digits: number): number {
  return Number((value + (Math.random() - 0.5) * 3 * 10 ** -digits).toFixed(digits));
}
