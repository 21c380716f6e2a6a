/** The programs of docs/workers.md, as they are printed. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { needs } from "../../support/platform.ts";
import { manage } from "./brewery.ts";
import { startServer } from "./server.ts";

test("the guide's API stores an order once, its worker bills it, and a bad one is a dead letter", async () => {
  needs("POSIX signals");
  const server = await startServer({ jetstream: true });
  // Within the repository, where "plexo" names this package.
  mkdirSync(".cache", { recursive: true });
  const folder = mkdtempSync(join(".cache", "workers-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const page = readFileSync("docs/workers.md", "utf8").replace("127.0.0.1", server.address);
  for (const [, code, name] of page.matchAll(/^```js\n(\/\/ (\S+)\n.*?)^```/gms)) {
    writeFileSync(join(folder, name), code);
  }
  const start = (name: string) => {
    const child = spawn(process.execPath, [join(folder, name)], {
      stdio: ["ignore", "pipe", "ignore"],
    });
    onTestFinished(() => void child.kill("SIGKILL"));
    const program = { child, output: "", ended: once(child, "close") };
    child.stdout.on("data", (text) => (program.output += text));
    return program;
  };

  for (const _ of ["first", "again"]) expect(await start("api.mjs").ended).toEqual([0, null]);
  const manager = await manage(server.address);
  await manager.jetstream().publish("shop.Order.json", '{"id":"order-18","cents":-1}');
  const [billing, alerts] = [start("billing.mjs"), start("dead-letters.mjs")];
  await expect
    .poll(() => alerts.output)
    .toMatch(/^dead-letter.SHOP.shop.Order.json billing the amount is negative .*order-18/);
  billing.child.kill("SIGTERM");
  expect(await billing.ended).toEqual([0, null]);
  expect(billing.output).toBe("billing order-17, attempt 1\nbilling order-18, attempt 1\n");
  const invoice = await manager.streams.getMessage("SHOP", { last_by_subj: "shop.Invoice.json" });
  expect(invoice?.json()).toEqual({ order: "order-17", cents: 1250 });
});
