/** Requests to NATS services and to any subject, in code and with `plexo ask`. */
import process from "node:process";
import { Svcm } from "@nats-io/services";
import { connect as connectBare } from "@nats-io/transport-node";
import { describe, expect, onTestFinished, test } from "vitest";
import { TestShell } from "../../support/cli/shell.ts";
import { expectKeysToWork, Open } from "../../support/requests/keyed.ts";
import {
  Charge,
  collect,
  discover,
  Pay,
  patient,
  quietPlexus,
  statsOf,
} from "../../support/requests/network.ts";
import { connect, paceClockBy, startServer } from "./server.ts";

async function setUp(serverOptions = {}) {
  const server = await startServer(serverOptions);
  const client = await connectBare({ servers: server.address });
  onTestFinished(() => client.close());
  return {
    server,
    client,
    via: `nats://${server.address}`,
    join: async (options = {}, plexusOptions = {}) =>
      quietPlexus([(await connect(server, options)).ganglion], plexusOptions),
    /** A plain subscriber, which is no service. */
    subscribe: async (subject: string, take) => {
      client.subscribe(subject, { callback: (_, message) => void take(message) });
      await client.flush();
    },
    addService: async (name: string, subject: string, take) => {
      const service = await new Svcm(client).add({ name, version: "1.0.0" });
      service.addEndpoint(name, { subject, handler: (_, message) => void take(message) });
      await client.flush();
    },
  };
}

test("a request with a key runs only at its responder, also a native one", async () => {
  const { server, join, client } = await setUp();
  await paceClockBy(server);
  await expectKeysToWork(await join(), [await join(), await join()]);
  const reply = await client.request(Open.asked.name, '{"till":"Z"}', { timeout: 30_000 });
  expect(reply.headers?.get("Nats-Service-Error-Code")).toBe("421");
});

describe("a NATS service", () => {
  test("may take longer to reply than any search for responders", async () => {
    const { join, subscribe, addService } = await setUp();
    await addService("clock", "time.now", (message) => message.respond("1"));
    await subscribe(Charge.name, (message) => setTimeout(() => message.respond("12"), 700));
    expect(await (await join()).ask(Pay, null, patient)).toBe(12);
  });

  test("passes on the code of its error", async () => {
    const { join, addService } = await setUp();
    await addService("pay", Charge.name, (message) => message.respondError(404, "no such card"));
    const reply = (await join()).ask(Pay, null, patient);
    await expect(reply).rejects.toMatchObject({ message: "no such card", status: 404 });
  });

  test("may reply with the members `stream` and `seq`", async () => {
    const { join, addService } = await setUp();
    const frame = { stream: "door-camera", seq: 7, width: 640 };
    await addService("camera", Charge.name, (message) => message.respond(JSON.stringify(frame)));
    expect(await (await join()).ask(Pay, null, patient)).toEqual(frame);
  });

  test("gets one request, and its reply is not confused with a stream's acknowledgement", async () => {
    const { join, subscribe } = await setUp({ jetstream: true });
    const withStream = await join({ stream: { name: "SHOP" } });
    await withStream.transmit(Charge, "creates the stream");
    await withStream.flush();
    let runCount = 0;
    await subscribe(Charge.name, (message) => {
      const reply = `${++runCount}`;
      setTimeout(() => message.respond(reply), 50);
    });
    expect(await (await join()).ask(Pay, null, patient)).toBe(1);
    expect(await withStream.ask(Pay, null, { ...patient, subject: Charge.name })).toBe(2);
  });
});

test("a plexus is the service `plexo` with its name, status codes and counts", async () => {
  const { client, join } = await setUp();
  const responder = await join({}, { name: "billing" });
  await responder.answer(Pay, (request) => {
    if (request === "Z") throw Pay.error("no such card", { status: 404 });
    return request;
  }).ready;
  const requester = await join();
  await discover(requester);
  const probeCount = statsOf(responder).handled.ok;
  await requester.ask(Pay, "A", patient);
  await client.request(Charge.name, '"B"', { timeout: patient.timeoutMs });
  const failure = await client.request(Charge.name, '"Z"', { timeout: patient.timeoutMs });
  expect(failure.headers.get("Nats-Service-Error-Code")).toBe("404");
  const stats = (await client.request("$SRV.STATS", "", { timeout: patient.timeoutMs })).json();
  expect(stats).toMatchObject({
    name: "plexo",
    metadata: { name: "billing" },
    endpoints: [{ num_requests: probeCount + 3, num_errors: 1, last_error: "404:no such card" }],
  });
  expect(stats.endpoints[0].processing_time).toBeGreaterThan(0);
});

describe("the option `subject`", () => {
  test("addresses that subject, without the prefix, and not the responders of the type", async () => {
    const { join, subscribe } = await setUp();
    await subscribe("orders.get", (message) => message.respond(`[${message.string()}]`));
    const [responder, requester] = [await join({ prefix: "p" }), await join({ prefix: "p" })];
    await responder.answer(Pay, () => "by the plexus").ready;
    await discover(requester);
    const options = { ...patient, subject: "orders.get" };
    expect(await requester.ask(Pay, 7, options)).toEqual([7]);
    for await (const reply of requester.askAll(Pay, 8, options)) {
      expect(reply).toEqual({ sender: undefined, value: [8] });
      break;
    }
  });

  test("fails with `nobody` without a subscriber, and times out beside a logger", async () => {
    const { join, subscribe } = await setUp();
    const requester = await join();
    const ask = (timeoutMs: number) => requester.ask(Pay, 7, { timeoutMs, subject: "orders.get" });
    await expect(ask(30_000)).rejects.toMatchObject({ reason: "nobody" });
    await subscribe("orders.>", () => {});
    await expect(ask(300)).rejects.toMatchObject({ reason: "timed-out" });
  });

  test.each(["", "orders.*", "orders.>", "a b", "a..b", "a\r\nb"])(
    "rejects %j",
    async (subject) => {
      const replies = collect(quietPlexus([]).askAll(Pay, 7, { subject }));
      await expect(replies).rejects.toThrow("a NATS subject without spaces or wildcards");
    },
  );

  test("needs a NATS ganglion", async () => {
    const reply = quietPlexus([]).ask(Pay, 7, { subject: "orders.get" });
    await expect(reply).rejects.toThrow("needs a NATS ganglion");
  });
});

describe("plexo ask", () => {
  const ask = (via: string, ...args: readonly string[]) =>
    new TestShell().run("ask", ...args, "--timeout", "30s", "--via", via);

  test.each([
    ["a subject", ["orders.get", "not JSON"], "got not JSON\n"],
    ["a subject, as JSON for single quotes", ["orders.get", "{'id':7}"], 'got {"id":7}\n'],
    ["a subject, with other single quotes", ["orders.get", "[it's]"], "got [it's]\n"],
    ["a subject that ends in a codec", ["orders.get.json", "{", "--subject"], "got {\n"],
  ])("sends text to %s", async (_, args, stdout) => {
    const { via, subscribe } = await setUp();
    await subscribe(args[0], (message) => message.respond(`got ${message.string()}`));
    expect(await ask(via, ...args)).toEqual({ exitCode: 0, stdout, stderr: "" });
  });

  test("asks a plain replier on a topic once", async () => {
    const { via, subscribe } = await setUp();
    let runCount = 0;
    await subscribe(Charge.name, (message) => message.respond(`{"run":${++runCount}}`));
    expect(await ask(via, Charge.name, "7")).toEqual({
      exitCode: 0,
      stdout: '{"run":1}\n',
      stderr: "",
    });
    expect(runCount).toBe(1);
  });

  test("finds the reply type of plexo answer, which runs its command once", async () => {
    const { via } = await setUp();
    const shell = new TestShell();
    let printed = "";
    shell.stderr.on("data", (text) => (printed += String(text)));
    const command = [process.execPath, "-e", "console.error('ran'); console.log(12)"];
    const options = ["--answer", "dev.shop.Receipt.json", "--via", via];
    const answering = shell.run("answer", Charge.name, ...options, "--", ...command);
    onTestFinished(() => shell.interrupt());
    await expect.poll(() => printed).toContain("answering");
    expect(await ask(via, Charge.name, "7")).toEqual({ exitCode: 0, stdout: "12\n", stderr: "" });
    shell.interrupt();
    expect((await answering).stderr.match(/^ran$/gm)).toHaveLength(1);
  });

  test("reports a subject without subscribers, and --subject without NATS", async () => {
    const { via } = await setUp();
    expect(await ask(via, "orders.get", "7")).toMatchObject({
      exitCode: 1,
      stderr: expect.stringContaining("nobody answers orders.get"),
    });
    expect(await ask("pair://127.0.0.1:0?bind", "orders.get", "7", "--subject")).toMatchObject({
      exitCode: 2,
      stderr: expect.stringContaining("--subject needs a NATS server"),
    });
  });
});
