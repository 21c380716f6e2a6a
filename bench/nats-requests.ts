/**
 * `npm run bench -- nats-requests`: the CPU time of requests and streamed replies through nats-server,
 * beside nats.js. It needs Linux. With `--quick` the runs are short, and the result is not saved.
 */
import process from "node:process";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import { NatsServer } from "../test/support/nats-server.ts";
import { setUpNatsServer } from "../test/support/set-up/nats-server.ts";
import { measureRow, ratioTable } from "./cpu-ratio/table.ts";
import { Team } from "./cpu-ratio/team.ts";
import { machine } from "./machine.ts";
import { type Job, type Load, natsRequestsTitle } from "./nats-requests/job.ts";
import { tell } from "./results-file.ts";
import { npmVersion } from "./versions.ts";

const { values } = parseArgs({
  options: { quick: { type: "boolean" } },
});
const isQuick = values.quick === true;
const [rounds, scale] = isQuick ? [1, 0.2] : [3, 1];
const program = fileURLToPath(new URL("./nats-requests/end.js", import.meta.url));

const loads: Readonly<Record<string, Load>> = {
  "a request of 100 B, one at a time": { count: 1_000, bytes: 100, concurrency: 1 },
  "a request of 1 kB, one at a time": { count: 1_000, bytes: 1_000, concurrency: 1 },
  "a request of 100 B, 100 at a time": { count: 10_000, bytes: 100, concurrency: 100 },
  "a request of 1 kB, 100 at a time": { count: 10_000, bytes: 1_000, concurrency: 100 },
  "a part of a stream of 100": { count: 20_000, bytes: 100, concurrency: 1, partCount: 100 },
  "a part of a stream of 1,000": { count: 20_000, bytes: 100, concurrency: 1, partCount: 1_000 },
};

const nats = await setUpNatsServer();
await using server = await NatsServer.start(nats.file);
using plexo = await startTeam("plexo");
using peer = await startTeam("nats.js");

console.log(`Made by \`npm run bench -- nats-requests\` on ${machine}.\n`);
const rows: string[] = [];
for (const [name, full] of Object.entries(loads)) {
  const load = { ...full, count: full.count * scale };
  // The compiler's threads count too, so each scene first runs unmeasured.
  for (const team of [plexo, peer]) await team.run({ ...load, count: 2 * load.count });
  const scene = { name, plexo: () => plexo.run(load), peer: () => peer.run(load) };
  rows.push(await measureRow(scene, rounds));
}
const table = ratioTable("CPU time, µs", "nats.js", rows);
const text = `${table}\n\nRequester, responder and server together. Both peers validate with zod. nats.js ${npmVersion("@nats-io/transport-node")}, nats-server ${nats.version}.`;
await tell([{ title: natsRequestsTitle, text }], { keeps: !isQuick });

async function startTeam(library: Job["library"]): Promise<Team> {
  const team = new Team(server.pid);
  for (const role of ["responder", "requester"] as const) {
    const job: Job = { library, role, url: `nats://${server.address}` };
    await team.start([process.execPath, program], job);
  }
  return team;
}
