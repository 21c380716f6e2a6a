/** Publishes an invoice for each order, and prints the order's id. */
import process from "node:process";
import { Plexus } from "plexo";
import { Invoice, Order } from "./types.ts";

const plexus = await Plexus.open(`${process.argv[2]}&stream=SHOP&service=billing&from=all`);

async function bill({ id }: { id: number }): Promise<void> {
  await plexus.transmit(Invoice, { id }, { idempotencyKey: `${id}` });
  console.log(id);
}

await plexus.react(Order, bill, { concurrency: 10 }).ready;
console.log("ready");
