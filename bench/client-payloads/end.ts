/** One program: `end.js ROLE ADDRESS`. It replies to its parent when it is ready, and when a batch is done. */
import { randomBytes } from "node:crypto";
import process from "node:process";
import { type Row, roles } from "./roles.ts";
import type { Load } from "./scenes.ts";

export type Order = { readonly expects: number } | { readonly load: Load };

/** The length of a row in MessagePack. */
const rowBytes = 40;
const [role = "", address = ""] = process.argv.slice(2);
let sample: { bytes: Uint8Array; rows: Row[] } = { bytes: new Uint8Array(0), rows: [] };
let missingCount = 0;

const end = await roles[role]?.(address, () => count(-1));
process.on("disconnect", () => process.exit(0));
process.on("message", (order: Order) =>
  "load" in order ? void run(order.load) : count(order.expects),
);
process.send?.("ready");

/** Messages can arrive before the order that announces them. */
function count(change: number): void {
  missingCount += change;
  if (missingCount === 0) process.send?.("done");
}

async function run({ action, format, byteCount, count: length }: Load): Promise<void> {
  if (sample.bytes.length !== byteCount) {
    const rowOf = (_: unknown, at: number): Row => ({
      tank: `fermenter ${at}`,
      celsius: at + 0.25,
    });
    sample = {
      bytes: randomBytes(byteCount),
      rows: Array.from({ length: byteCount / rowBytes }, rowOf),
    };
  }
  const { bytes, rows } = sample;
  for (let sent = 0; sent < length; sent++) {
    if (action === "ask") await end?.ask?.(rows);
    else await (format === "bytes" ? end?.sendBytes?.(bytes) : end?.sendRows?.(rows));
  }
  if (action === "ask") process.send?.("done");
}
