import { randomUUID } from "node:crypto";
import { Socket } from "node:dgram";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Neuron, openGanglion, Plexus, Question } from "plexo";
import { jsonCodec } from "plexo/json";
import { expect, onTestFinished, test, vi } from "vitest";
import { otherMeshHints } from "../../../src/cli/connect/program-search.ts";
import { linesOf, TestShell } from "../../support/cli/shell.ts";
import { namespace } from "../../support/neurons.ts";

const neuronOf = (name: string) => new Neuron(name, namespace, jsonCodec());
const [Tick, Order] = [neuronOf("Tick"), neuronOf("Order")];
const onLoopback = { ganglia: [], urls: ["mesh://?interface=127.0.0.1"], args: ["ls"] };
const Stock = new Question(neuronOf("Stock"), neuronOf("Level"));

test("the commands work over a mesh, and the probe finds it", async () => {
  const name = randomUUID().slice(0, 8);
  const url = `mesh://${name}?interface=127.0.0.1&port=0`;
  const folder = mkdtempSync(join(tmpdir(), "plexo-mesh-"));
  const cellar = new Plexus({ name: "cellar", ganglia: [await openGanglion(url)] });
  const timer = setInterval(() => void cellar.transmit(Tick, 7), 50);
  onTestFinished(async () => {
    clearInterval(timer);
    await cellar.close();
    rmSync(folder, { recursive: true });
  });
  const orders: unknown[] = [];
  cellar.on("incident", () => {});
  cellar.react(Order, (value) => void orders.push(value));
  await cellar.answer(Stock, () => 42).ready;
  const run = async (...args: readonly string[]) => {
    const { exitCode, stdout, stderr } = await new TestShell().run(...args, "--via", url);
    expect({ exitCode, stderr }).toMatchObject({ exitCode: 0 });
    return stdout;
  };
  const file = join(folder, "a.mcap");

  expect(await run("echo", Tick.name, "--count", "1")).toContain('"value":7');
  await run("send", Order.name, "3");
  await expect.poll(() => orders).toEqual([3]);
  expect(await run("ask", Stock.asked.name, "1")).toContain("42");
  expect(linesOf(await run("ls", Tick.name))).toMatchObject([{ senders: ["cellar"] }]);
  expect(linesOf(await run("nodes"))).toMatchObject([{ transports: [`mesh://${name}`] }]);
  await run("record", Tick.name, "--count", "2", "-o", file);
  expect((await new TestShell().run("play", file)).stdout).toContain('"value":7');
  await expect
    .poll(() => otherMeshHints(onLoopback))
    .toContain(`a mesh runs on this machine; use: npx plexo ls --via mesh://${name}`);
});

test.each([true, "tank"] as const)(
  "echo and why name --kept for a type with keep: %s",
  async (keep) => {
    const url = `mesh://${randomUUID().slice(0, 8)}?interface=127.0.0.1&port=0`;
    const Level = new Neuron("Level", namespace, jsonCodec<{ tank: string }>(), { keep });
    const cellar = new Plexus({ ganglia: [await openGanglion(url)] });
    onTestFinished(() => cellar.close());
    cellar.on("incident", () => {});
    await cellar.transmit(Level, { tank: "A" });
    expect((await new TestShell().run("why", Level.name, "--via", url)).stdout).toContain("--kept");

    const shell = new TestShell();
    const ended = shell.run("echo", Level.name, "--count", "1", "--via", url);
    await new Promise<void>((resolve) => {
      shell.stderr.on("data", (text) => {
        if (String(text).includes(`${Level.name} has kept values; add --kept`)) resolve();
      });
    });
    await cellar.transmit(Level, { tank: "B" });
    expect(linesOf((await ended).stdout)).toMatchObject([{ value: { tank: "B" } }]);
  },
);

test("ls and why name a seed that does not answer, also beside a running program", async () => {
  const url = `mesh://${randomUUID().slice(0, 8)}?interface=127.0.0.1&port=0`;
  const cellar = new Plexus({ name: "cellar", ganglia: [await openGanglion(url)] });
  const silent = createServer((socket) => socket.on("error", () => {}).resume());
  onTestFinished(async () => {
    silent.close();
    await cellar.close();
  });
  cellar.on("incident", () => {});
  cellar.react(Order, () => {});
  await once(silent.listen(0, "127.0.0.1"), "listening");
  const via = `${url}&peers=127.0.0.1:${(silent.address() as AddressInfo).port}`;
  const ls = await new TestShell().run("ls", "--via", via);
  const why = await new TestShell().run("why", Order.name, "--via", via);
  expect(linesOf(ls.stdout)).toMatchObject([{ listeners: ["cellar"] }]);
  expect(ls.stderr).toContain("the seed 127.0.0.1 does not answer");
  expect(why.stdout).toContain("the seed 127.0.0.1 does not answer");
});

test("why names another mesh if the sender is missing, but not its own", async () => {
  const [own, other] = [randomUUID().slice(0, 8), randomUUID().slice(0, 8)];
  const urlOf = (name: string) => `mesh://${name}?interface=127.0.0.1&port=0`;
  for (const name of [own, other]) {
    const plexus = new Plexus({ ganglia: [await openGanglion(urlOf(name))] });
    onTestFinished(() => plexus.close());
    plexus.react(Tick, () => {});
  }
  const { stdout } = await new TestShell().run("why", Tick.name, "--via", urlOf(own));
  expect(stdout).toContain(`--via mesh://${other}`);
  expect(stdout).toMatch(/a mesh runs on this machine.*start the sender/s);
  expect(stdout).not.toContain(`--via mesh://${own}`);
});

test("the probe stays on its interface, and leaves the beacon port to members", async () => {
  const bind = vi.spyOn(Socket.prototype, "bind");
  const send = vi.spyOn(Socket.prototype, "send");
  const setInterface = vi.spyOn(Socket.prototype, "setMulticastInterface");
  onTestFinished(() => void vi.restoreAllMocks());
  await otherMeshHints(onLoopback);
  expect(bind.mock.calls).toEqual([[{ address: "127.0.0.1", exclusive: true }]]);
  expect(setInterface.mock.calls).toEqual([["127.0.0.1"]]);
  expect(send.mock.calls.map(([, , host]) => host)).toEqual(["239.254.55.99", "239.254.55.99"]);
});

test.each(["0", "65536"])("the port %s of a seed is refused in the URL's terms", async (port) => {
  await expect(openGanglion(`mesh://?interface=127.0.0.1&peers=localhost:${port}`)).rejects.toThrow(
    `its peer "localhost:${port}" needs a port from 1 to 65535`,
  );
});
