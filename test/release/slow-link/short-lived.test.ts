/** Senders that connect, send one message and close, on a poor link. Needs Linux and root. */
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import process from "node:process";
import { expect, test } from "vitest";
import { Site } from "../mesh/site.ts";
import { Program } from "./program.ts";

const token = "0123456789abcdef";
const senderHosts = ["one", "two", "three", "four"];
const type = `const Count = new Neuron("Count", "dev.rig", jsonCodec());`;

/** The README's publisher, and a sleeping client. */
const senders = [
  (url: string, count: number) => `
    const plexus = await Plexus.open("${url}");
    await plexus.ready(Count);
    await plexus.transmit(Count, { count: ${count} });
    await plexus.close();`,
  (_: string, count: number) => `
    const { connect } = await import("plexo/client");
    const client = connect("ws://10.77.0.1:8080", { token: "${token}", name: "sensor ${count % 8}", sleeps: true });
    await client.transmit(Count, { count: ${count} });
    await client.close();`,
];

test.for([
  { delayMs: 100, loss: 0.1, runCount: 400 },
  { delayMs: 400, loss: 0, runCount: 16 },
])(
  "with $delayMs ms of delay and a loss of $loss, a message reaches the subscriber and the log, or its sender fails",
  { timeout: 900_000 },
  async ({ delayMs, loss, runCount }, context) => {
    const site = await Site.open(context, { near: ["server", ...senderHosts] });
    const key = site.makeKey();
    const [log, tokenFile, csv] = ["log.mcap", "token", "out.csv"].map((name) =>
      join(dirname(key), name),
    );
    writeFileSync(tokenFile, token, { mode: 0o600 });
    const url = `mesh://?key=${key}`;
    const plexo = [process.execPath, join(process.cwd(), "dist/cli/main.js")] as const;
    const options = [
      "--log",
      log,
      "--max-size",
      "1GB",
      "--host",
      "0.0.0.0",
      "--port",
      "8080",
      "--token-file",
      tokenFile,
    ];
    const [file, ...args] = site.lan.host("server").command([...plexo, "serve", url, ...options]);
    const server = spawn(file, args, { cwd: dirname(key), stdio: ["ignore", "pipe", "inherit"] });
    context.onTestFinished(() => void server.kill("SIGKILL"));
    await once(server.stdout, "data");
    const subscribe = `${type}
      const plexus = await Plexus.open("${url}");
      await plexus.react(Count, ({ count }) => print("count", count)).ready;
      print("ready");`;
    const subscriber = new Program(context, site, "server", subscribe);
    await subscriber.first(1, "ready");
    await site.makePoor(delayMs, loss);

    const confirmed: number[] = [];
    let next = 0;
    const work = async (host: string) => {
      for (let count = next++; count < runCount; count = next++) {
        const source = `${type} try { ${senders[count % 2](url, count)} print("end", 1); }
          catch ({ message }) { print("end", 0, message); }`;
        const sender = new Program(context, site, host, source);
        const [isConfirmed] = await sender.first(1, "end");
        await sender[Symbol.asyncDispose]();
        if (isConfirmed === 1) confirmed.push(count);
        else site.print(`${count}: ${sender.linesOf("end")[0].message}`);
      }
    };
    await Promise.all([...senderHosts, ...senderHosts].map(work));
    site.print(`${confirmed.length} of ${runCount} senders have ended without an error`);
    expect(confirmed.length).toBeGreaterThan(0.9 * runCount);

    server.kill("SIGTERM");
    await once(server, "close");
    execFileSync(plexo[0], [plexo[1], "export", log, "dev.rig.Count.json", "-o", csv]);
    const [head, ...rows] = readFileSync(csv, "utf8").trim().split(/\r?\n/);
    const logged = rows.map((row) => Number(row.split(",")[head.split(",").indexOf('"count"')]));
    const missingIn = (values: number[]) => confirmed.filter((count) => !values.includes(count));
    expect([missingIn(subscriber.valuesOf("count")), missingIn(logged)]).toEqual([[], []]);
  },
);
