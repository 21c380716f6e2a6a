/**
 * `npm run bench -- http`: publishing through the HTTP gateway, beside a bare `node:http` server that
 * parses and validates the same body. The gateway also sends each value to a subscriber over TCP, and
 * flushes it. With `--quick` the runs are short, and their result is not saved.
 */
import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { createServer } from "node:http";
import { connect } from "node:net";
import process from "node:process";
import { Namespace, Neuron, openGanglion, Plexus } from "plexo";
import { HttpGateway } from "plexo/http";
import { jsonCodec } from "plexo/json";
import * as z from "zod";
import { freePort } from "../test/support/free-port.ts";
import { tell } from "./results-file.ts";
import { summary } from "./side-by-side.ts";

const schema = z.object({ tank: z.string(), celsius: z.number().min(-50).max(150) });
const brewery = new Namespace("dev.brewery");
const Message = new Neuron("Message", brewery, jsonCodec(schema));
const Kept = new Neuron("Kept", brewery, jsonCodec(schema), { keep: "tank" });
const connectionCount = 32;
const [role, port, url = ""] = process.argv.slice(2);

if (role === "bare" || role === "gateway") await serve();
else await measure(process.argv.includes("--quick"));

async function serve(): Promise<void> {
  const server = createServer();
  if (role === "gateway") {
    const plexus = new Plexus({ ganglia: [await openGanglion(url)] });
    await plexus.ready(Message);
    server.on("request", new HttpGateway(plexus, { requestsPerSecondMax: 1e9 }).handle);
  } else {
    server.on("request", (request, response) => {
      const chunks: Buffer[] = [];
      request.on("data", (chunk: Buffer) => chunks.push(chunk));
      request.on("end", () => {
        const { success } = schema.safeParse(JSON.parse(Buffer.concat(chunks).toString()));
        const headers = { "content-type": "application/json", "content-length": 2 };
        response.writeHead(success ? 202 : 422, headers).end("{}");
      });
    });
  }
  await once(server.listen(Number(port), "127.0.0.1"), "listening");
  process.on("message", () => process.send?.(process.cpuUsage()));
  process.on("disconnect", () => process.exit());
  process.send?.("listening");
}

async function measure(isQuick: boolean): Promise<void> {
  const pair = `pair://127.0.0.1:${await freePort()}`;
  const subscriber = new Plexus({ ganglia: [await openGanglion(`${pair}?bind`)] });
  for (const neuron of [Message, Kept]) subscriber.react(neuron, () => {});
  const [bare, gateway] = [await start("bare", pair), await start("gateway", pair)];
  const rivals = [
    { name: "bare node:http", ...bare, topic: Message.name },
    { name: "gateway", ...gateway, topic: Message.name },
    { name: "gateway, a kept type", ...gateway, topic: Kept.name },
  ].map((each) => ({ ...each, rates: [] as number[], cpuUs: [] as number[] }));
  // The first round warms up.
  for (let round = 0; round <= (isQuick ? 1 : 5); round++) {
    for (const { child, at, topic, rates, cpuUs } of rivals) {
      const [beforeUs, startMs] = [await cpuUsOf(child), performance.now()];
      const posts = Array.from({ length: connectionCount }, () => post(at, topic, startMs + 2_000));
      const count = (await Promise.all(posts)).reduce((sum, each) => sum + each);
      if (round === 0) continue;
      rates.push((1_000 * count) / (performance.now() - startMs));
      cpuUs.push(((await cpuUsOf(child)) - beforeUs) / count);
    }
  }
  for (const { child } of [bare, gateway]) child.disconnect();
  await subscriber.close();
  const rows = rivals.map(({ name, rates, cpuUs }) => {
    const [rate, us] = [rates, cpuUs].map((figures) => summary(name, figures).median);
    return `| ${name} | ${Math.round(rate ?? 0).toLocaleString("en")} | ${us?.toFixed(1)} |`;
  });
  const head = "| server | requests/s | its CPU time per request, µs |\n| --- | ---: | ---: |";
  const text = `${head}\n${rows.join("\n")}`;
  await tell([{ title: "HTTP gateway", text }], { keeps: !isQuick });
}

async function start(name: string, pair: string): Promise<{ child: ChildProcess; at: number }> {
  const at = await freePort();
  const child = fork(new URL(import.meta.url), [name, `${at}`, pair]);
  await once(child, "message");
  return { child, at };
}

async function cpuUsOf(child: ChildProcess): Promise<number> {
  child.send("usage");
  const [{ user, system }] = (await once(child, "message")) as [NodeJS.CpuUsage];
  return user + system;
}

/** Sends one request after the other on a connection. Resolves with their number. */
function post(at: number, topic: string, untilMs: number): Promise<number> {
  const body = '{"tank":"A","celsius":11.4}';
  const head = `POST /topics/${topic} HTTP/1.1\r\nhost: localhost\r\ncontent-type: application/json`;
  const request = Buffer.from(`${head}\r\ncontent-length: ${body.length}\r\n\r\n${body}`);
  const socket = connect(at, "127.0.0.1");
  let count = 0;
  socket.write(request);
  return new Promise((resolve, reject) => {
    socket.on("error", reject).on("close", () => resolve(count));
    socket.on("data", (data: Buffer) => {
      if (data.toString("latin1", 9, 12) !== "202") socket.destroy(new Error(data.toString()));
      count += 1;
      if (performance.now() < untilMs) socket.write(request);
      else socket.end();
    });
  });
}
