import { Namespace, Neuron, openGanglion, Plexus } from "plexo";
import { jsonCodec } from "plexo/json";
import { PubSubGanglion } from "plexo/pubsub";
import { afterEach, beforeEach, expect, test } from "vitest";
import * as z from "zod";
import { linesOf, TestShell } from "../../support/cli/shell.ts";

const brewery = new Namespace("dev.brewery");
const Temperature = new Neuron(
  "Temperature",
  brewery,
  jsonCodec(z.object({ celsius: z.number() })),
);
const Press = new Neuron("Press", brewery, jsonCodec());
let cellar: Plexus;
let office: Plexus;
let via: readonly string[];

beforeEach(async () => {
  const hub = new PubSubGanglion({ bind: { host: "127.0.0.1", port: 0 } });
  await hub.opened;
  const url = `pubsub://?peers=127.0.0.1:${hub.address?.port}`;
  via = ["--via", url];
  cellar = new Plexus({ name: "cellar\n\u001b[31m", ganglia: [hub] });
  office = new Plexus({ name: "office", ganglia: [await openGanglion(url)] });
  office.react(Temperature, () => {});
  cellar.react(Press, () => {});
  await cellar.ready(Temperature);
  await cellar.transmit(Temperature, { celsius: 11 });
});

afterEach(async () => {
  await office.close();
  await cellar.close();
});

test("ls prints who sends and who listens, over one hop and two", async () => {
  const { exitCode, stdout, stderr } = await new TestShell().run("ls", ...via);
  expect({ exitCode, stderr }).toEqual({ exitCode: 0, stderr: "" });
  expect(linesOf(stdout)).toMatchObject([
    { topic: Press.name, senders: [], listeners: ["cellar\n\u001b[31m"], sentCount: 0 },
    {
      topic: Temperature.name,
      senders: ["cellar\n\u001b[31m"],
      listeners: ["office"],
      sentCount: 1,
    },
  ]);
  const some = await new TestShell().run("ls", "*.*.Press.>", ...via);
  expect(linesOf(some.stdout)).toHaveLength(1);
});

test("ls shows which types are kept, and how many keys they have", async () => {
  const Door = new Neuron("Door", brewery, jsonCodec(), { keep: ({ name }) => name });
  const Mode = new Neuron("Mode", brewery, jsonCodec(), { keep: true });
  for (const name of ["front", "back"]) await cellar.transmit(Door, { name });
  await cellar.transmit(Mode, "cooling");
  const shell = new TestShell();
  shell.stdout.isTTY = true;
  shell.stdout.columns = 120;
  const [json, table] = await Promise.all(
    [new TestShell(), shell].map((each) => each.run("ls", ...via)),
  );
  expect(linesOf(json.stdout).map(({ kept }) => kept)).toEqual([
    { hasKeys: true, keyField: "name", isDurable: false, keyCount: 2 },
    { hasKeys: false, isDurable: false, keyCount: 1 },
    undefined,
    undefined,
  ]);
  expect(table.stdout).toMatch(/Door\.json .* 2 keys /);
  expect(table.stdout).toMatch(/Mode\.json .* yes /);
});

test("ls waits until the senders know how often they send", async () => {
  const timer = setInterval(() => void cellar.transmit(Temperature, { celsius: 11 }), 20);
  const { stdout } = await new TestShell().run("ls", "*.*.Temperature.>", ...via);
  clearInterval(timer);
  expect(linesOf(stdout)).toMatchObject([{ perSecond: expect.any(Number) }]);
});

test("on a terminal it is a table that fits, and names stay text", async () => {
  const shell = new TestShell();
  shell.stdout.isTTY = true;
  shell.stdout.columns = 60;
  shell.env["NO_COLOR"] = "1";
  const { stdout } = await shell.run("nodes", ...via);
  const lines = stdout.trimEnd().split("\n");
  expect(lines).toHaveLength(3);
  expect(stdout).not.toContain("\u001b");
  for (const line of lines) expect(line.length).toBeLessThanOrEqual(60);
  expect(lines[0]).toMatch(/^name +host +types +transports$/);
});

test("ls --watch prints what changes, until Ctrl-C", async () => {
  const shell = new TestShell();
  const hasBegun = shell.printed(/Temperature/);
  const running = shell.run("ls", "--watch", ...via);
  await hasBegun;
  const hasNews = shell.printed(/dev\.brewery\.Late\.json/);
  office.react(new Neuron("Late", brewery, jsonCodec()), () => {});
  await hasNews;
  shell.interrupt();
  expect((await running).exitCode).toBe(0);
});

test("ls --watch and nodes --watch say what has gone", async () => {
  const late = office.react(new Neuron("Late", brewery, jsonCodec()), () => {});
  await cellar.ready(new Neuron("Late", brewery, jsonCodec()));
  for (const [command, there, gone, leave] of [
    ["ls", /Late/, '{"topic":"dev.brewery.Late.json","isGone":true}', () => late.unsubscribe()],
    ["nodes", /office/, `{"id":"${office.nodeId}","isGone":true}`, () => office.close()],
  ] as const) {
    const shell = new TestShell();
    const [isThere, isGone] = [shell.printed(there), shell.printed(/"isGone"/)];
    const running = shell.run(command, "--watch", ...via);
    await isThere;
    await leave();
    await isGone;
    shell.interrupt();
    const { stdout } = await running;
    expect(stdout.split("\n")).toContain(gone);
  }
});

test("ls prints thousands of types of one program", {
  tags: "long",
  timeout: 180_000,
}, async () => {
  const neurons = Array.from({ length: 5_000 }, (_, index) => {
    return new Neuron(`Type${index}`, new Namespace("dev.many"), jsonCodec());
  });
  // Nobody listens, which would be a warning.
  cellar.on("incident", () => {});
  const sendAll = async () => await Promise.all(neurons.map((each) => cellar.transmit(each, 1)));
  await sendAll();
  // So that something changes about each of them.
  const timer = setInterval(() => void sendAll(), 200);
  const list = async () => {
    const { exitCode, stdout, stderr } = await new TestShell().run("ls", "dev.many.>", ...via);
    return { exitCode, stderr, rowCount: stdout.split("\n").length - 1 };
  };
  // The command shares its event loop with the sender, which a loaded machine may block for seconds.
  await expect
    .poll(list, { timeout: 150_000 })
    .toEqual({ exitCode: 0, stderr: "", rowCount: neurons.length });
  clearInterval(timer);
});

test("types prints TypeScript of the schemas, and fails if there are none", async () => {
  const { exitCode, stdout } = await new TestShell().run("types", "dev.>", ...via);
  expect(exitCode).toBe(0);
  expect(stdout).toContain("export interface Temperature {\n  celsius: number;\n}\n");
  const none = await new TestShell().run("types", "org.>", ...via);
  expect(none).toMatchObject({ exitCode: 1, stdout: "" });
  expect(none.stderr).toContain("no types of org.> are used at pubsub");
});
