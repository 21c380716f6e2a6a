/**
 * The CPU time of all processes for payloads that are not JSON, and for small requests, through the client
 * protocol. A further argument selects the scenes whose title contains it.
 */
import process from "node:process";
import { parseArgs } from "node:util";
import { NatsServer } from "../test/support/nats-server.ts";
import { setUpNatsPy } from "../test/support/set-up/nats-py.ts";
import { setUpNatsServer } from "../test/support/set-up/nats-server.ts";
import { pythonClientEnv, setUpPythonClient } from "../test/support/set-up/python-client.ts";
import { clientPayloadsTitle, type Load, type Scene, scenes } from "./client-payloads/scenes.ts";
import { Side } from "./client-payloads/side.ts";
import { startServe } from "./python-client/serve.ts";
import { amount } from "./report.ts";
import { tell } from "./results-file.ts";
import { sideBySide } from "./side-by-side.ts";

const { values, positionals } = parseArgs({
  options: { quick: { type: "boolean" } },
  allowPositionals: true,
});
const isQuick = values.quick === true;
const selected = scenes.filter(({ title }) => title.includes(positionals[0] ?? ""));
const rows = ["| CPU time per message, µs | plexo | peer | the peer | ratio |"];
rows.push("| --- | ---: | --- | ---: | ---: |");

for (const scene of selected.filter(({ load }) => load.action !== "python")) {
  using ours = await Side.ofClient("plexo");
  using theirs = await Side.ofClient("Socket.IO");
  await compare(scene, ours, theirs, "Socket.IO");
}
for (const scene of selected.filter(({ load }) => load.action === "python")) {
  const [client, natsPy] = [await setUpPythonClient(), await setUpNatsPy()];
  process.env["PYTHONPATH"] = pythonClientEnv.PYTHONPATH;
  await using nats = await NatsServer.start((await setUpNatsServer()).file);
  await using serve = await startServe();
  const socketUrl = `ws://127.0.0.1:${serve.port}`;
  using ours = await Side.ofPython(serve.pid, serve.url, [client.python, socketUrl, serve.token]);
  const natsUrl = `nats://${nats.address}`;
  using theirs = await Side.ofPython(nats.pid, natsUrl, [natsPy.python, natsUrl]);
  await compare(scene, ours, theirs, "nats-py and nats.js");
}

const text = rows.join("\n");
await tell([{ title: clientPayloadsTitle, text }], { keeps: !isQuick });

async function compare(scene: Scene, ours: Side, theirs: Side, peer: string): Promise<void> {
  const load: Load = { ...scene.load, count: Math.ceil(scene.load.count / (isQuick ? 4 : 1)) };
  const sides = [ours, theirs].map((side, at) => ({
    name: `${at}`,
    run: () => side.measure(load),
  }));
  const [one, other] = (await sideBySide(sides, isQuick ? 1 : 5)).values();
  if (one === undefined || other === undefined) return;
  const cells = [amount(one.median), peer, amount(other.median)];
  rows.push(
    `| ${scene.title} | ${cells.join(" | ")} | ${(other.median / one.median).toFixed(2)} |`,
  );
}
