// @module-tag long
/** A real Prometheus reads the metrics of a plexus. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Namespace, Neuron, Plexus, stringCodec } from "plexo";
import { openMetrics, openMetricsContentType } from "plexo/metrics";
import { beforeAll, expect, onTestFinished, test } from "vitest";
import { endWithUs } from "../../support/end-with-us.ts";
import { freePort } from "../../support/free-port.ts";
import { MissingPeer, peersArePromised } from "../../support/set-up/missing-peer.ts";
import { setUpPrometheus } from "../../support/set-up/prometheus.ts";

let program;
let missing;

beforeAll(async () => {
  try {
    program = await setUpPrometheus();
  } catch (error) {
    if (!(error instanceof MissingPeer) || peersArePromised()) throw error;
    missing = error.message;
  }
});

/** Serves the metrics. @returns The port. */
async function serve(plexus) {
  const server = createServer((_request, response) => {
    response.setHeader("Content-Type", openMetricsContentType).end(openMetrics(plexus));
  });
  onTestFinished(() => server.close().closeAllConnections());
  server.listen(0, "127.0.0.1");
  await once(server, "listening");
  return server.address().port;
}

/** Starts a Prometheus that reads the metrics from `port`. @returns What asks it. */
async function startPrometheus(port) {
  const folder = mkdtempSync(join(tmpdir(), "plexo-prometheus-"));
  const configuration = {
    scrape_configs: [
      {
        job_name: "plexo",
        scrape_interval: "1s",
        scrape_timeout: "1s",
        static_configs: [{ targets: [`127.0.0.1:${port}`] }],
      },
    ],
  };
  // JSON is YAML, too.
  writeFileSync(join(folder, "prometheus.yml"), JSON.stringify(configuration));
  const address = `127.0.0.1:${await freePort()}`;
  const args = [
    `--config.file=${folder}/prometheus.yml`,
    `--storage.tsdb.path=${folder}/data`,
    `--web.listen-address=${address}`,
  ];
  const child = spawn(program, args, { stdio: "ignore" });
  endWithUs(child);
  onTestFinished(async () => {
    const ended = once(child, "exit");
    child.kill();
    await ended;
    rmSync(folder, { recursive: true });
  });
  return async (path) => {
    // Until it listens there is no answer.
    const response = await fetch(`http://${address}/api/v1/${path}`).catch(() => undefined);
    return response?.ok ? (await response.json()).data : undefined;
  };
}

test("Prometheus reads the counters with their topics, types, units and help", async ({ skip }) => {
  if (missing !== undefined) skip(missing);
  await using plexus = new Plexus();
  const Order = new Neuron('"Order"\\n', new Namespace("dev.pub"), stringCodec);
  plexus.react(Order, () => {});
  await plexus.transmit(Order, "a pils");
  const ask = await startPrometheus(await serve(plexus));

  // What Prometheus cannot read it names here.
  const target = async () => (await ask("targets"))?.activeTargets;
  await expect.poll(target).toMatchObject([{ lastError: "", health: "up" }]);
  const calls = async () => (await ask("query?query=plexo_topic_reactant_calls_total"))?.result;
  await expect
    .poll(calls)
    .toMatchObject([{ metric: { topic: Order.name }, value: [expect.anything(), "1"] }]);
  expect(await ask("targets/metadata?metric=plexo_sent_bytes")).toMatchObject([
    { type: "counter", unit: "bytes", help: "Payloads accepted for sending to other processes" },
  ]);
});
