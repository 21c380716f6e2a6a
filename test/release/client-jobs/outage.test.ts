/** 100 clients send jobs through two replicas to a NATS cluster, while replicas and the quorum are lost. */
import { randomUUID } from "node:crypto";
import { writeFileSync } from "node:fs";
import process from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import { expect, onTestFailed, onTestFinished, test, vi } from "vitest";
import { manage } from "../../services/nats/brewery.ts";
import { freePort } from "../../support/free-port.ts";
import { NatsCluster } from "../../support/nats-cluster.ts";
import { NatsServer } from "../../support/nats-server.ts";
import { RunningProgram } from "../../support/running-program.ts";
import { setUpCurrentNatsServer } from "../../support/set-up/nats-server.ts";
import { setUpPythonClient } from "../../support/set-up/python-client.ts";
import { Balancer } from "./balancer.ts";
import { Ledger } from "./ledger.ts";

const clientCount = 100;
const outageMs = 20_000;
/** For each language and phase. */
const jobsMin = 100;

async function startCluster(): Promise<NatsServer[]> {
  const { file } = await setUpCurrentNatsServer();
  const servers: NatsServer[] = [];
  await NatsCluster.start(async (options) => {
    const server = await NatsServer.start(file, options);
    onTestFinished(() => server[Symbol.asyncDispose]());
    servers.push(server);
    return server;
  });
  return servers;
}

function start(file: string, ...args: string[]): RunningProgram {
  const program = new RunningProgram(file, args);
  onTestFinished(() => program.kill());
  onTestFailed(() => console.log(`${file}: ${program.complaints.slice(-3_000)}`));
  return program;
}

/** Replicas and workers print their first line when they are ready. */
async function expectReady(program: RunningProgram): Promise<void> {
  await expect.poll(() => program.lines, { message: "a program's start" }).not.toEqual([]);
}

/** Reads the stream with nats.js, and sorts the ids. */
async function readStoredIds(addresses: readonly string[]): Promise<string[]> {
  const manager = await manage(...addresses);
  const { state } = await manager.streams.info("SHOP");
  const consumer = await manager.jetstream().consumers.get("SHOP");
  const ids: string[] = [];
  for await (const message of await consumer.fetch({ max_messages: state.messages })) {
    ids.push(message.json<{ id: string }>().id);
  }
  expect(ids).toHaveLength(state.messages);
  return ids.toSorted();
}

test("every confirmed job is booked, and the stream has each once", async () => {
  const [{ python }, servers] = await Promise.all([setUpPythonClient(), startCluster()]);
  const addresses = servers.map(({ address }) => address);
  const natsUrl = `nats://${addresses.join()}?stream=SHOP&replicas=3&waitForServer`;
  const [token, tokenPath] = [randomUUID(), servers[0].path("token")];
  writeFileSync(tokenPath, token, { mode: 0o600 });
  const ports = [await freePort(), await freePort()];
  const serve = (port: number): RunningProgram =>
    start("../dist/cli/main", "serve", natsUrl, `--port=${port}`, `--token-file=${tokenPath}`);
  const replicas = ports.map(serve);
  const workers = [1, 2].map(() => start("test/release/client-jobs/worker", natsUrl));
  for (const program of [...replicas, ...workers]) await expectReady(program);

  const balancer = new Balancer(ports);
  const clientUrl = await balancer.listen();
  const ledger = new Ledger();
  ledger.run(process.execPath, ["build/test/release/client-jobs/machines.js", clientUrl, token]);
  ledger.run(python, ["test/release/client-jobs/machines.py", clientUrl, token]);

  /** Begins a phase, and waits until both languages have sent jobs in it. */
  const expectAttempts = async (phase: string): Promise<void> => {
    ledger.begin(phase);
    const count = (): number => ledger.leastCountOf(({ sentIn }) => sentIn === phase);
    await expect.poll(count, { message: phase }).toBeGreaterThanOrEqual(jobsMin);
  };
  /** Also waits until each client has a job that was sent and confirmed in the phase. */
  const expectService = async (phase: string): Promise<void> => {
    await expectAttempts(phase);
    const countClients = (): number => {
      const served = ledger.entries.filter((each) => each.sentIn === phase && each.confirmedIn);
      return new Set(served.map(({ id }) => id.replace(/-\d+$/, ""))).size;
    };
    await expect.poll(countClients, { message: phase }).toBe(clientCount);
  };

  await expectService("all is well");
  // The stream gets jobs whose confirmations are lost, so their clients must repeat them.
  balancer.mutedPort = ports[0];
  await expectAttempts("a replica's replies are lost");
  replicas[0].kill("SIGKILL");
  await expectService("that replica is killed");

  await Promise.all(servers.slice(1).map((server) => server.stop("SIGKILL")));
  const outage = sleep(outageMs);
  await expectAttempts("the quorum is lost");
  await sleep(outageMs / 4);
  replicas[1].kill("SIGTERM");
  await Promise.all([
    expectAttempts("the other replica stops"),
    Promise.allSettled([replicas[1].ended]),
  ]);
  const successor = serve(ports[1]);
  await expectAttempts("its successor starts");
  await outage;
  await Promise.all(servers.slice(1).map((server) => server.restart()));
  await expectReady(successor);
  await expectService("the quorum is back");
  expect(await ledger.stop()).toEqual([0, 0]);
  ledger.begin("the machines have stopped");

  const confirmed = ledger.confirmedIds;
  // The stream can have a leader before the cluster serves JetStream's API again.
  const stored = await vi.waitFor(() => readStoredIds(addresses), { timeout: 90_000 });
  ledger.begin(`the stream has ${stored.length} jobs`);
  const storedOnce = new Set(stored);
  const lost = confirmed.filter((id) => !storedOnce.has(id));
  expect(lost.length, `lost jobs, such as ${lost[0]}`).toBe(0);
  expect(stored.filter((id, index) => id === stored[index + 1])).toEqual([]);
  const findUnbooked = (): string[] => {
    const booked = new Set(workers.flatMap(({ lines }) => lines));
    return confirmed.filter((id) => !booked.has(id));
  };
  await expect.poll(findUnbooked).toEqual([]);
  for (const { lines } of workers) expect(lines.length).toBeGreaterThan(jobsMin);

  // No job has a timeout, so each must outlast the faults.
  expect(ledger.failures).toEqual([]);
  expect(confirmed.length).toBe(ledger.entries.length);
  for (const phase of ["a replica's replies are lost", "the quorum is lost"]) {
    const heldCount = ledger.leastCountOf(
      ({ sentIn, confirmedIn }) => sentIn === phase && confirmedIn !== phase,
    );
    expect(heldCount, `jobs that waited while ${phase}`).toBeGreaterThanOrEqual(jobsMin / 5);
  }
});
