/**
 * `machines.js URL TOKEN`: 50 clients sell until standard input ends. It prints `sent ID` for each sale,
 * and later `confirmed ID` or `failed ID REASON`. It repeats no sale, because that would hide a loss.
 */
import process from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import { type Client, connect } from "plexo/client";
import { Sale } from "./types.ts";

const [url, token] = process.argv.slice(2);
const machineCount = 50;
const pauseMs = 500;

async function sell(client: Client, id: string, hasKey: boolean): Promise<void> {
  console.log(`sent ${id}`);
  try {
    const idempotencyKey = hasKey ? id : undefined;
    await client.transmit(Sale, { id }, { confirm: true, idempotencyKey, timeoutMs: Infinity });
    console.log(`confirmed ${id}`);
  } catch (error) {
    console.log(`failed ${id} ${String(error)}`);
  }
}

async function runMachine(index: number): Promise<void> {
  const client = connect(url, { token });
  const sales: Promise<void>[] = [];
  await sleep((index / machineCount) * pauseMs);
  while (!process.stdin.readableEnded) {
    sales.push(sell(client, `typescript-${index}-${sales.length}`, sales.length % 2 === 0));
    await sleep(pauseMs);
  }
  await Promise.all(sales);
  await client.close();
}

process.stdin.resume();
await Promise.all(Array.from({ length: machineCount }, (_, index) => runMachine(index)));
