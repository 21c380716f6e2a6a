/** The programs of docs/workers.md, as they are printed. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { startServe } from "../../support/console/running-serve.ts";
import { freePort } from "../../support/free-port.ts";
import { needs } from "../../support/platform.ts";
import { manage } from "./brewery.ts";
import { startServer } from "./server.ts";

/** @param addresses The replacements for the guide's addresses. */
function writePrograms(addresses: { nats: string; serve?: string }) {
  // Within the repository, where "plexo" names this package.
  mkdirSync(".cache", { recursive: true });
  const folder = mkdtempSync(join(".cache", "workers-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const page = readFileSync("docs/workers.md", "utf8")
    .replace("nats://127.0.0.1", `nats://${addresses.nats}`)
    .replace("ws://127.0.0.1:5590", `ws://${addresses.serve}`);
  for (const [, code, name] of page.matchAll(/^```js\n(\/\/ (\S+)\n.*?)^```/gms)) {
    writeFileSync(join(folder, name), code);
  }
  const start = (name: string) => {
    const child = spawn(process.execPath, [name], {
      cwd: folder,
      stdio: ["pipe", "pipe", "ignore"],
    });
    onTestFinished(() => void child.kill("SIGKILL"));
    const program = { child, output: "", ended: once(child, "close") };
    child.stdout.on("data", (text) => (program.output += text));
    return program;
  };
  return { folder, start };
}

test("the guide's API stores an order once, its worker bills it, and a bad one is a dead letter", async () => {
  needs("POSIX signals");
  const server = await startServer({ jetstream: true });
  const { start } = writePrograms({ nats: server.address });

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

test("the guide's machine sells while its server and NATS are down", async () => {
  needs("POSIX signals");
  const server = await startServer({ jetstream: true });
  const port = await freePort();
  const { folder, start } = writePrograms({ nats: server.address, serve: `127.0.0.1:${port}` });
  const tokenFile = join(folder, "shop.token");
  const args = [`nats://${server.address}?stream=SHOP`, "--token-file", tokenFile];
  const serve = () => startServe([...args, "--port", `${port}`]);
  const { command } = await serve();
  const machine = start("machine.mjs");
  machine.child.stdin.write("1\n");
  await expect.poll(() => machine.output).toBe("stored machine-7/1\n");

  await server.stop();
  machine.child.stdin.write("2\n");
  command.child.kill("SIGKILL");
  await command.exitCode;
  machine.child.stdin.write("3\n");
  await server.restart();
  await serve();
  const sold = [1, 2, 3].map((receipt) => `machine-7/${receipt}`);
  await expect.poll(() => machine.output).toBe(sold.map((id) => `stored ${id}\n`).join(""));
  machine.child.kill("SIGTERM");
  expect(await machine.ended).toEqual([0, null]);
  const billing = start("billing.mjs");
  await expect
    .poll(() => billing.output)
    .toBe(sold.map((id) => `billing ${id}, attempt 1\n`).join(""));
});
