/**
 * `npm run bench -- python-client`: messages and requests between two Python programs, with
 * plexo_connect, nats-py and pyplexo, and the CPU time of nested JSON (Linux). With `--quick` the runs are
 * short, and the result is not saved.
 */
import { delimiter } from "node:path";
import process from "node:process";
import { parseArgs } from "node:util";
import { NatsServer } from "../test/support/nats-server.ts";
import { setUpNatsPy } from "../test/support/set-up/nats-py.ts";
import { setUpNatsServer } from "../test/support/set-up/nats-server.ts";
import { setUpOriginal } from "../test/support/set-up/original.ts";
import { run } from "../test/support/set-up/process.ts";
import { pythonClientEnv, setUpPythonClient } from "../test/support/set-up/python-client.ts";
import { machine } from "./machine.ts";
import type { Job } from "./pair/job.ts";
import { nestedTable } from "./python-client/nested.ts";
import { startServe } from "./python-client/serve.ts";
import { pythonClientTable, pythonClientTitle } from "./python-client/table.ts";
import { tell } from "./results-file.ts";
import { processesSideBySide } from "./side-by-side.ts";
import { type Entrant, pythonEntrant } from "./wire/entrant.ts";
import { runEnds } from "./wire/run-ends.ts";

const { values } = parseArgs({
  options: { quick: { type: "boolean" } },
});
const isQuick = values.quick === true;
const rounds = isQuick ? 1 : 3;
const scale = isQuick ? 1 : 4;
const requestCount = 500 * scale;

const client = await setUpPythonClient();
const natsPy = await setUpNatsPy();
const original = await setUpOriginal();
const nats = await setUpNatsServer();
// All entrants import the same pydantic.
const libraries = await run(client.python, ["-c", "import site; print(site.getsitepackages()[0])"]);
process.env["PYTHONPATH"] = [pythonClientEnv.PYTHONPATH, libraries.trim()].join(delimiter);

await using natsServer = await NatsServer.start(nats.file);
await using serve = await startServe();
const entrants: readonly Entrant[] = [
  {
    ...pythonEntrant(client.python, "validated_connect.py", "plexo_connect", 15_000),
    port: serve.port,
  },
  {
    ...pythonEntrant(natsPy.python, "validated_nats.py", natsPy.description, 50_000),
    port: natsServer.port,
  },
  pythonEntrant(original.python, "validated_original.py", "pyplexo", 4_000),
];

console.log(`Made by \`npm run bench -- python-client\` on ${machine}.\n`);
const rates = await processesSideBySide(
  entrants.map((entrant) => ({
    name: entrant.name,
    run: async () => 1e9 / (await nsPerMessage(entrant, "one way", entrant.messages * scale)),
  })),
  rounds,
);
const requestUs = await processesSideBySide(
  entrants.map((entrant) => ({
    name: entrant.name,
    run: async () => (await nsPerMessage(entrant, "round trip", requestCount)) / 1_000,
  })),
  rounds,
);
const tables = [pythonClientTable(rates, requestUs)];
if (process.platform === "linux") {
  const ours = { python: client.python, server: serve };
  tables.push(await nestedTable(ours, { python: natsPy.python, server: natsServer }, isQuick));
}
const text = `${tables.join("\n\n")}\n\n${client.description}, nats-server ${nats.version}.`;
await tell([{ title: pythonClientTitle, text }], { keeps: !isQuick });

async function nsPerMessage(
  entrant: Entrant,
  scenario: Job["scenario"],
  messages: number,
): Promise<number> {
  const job = { scenario, messages, warmUp: messages / 4, token: serve.token, port: entrant.port };
  const elapsedNs = await runEnds(entrant, async (start) => {
    const { port } = await start({ ...job, role: "listener" }).next("listening");
    const connector = { ...job, role: "connector", port };
    start(connector);
  });
  return elapsedNs / messages;
}
