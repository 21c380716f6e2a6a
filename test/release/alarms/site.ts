/** The gateway as a command, Prometheus and Alertmanager with the example files, and a webhook. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import process from "node:process";
import { json } from "node:stream/consumers";
import { openGanglion, Plexus } from "plexo";
import { expect, onTestFailed, onTestFinished } from "vitest";
import { endWithUs } from "../../support/end-with-us.ts";
import { freePort } from "../../support/free-port.ts";
import { setUpAlerting } from "../../support/set-up/prometheus.ts";

const shorter: Record<string, string> = {
  "15s": "1s",
  "30s": "1s",
  "1m": "2s",
  "2m": "5s",
  "5m": "6s",
};
const token = "9f2c41d07be6a3558e10c7d2b4a96f03";

/** @returns What kills the program. */
function start(file: string, args: string[], cwd: string) {
  const child = spawn(file, args, { cwd, stdio: ["ignore", "ignore", "pipe"] });
  let log = "";
  child.stderr.on("data", (text) => (log += String(text)));
  onTestFailed(() => console.log(log));
  endWithUs(child);
  const ended = once(child, "close");
  const kill = async () => {
    child.kill("SIGKILL");
    await ended;
  };
  onTestFinished(kill);
  return kill;
}

export async function openSite() {
  const programs = await setUpAlerting();
  const folder = mkdtempSync(join(tmpdir(), "plexo-alarms-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const address = async () => `127.0.0.1:${await freePort()}`;
  const [gateway, hub, prometheus, alertmanager, webhook] = [
    await address(),
    await address(),
    await address(),
    await address(),
    await address(),
  ];

  /** The last status that the webhook has received, by "NAME" or "NAME KEY". */
  const alerts: Record<string, string> = {};
  const server = createServer((request, response) => {
    void json(request).then((body) => {
      const { alerts: all } = body as {
        alerts: { labels: Record<string, string>; status: string }[];
      };
      // Two alerts of one name may differ in other labels. One that fires counts.
      for (const { labels, status } of all.toSorted((a, b) => b.status.localeCompare(a.status)))
        alerts[[labels.alertname, labels.key].filter(Boolean).join(" ")] = status;
      return response.end();
    });
  }).listen(Number(webhook.split(":")[1]), "127.0.0.1");
  onTestFinished(() => server.close().closeAllConnections());

  const addresses: Record<string, string> = { 5590: gateway, 9093: alertmanager, 5001: webhook };
  for (const name of ["prometheus.yml", "rules.yml", "alertmanager.yml"]) {
    const text = readFileSync(join("examples/prometheus", name), "utf8")
      .replace(/\b\d+[sm]\b/g, (duration) => shorter[duration])
      .replace(/127\.0\.0\.1:(\d+)/g, (_, port: string) => addresses[port]);
    writeFileSync(join(folder, name), text);
  }
  writeFileSync(join(folder, "plexo.token"), `${token}\n`, { mode: 0o600 });
  const flagsOf = (name: string, at: string) => [
    `--config.file=${name}.yml`,
    `--web.listen-address=${at}`,
  ];
  const [file, ...args] = programs.alertmanager;
  start(
    file,
    [
      ...args,
      ...flagsOf("alertmanager", alertmanager),
      "--cluster.listen-address=",
      "--storage.path=.",
    ],
    folder,
  );

  const scrape = (headers: Record<string, string> = { authorization: `Bearer ${token}` }) =>
    fetch(`http://${gateway}/metrics`, { headers });
  return {
    alerts,
    scrape,
    /** @returns What kills it. */
    async startGateway(query = "") {
      const urls = [`http://${gateway}?bind&tokenFile=plexo.token${query}`, `ws://${hub}?bind`];
      const kill = start(
        process.execPath,
        [resolve("dist/cli/main.js"), "bridge", ...urls],
        folder,
      );
      await expect.poll(async () => (await scrape()).status).toBe(200);
      return kill;
    },
    startPrometheus() {
      const flags = ["--storage.tsdb.path=data", "--rules.alert.resend-delay=1s"];
      start(programs.prometheus, [...flagsOf("prometheus", prometheus), ...flags], folder);
    },
    async join() {
      const plexus = new Plexus({ ganglia: [await openGanglion(`ws://${hub}`)], lingerMs: 0 });
      plexus.on("incident", () => {});
      onTestFinished(() => plexus.close());
      return plexus;
    },
    /** The values of the series that Prometheus finds, by key. */
    async query(expression: string) {
      const url = `http://${prometheus}/api/v1/query?query=${encodeURIComponent(expression)}`;
      const { data } = (await (await fetch(url)).json()) as {
        data: { result: { metric: { key?: string }; value: [number, string] }[] };
      };
      return Object.fromEntries(
        data.result.map(({ metric, value }) => [metric.key ?? "", Number(value[1])]),
      );
    },
  };
}
