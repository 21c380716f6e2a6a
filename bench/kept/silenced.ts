/** Measures how soon a program knows that the sender of a kept value has gone. */
import type { Section } from "../report.ts";
import { type Figure, summary } from "../side-by-side.ts";
import { EndProcess } from "../wire/end-process.ts";
import type { Entrant } from "../wire/entrant.ts";
import { mqttEntrant, plexoEntrants, type ServerPorts } from "./entrants.ts";
import type { KeptJob } from "./job.ts";
import { keepAliveS } from "./mqtt.ts";

type Fate = "killed" | "halted";
const bound = "the bound";
const connectionBound = "the bound for a closed connection";
const connected = ["plexo, pair", "plexo, pub/sub"];

export async function silencedSections(
  made: string,
  rounds: number,
  ports: ServerPorts,
): Promise<readonly Section[]> {
  const entrants = [...plexoEntrants(ports), mqttEntrant(ports)];
  const fates: readonly Fate[] = ["killed", "halted"];
  const times = fates.map(() => entrants.map((): number[] => []));
  for (let round = 0; round < rounds; round++) {
    // All at once, since they do little but wait.
    await Promise.all(
      fates.flatMap((fate, row) =>
        entrants.map(async (entrant, column) => {
          const elapsedMs = await untilStaleMs(entrant, fate, `${fate}${round}`);
          times[row]?.[column]?.push(elapsedMs);
        }),
      ),
    );
  }
  return fates.map((fate, row) => {
    const figures = new Map<string, Figure>([[bound, summary(bound, [4_000])]]);
    if (fate === "killed") figures.set(connectionBound, summary(connectionBound, [100]));
    const boundOf = (name: string) =>
      fate === "killed" && connected.includes(name) ? connectionBound : bound;
    for (const [column, { name }] of entrants.entries()) {
      figures.set(name, summary(name, times[row]?.[column] ?? []));
    }
    return {
      title: `Kept values, until a ${fate} sender's are stale`,
      how: `${made} ${rounds} rounds. From ${fate === "killed" ? "SIGKILL, with which the system closes the sender's connections," : "SIGSTOP, with which its connections stay, as after a cut cable,"} until another process is told that the value may not be the case any more. MQTT: the sender's will, with a keep-alive of ${keepAliveS} s.`,
      unit: "ms",
      higherIsBetter: false,
      figures,
      targets: plexoEntrants(ports).map(({ name }) => ({
        ours: name,
        rival: boundOf(name),
        ratio: 1,
      })),
    };
  });
}

async function untilStaleMs({ name, command, port }: Entrant, fate: Fate, run: string) {
  const job = { name: run, port, values: 1, isConnected: false };
  const start = (each: KeptJob) => new EndProcess(`${name} ${each.role}`, command, each);
  const keeper = start({ ...job, role: "keeper" });
  const place = await keeper.next("listening");
  const watcher = start({ ...job, port: place.port, role: "watcher" });
  try {
    await watcher.next("subscribed");
    const startedMs = performance.now();
    if (fate === "halted") keeper.begin();
    else void keeper.kill();
    await watcher.next("done");
    return performance.now() - startedMs;
  } finally {
    await keeper.kill();
    await watcher.kill();
  }
}
