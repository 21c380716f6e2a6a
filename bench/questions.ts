/**
 * `npm run bench -- questions`: a request and its reply, compared with a round trip by hand and
 * with other libraries. With `--quick` the runs are short, and their results are not saved.
 */
import process from "node:process";
import { NatsServer } from "../test/support/nats-server.ts";
import { setUpNatsServer } from "../test/support/set-up/nats-server.ts";
import { machine } from "./machine.ts";
import type { Job } from "./questions/job.ts";
import type { Section } from "./report.ts";
import { tell } from "./results-file.ts";
import { processesSideBySide } from "./side-by-side.ts";
import { npmVersion } from "./versions.ts";
import { type Entrant, nodeEntrant } from "./wire/entrant.ts";
import { runEnds } from "./wire/run-ends.ts";

const isQuick = process.argv.includes("--quick");
const rounds = isQuick ? 1 : 3;
const { file, version } = await setUpNatsServer();
await using server = await NatsServer.start(file);
const libraries = ["@nats-io/transport-node", "@grpc/grpc-js", "moleculer"].map(
  (name) => `${name} ${npmVersion(name)}`,
);
const made = `Made by \`npm run bench -- questions\` on ${machine}, ${rounds === 1 ? "1 round" : `${rounds} rounds`}, ${libraries.join(", ")}, nats-server ${version}.`;
const how = `${made} Two processes over loopback, nats.js with a server between them; each process encodes and decodes a JSON value. "By hand" is plexo with two neurons and a table of promises: it has no timeouts, errors or discovery.`;

const entrants: readonly Entrant[] = [
  inNode("plexo ask"),
  inNode("plexo, by hand"),
  inNode("nats.js request", server.port),
  inNode("gRPC-js"),
  inNode("Moleculer"),
];

function inNode(name: string, port?: number): Entrant {
  return nodeEntrant(new URL("./questions/end.js", import.meta.url), name, 0, port);
}

async function run(entrant: Entrant, open: number): Promise<number> {
  const questions = (isQuick ? 2_000 : 5_000) + open;
  const job = { open, warmUp: questions, questions };
  const elapsedNs = await runEnds(entrant, async (start) => {
    const told = (role: Job["role"], port: number): Job => ({ ...job, role, port });
    const { port } = await start(told("answerer", entrant.port)).next("listening");
    start(told("asker", port));
  });
  return elapsedNs / questions / 1_000;
}

const sections: Section[] = [];
for (const open of [1, 100, 10_000]) {
  const rivals = entrants.map((entrant) => ({
    name: entrant.name,
    run: () => run(entrant, open),
  }));
  sections.push({
    title: `Requests, ${open.toLocaleString("en")} open at once`,
    how,
    unit: "µs per request, mean of a run",
    higherIsBetter: false,
    figures: await processesSideBySide(rivals, rounds),
    targets: [
      { ours: "plexo ask", rival: "plexo, by hand", ...(open === 1 && { ratio: 1.25 }) },
      { ours: "plexo ask", rival: "nats.js request", ratio: open === 1 ? 0.5 : 0.6 },
      { ours: "plexo ask", rival: "gRPC-js" },
      { ours: "plexo ask", rival: "Moleculer", ...(open > 1 && { ratio: 0.7 }) },
    ],
  });
}
await tell(sections, { keeps: !isQuick });
