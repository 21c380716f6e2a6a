/** The clients of a server, as seen over each transport and by NATS clients. */
import { connect as connectNats, headers } from "@nats-io/transport-node";
import * as plexo from "plexo";
import { afterAll, expect, inject, onTestFinished, test } from "vitest";
import {
  Celsius,
  reading,
  SetTarget,
  session,
  startServer,
  Target,
  type Wire,
} from "../../integration/client-server/wire.ts";
import { freePort } from "../../support/free-port.ts";
import { Mosquitto } from "../../support/mosquitto.ts";
import { NatsServer } from "../../support/nats-server.ts";
import { setUpMosquitto } from "../../support/set-up/mosquitto.ts";

const nats = await NatsServer.start(inject("natsServer"), { jetstream: true });
const mosquitto = await Mosquitto.start(await setUpMosquitto());
afterAll(() => Promise.all([nats[Symbol.asyncDispose](), mosquitto[Symbol.asyncDispose]()]));

const urls = {
  MQTT: mosquitto.url,
  multicast: `multicast://239.255.0.0/16:${await freePort()}?interface=127.0.0.1`,
  NATS: `nats://${nats.address}`,
  "a stream": `nats://${nats.address}?stream=FLEET&prefix=fleet`,
};
const patiently = { timeoutMs: 60_000 };

/** Answers each request for a tank with a value. */
async function answer(device: Wire, tank: string | undefined, value: number): Promise<void> {
  let count = 0;
  device.socket.on("message", () => {
    const requests = device.all({ op: "request" });
    for (const { call } of requests.slice(count))
      device.send({ op: "result", call }, reading(tank ?? "", value));
    count = requests.length;
  });
  await device.command({ op: "answer", ...device.question(), keys: tank && [tank] });
}

test.each(Object.entries(urls))("a reader on %s follows a device and a sleeper", async (_, url) => {
  const { plexus, connect } = await startServer();
  await using reader = new plexo.Plexus({ name: "reader", lingerMs: 100 });
  reader.on("incident", () => {});
  plexus.infuse(await plexo.openGanglion(url));
  reader.infuse(await plexo.openGanglion(url));
  const state = reader.state(Celsius);
  const senders = new Set<string>();
  for (const value of [1, 2]) {
    const fresh = { isStale: false, value: { value } };
    const sensor = await connect({ name: "cellar", sleeps: true });
    await sensor.publish(sensor.declare(Celsius, { staleAfterMs: 600_000 }), reading("S", value));
    sensor.socket.terminate();
    const device = await connect({ name: "pump", session });
    device.seq = value;
    await answer(device, "A", value);
    await device.publish(device.declare(Celsius), reading("A", value));
    await expect.poll(() => state.entry("A")).toMatchObject(fresh);
    // On a broker, a request can fail with `nobody` before the offer has arrived.
    await expect
      .poll(() => reader.ask(SetTarget, { tank: "A", value }, patiently))
      .toEqual({ tank: "A", value });
    expect(device.all({ op: "request" })).toHaveLength(1);
    if (value === 1) device.socket.terminate();
    else device.socket.close(1000);
    await expect.poll(() => state.entry("A")).toMatchObject({ isStale: true });
    await expect.poll(() => state.entry("S")).toMatchObject(fresh);
    for (const tank of "AS") senders.add(state.entry(tank).sender);
  }
  expect(senders.size).toBe(2);
});

test("a NATS client reaches the device with its key, and the service counts all devices", async () => {
  const { plexus, connect } = await startServer();
  for (const [value, tank] of [undefined, "A", "B"].entries())
    await answer(await connect(), tank, value);
  plexus.infuse(await plexo.openGanglion(urls.NATS));
  const client = await connectNats({ servers: nats.address });
  onTestFinished(() => client.close());
  const request = async (subject: string, text = "") =>
    (await client.request(subject, text, { timeout: 60_000 })).json();
  await expect
    .poll(() => request("$SRV.STATS"))
    .toMatchObject({ endpoints: [{ num_requests: 0 }] });
  for (const tank of "ABABC")
    expect(await request(Target.name, reading(tank, 0))).toMatchObject({
      value: "CAB".indexOf(tank),
    });
  await expect
    .poll(() => request("$SRV.STATS"))
    .toMatchObject({ endpoints: [{ num_requests: 5, num_errors: 0 }] });
});

test("on NATS, a device has the whole timeout to start a native request", async () => {
  const { plexus, connect } = await startServer();
  plexus.infuse(await plexo.openGanglion(urls.NATS));
  const device = await connect({ clockMs: 0 });
  await answer(device, "A", 1);
  await using requester = new plexo.Plexus();
  requester.infuse(await plexo.openGanglion(urls.NATS));
  await expect
    .poll(() => requester.ask(SetTarget, { tank: "A", value: 1 }, patiently))
    .toMatchObject({ value: 1 });
  // A plexus sends a native request only while an offer is on its way, so this client takes its id.
  const client = await connectNats({ servers: nats.address });
  onTestFinished(() => client.close());
  const { sender } = await device.line({ op: "request" });
  const options = { timeout: 60_000, headers: headers() };
  options.headers.set("Plexo-Id", `${String(sender)}${"900".padStart(18, "0")}`);
  // An open request, with the default timeout of 30 s.
  options.headers.set("Plexo-Call", "04");
  await client.request(Target.name, reading("A", 2), options);
  const request = await device.line({ op: "request", sender, text: reading("A", 2) });
  expect(request.deadlineMs).toBeGreaterThan(20_000);
});

test("on NATS, a command for a closed device fails without waiting for its timeout", async () => {
  const { plexus, connect } = await startServer();
  plexus.infuse(await plexo.openGanglion(urls.NATS));
  const [state, device] = [plexus.state(Celsius), await connect()];
  await answer(device, "A", 1);
  await answer(await connect(), "B", 1);
  await device.publish(device.declare(Celsius), reading("A", 1));
  await plexus.ask(SetTarget, { tank: "B", value: 1 }, patiently);
  device.socket.close(1000);
  await expect.poll(() => state.entry("A").isStale).toBe(true);
  const asking = plexus.ask(SetTarget, { tank: "A", value: 1 }, { timeoutMs: 3_600_000 });
  await expect(asking).rejects.toMatchObject({ reason: "nobody" });
});
