/** Servers that do not accept the first CONNECT. */
import { once } from "node:events";
import { connect, createServer, type Socket } from "node:net";
import { openGanglion } from "plexo";
import { expect, onTestFinished, test } from "vitest";
import { openBroker } from "../../../src/brokers/mqtt/open-broker.ts";
import { freePort } from "../../support/free-port.ts";
import { Relay } from "../../support/relay.ts";
import { startMosquitto } from "./broker.ts";
import { Count, join, plainClient } from "./clients.ts";

const will = { topic: "will", payload: Uint8Array.of(0x31), retain: true };

async function serve(connected: (socket: Socket, first: Buffer) => unknown) {
  const server = createServer((socket) => {
    socket.on("error", () => {}).once("data", (first) => connected(socket, first));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  return `mqtt://127.0.0.1:${server.address().port}` as const;
}

/** mosquitto behind a proxy that leaves the first `count` CONNECT packets of version 5 unanswered. */
async function startSilentBroker(count: number) {
  const { port, url: direct } = await startMosquitto();
  let ignoredCount = 0;
  const url = await serve((near, first) => {
    if (first[8] === 5 && ignoredCount++ < count) return;
    const far = connect({ host: "127.0.0.1", port }).on("error", () => near.destroy());
    far.write(first);
    near.pipe(far).pipe(near);
  });
  return { url, direct };
}

test("a WebSocket port is named as such", async () => {
  const port = await freePort();
  await startMosquitto({
    configuration: `listener ${port} 127.0.0.1\nprotocol websockets\nsocket_domain ipv4`,
  });
  for (const query of ["", "?discover"])
    await expect(openGanglion(`mqtt://127.0.0.1:${port}${query}`)).rejects.toThrow("WebSocket");
});

test("another protocol is not taken for MQTT 3.1.1", async () => {
  const url = await serve((socket) => socket.write("INFO {}\r\n"));
  await expect(openGanglion(url)).rejects.toThrow("replies with another protocol");
});

test("a broker that ignores version 5 gets 3.1.1, and publishes no will meanwhile", async () => {
  const { url, direct } = await startSilentBroker(Infinity);
  const { client, packets } = await plainClient(direct);
  await client.subscribeAsync("#");
  const broker = await openBroker(url, { will, connectTimeoutMs: 500 });
  onTestFinished(() => broker.close());
  await broker.publish("a", will.payload);
  await expect.poll(() => packets.map(({ topic }) => topic)).toEqual(["a"]);
});

test("a broker that was silent only once keeps version 5", async () => {
  const { url } = await startSilentBroker(1);
  const { plexus, incidents } = await join(url, { connectTimeoutMs: 500 });
  await plexus.transmit(Count, 1);
  expect(incidents).toEqual([]);
});

test("a will works with max_qos 0", async () => {
  const { port, url } = await startMosquitto({ configuration: "max_qos 0" });
  const { client, packets } = await plainClient(url);
  await client.subscribeAsync("will");
  const relay = await Relay.open();
  onTestFinished(() => relay.close());
  relay.target = { host: "127.0.0.1", port };
  const broker = await openBroker(`mqtt://127.0.0.1:${relay.address.port}`, { will, report() {} });
  onTestFinished(() => broker.close());
  relay.cut();
  await expect.poll(() => packets.length).toBe(1);
});
