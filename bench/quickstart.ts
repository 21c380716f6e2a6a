/** The CPU time of the README's message: JSON that zod validates, between two programs on a mesh. */
import process from "node:process";
import { freePort } from "../test/support/free-port.ts";
import type { Peers } from "./peers.ts";
import { cpuTimeSections, type Entrant, meshUrl } from "./quickstart/cpu-time.ts";
import { quickstartTitles } from "./quickstart/table.ts";
import type { Section } from "./report.ts";

const targets = [
  { ours: "plexo", rival: "bare node:net" },
  { ours: "plexo", rival: "nats.js", ratio: 1 },
  { ours: "plexo, kept", rival: "nats.js", ratio: 1.4 },
  { ours: "plexo, kept, with a state", rival: "nats.js", ratio: 1.4 },
];

export async function quickstartSections(
  { natsServer }: Peers,
  rounds: number,
  scale: number,
): Promise<Section[]> {
  const entrants: Entrant[] = [];
  for (const library of ["plexo", "plexo, kept", "plexo, kept, with a state"] as const)
    entrants.push({ library, url: meshUrl(await freePort()) });
  if (natsServer !== undefined && process.platform === "linux") {
    const { address, pid } = natsServer;
    entrants.push({ library: "nats.js", url: `nats://${address}`, serverPid: pid });
  }
  entrants.push({ library: "bare node:net", url: `tcp://127.0.0.1:${await freePort()}` });
  return await cpuTimeSections({ entrants, titles: quickstartTitles, targets }, rounds, scale);
}
