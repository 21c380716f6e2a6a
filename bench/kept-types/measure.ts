/** Takes one server through the join of a program with many kept types. */
import { freePort } from "../../test/support/free-port.ts";
import { startServer, temporaryFolder } from "../devices/measure.ts";
import { amount } from "../report.ts";
import { EndProcess } from "../websocket/end-process.ts";
import { token } from "../websocket/rivals.ts";

export const keptTypesTitle = "Kept types in a server";
export const tableHead: readonly string[] = [
  "| kept types | fresh in `/metrics` | longest stall, ms | CPU time of the join, ms | CPU time afterwards, ms/s | memory, MB |",
  `|${" ---: |".repeat(6)}`,
];

/** @returns A row of the table. */
export async function measure(count: number, joinSeconds: number): Promise<string> {
  const port = await freePort();
  const networkUrl = `mesh://types-${port}?interface=127.0.0.1`;
  using folder = temporaryFolder();
  using program = new EndProcess();
  using server = await startServer("plexo serve --log", { port, networkUrl }, folder.path);
  const emptyBytes = await server.call("memory");
  const emptyMs = await server.call("cpuMs");
  const [stallMs] = await Promise.all([
    server.call("longestStallMs", joinSeconds),
    program.call("keepTypes", networkUrl, count),
  ]);
  const joinMs = (await server.call("cpuMs")) - emptyMs;
  const steadyMs = await server.call("idle", joinSeconds / 2);
  const megabytes = ((await server.call("memory")) - emptyBytes) / 1e6;
  const headers = { authorization: `Bearer ${token}` };
  const metrics = await (await fetch(`http://127.0.0.1:${port}/metrics`, { headers })).text();
  const freshCount = metrics.match(/^plexo_value\{/gm)?.length ?? 0;
  await server.kill();
  const counts = [count, freshCount].map((each) => each.toLocaleString("en"));
  const costs = [stallMs, joinMs, steadyMs, megabytes].map((each) => amount(each));
  return `| ${[...counts, ...costs].join(" | ")} |`;
}
