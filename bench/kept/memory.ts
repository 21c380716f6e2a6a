/** Measures the heap that a subscriber needs for each key. */
import type { Section } from "../report.ts";
import { processesSideBySide } from "../side-by-side.ts";
import type { Entrant } from "../wire/entrant.ts";
import { runEnds } from "../wire/run-ends.ts";
import { bucketEntrant, plexoEntrants, type ServerPorts } from "./entrants.ts";
import type { KeptJob } from "./job.ts";

let runs = 0;

export async function memorySections(
  made: string,
  values: number,
  ports: ServerPorts,
): Promise<readonly Section[]> {
  const overNats = plexoEntrants(ports).filter(({ name }) => name === "plexo, NATS");
  const rivals = [...overNats, bucketEntrant(ports)].map((entrant) => ({
    name: entrant.name,
    run: async () => (await heapBytes(entrant, values)) / values,
  }));
  return [
    {
      title: "Kept values, a subscriber's heap",
      how: `${made} A subscriber decodes ${values.toLocaleString("en")} values of 100 B of JSON. The growth of its heap after a garbage collection, with the keys and the values. NATS bucket: a watch that fills a \`Map\`.`,
      unit: "bytes per key",
      higherIsBetter: false,
      figures: await processesSideBySide(rivals, 1),
      targets: [],
    },
  ];
}

function heapBytes(entrant: Entrant, values: number): Promise<number> {
  return runEnds(entrant, async (start) => {
    runs += 1;
    const job = { name: `Memory${runs}`, port: entrant.port, values, isConnected: true };
    const ofKeeper: KeptJob = { ...job, role: "keeper" };
    const { port } = await start(ofKeeper).next("listening");
    const ofHolder: KeptJob = { ...job, port, role: "holder" };
    start(ofHolder);
  });
}
