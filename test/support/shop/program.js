/**
 * One program of the shop: the API, which stores orders, or a worker of one of its two stages. Its argument
 * has its role, its servers, the options of its stream, and the file in which it notes each run of a job.
 */
import { openSync, writeSync } from "node:fs";
import process from "node:process";
import { setImmediate as nextTick, setTimeout as sleep } from "node:timers/promises";
import * as plexo from "plexo";
import { jsonCodec } from "plexo/json";
import { NatsGanglion } from "plexo/nats";
import { durationMsOf, failuresOf } from "./orders.js";

const { role, servers, stream, concurrency, runsPath } = JSON.parse(process.argv[2] ?? "");
const [Order, Invoice, Shipment] = ["Order", "Invoice", "Shipment"].map(
  (name) => new plexo.Neuron(name, new plexo.Namespace("shop"), jsonCodec()),
);
const service = role.startsWith("api") ? undefined : role;
const ganglion = new NatsGanglion({ servers, waitForServer: true, stream: { ...stream, service } });
const plexus = new plexo.Plexus({ ganglia: [ganglion] });
const runs = openSync(runsPath, "a");
let mustHang = false;

plexus.on("incident", ({ kind, message }) => report({ incident: { kind, message } }));
process.once("disconnect", () => process.exit(1));
process.once(
  "SIGTERM",
  () => void plexus.close({ lingerMs: 10_000 }).finally(() => process.exit()),
);
process.on("message", ({ hang, orders }) => {
  mustHang ||= hang === true;
  if (orders !== undefined) void store(orders).then((confirmed) => report({ confirmed }));
});

await ganglion.opened;
if (role === "billing") await work(Order, Invoice);
if (role === "shipping") await work(Invoice, Shipment);
report({ isUp: true });

/** Resolves with the orders for which the API would respond with 202. The two replicas confirm in two ways. */
async function store(ids) {
  const confirm = (id) =>
    plexus.transmit(Order, { id }, { confirm: true, idempotencyKey: `${id}` });
  const flush = (id) => plexus.transmit(Order, { id }).then(() => plexus.flush());
  const outcomes = await Promise.allSettled(ids.map(role === "api-confirm" ? confirm : flush));
  return ids.filter((_, index) => outcomes[index].status === "fulfilled");
}

function work(input, output) {
  const handle = async ({ id }, { delivery: { attempt } }) => {
    // A synchronous write survives a kill.
    writeSync(runs, `${role} ${id} ${attempt}\n`);
    if (mustHang) {
      mustHang = false;
      report({ hung: id });
      await new Promise(() => {});
    }
    await (durationMsOf(id) > 0 ? sleep(durationMsOf(id)) : nextTick());
    const failures = failuresOf(role, id);
    if (failures === "permanent") throw new plexo.PermanentError("the card has expired");
    if (attempt <= failures) throw new Error("the database is restarting");
    await plexus.transmit(output, { id });
  };
  return plexus.react(input, handle, { concurrency }).ready;
}

function report(message) {
  process.send?.(message, () => {});
}
