/** The acknowledgement of a client's plain messages, judged by what the stream holds. */
import { Neuron, openGanglion } from "plexo";
import { jsonCodec } from "plexo/json";
import { expect, onTestFinished, test } from "vitest";
import { startServer, Wire } from "../../integration/client-server/wire.ts";
import { makeFolder, startServe } from "../../support/console/running-serve.ts";
import { needs } from "../../support/platform.ts";
import { Relay } from "../../support/relay.ts";
import { manage } from "./brewery.ts";
import { pageOf, patiently, startReplica, startStream, Target } from "./settings-site.ts";

const Sale = new Neuron("Sale", "vend", jsonCodec());
const Level = new Neuron("Level", "vend", jsonCodec(), { keep: true });
const quickly = { retryMinMs: 10, retryMaxMs: 100 };
const numbers = (count: number) => Array.from({ length: count }, (_, index) => index);

async function salesIn({ address }: { address: string }): Promise<unknown[]> {
  const { streams } = await manage(address);
  const { state } = await streams.info("SITE");
  const messages = numbers(state.last_seq).map((n) => streams.getMessage("SITE", { seq: n + 1 }));
  return (await Promise.all(messages))
    .filter(({ subject }) => subject === Sale.name)
    .map((message) => message.json());
}

async function relayTo(url: string) {
  const relay = await Relay.open();
  onTestFinished(() => relay.close());
  const pointTo = (target: string) => {
    relay.target = { host: "127.0.0.1", port: Number(new URL(target).port) };
  };
  pointTo(url);
  return { relay, pointTo, address: `127.0.0.1:${relay.address.port}` };
}

/** A server whose link to NATS can stall, and a client behind a load balancer. */
async function startSite(options = {}) {
  const { nats, url } = await startStream();
  const link = await relayTo(url);
  const replica = await startReplica(`nats://${link.address}?stream=SITE`, options);
  const seen: unknown[] = [];
  await replica.plexus.react(Sale, (sale) => void seen.push(sale)).ready;
  const balancer = await relayTo(replica.url);
  const machine = pageOf(`ws://${balancer.address}`, quickly);
  await machine.transmit(Sale, 0, { confirm: true, ...patiently });
  return { nats, url, link: link.relay, replica, seen, balancer, machine };
}

test.each(["SIGKILL", "SIGTERM"] as const)(
  "messages outlast a server that gets %s while NATS is down",
  async (signal) => {
    needs("POSIX signals");
    const { nats, url } = await startStream();
    const path = makeFolder();
    const args = [
      url,
      "--log",
      path("log.mcap"),
      "--max-size",
      "1GB",
      "--token-file",
      path("token"),
    ];
    let served = await startServe(args);
    const balancer = await relayTo(served.socketUrl);
    const machine = pageOf(`ws://${balancer.address}`, { token: served.token, ...quickly });
    const echoes: unknown[] = [];
    await machine.react(Sale, (sale) => void echoes.push(sale)).ready;
    await machine.transmit(Sale, 0);
    await expect.poll(() => salesIn(nats)).toEqual([0]);
    await nats.stop();
    for (const n of numbers(20)) await machine.transmit(Sale, n + 1);
    await expect.poll(() => echoes).toEqual(numbers(21));
    served.command.child.kill(signal);
    await served.command.exitCode;
    await nats.restart();
    served = await startServe(args);
    balancer.pointTo(served.socketUrl);
    await machine.close({ lingerMs: 60_000 });
    served.command.child.kill("SIGKILL");
    expect(await salesIn(nats)).toEqual(numbers(21));
  },
);

test("messages that two replicas publish are stored once and in order", async () => {
  const { nats, url, link, replica, seen, balancer, machine } = await startSite();
  link.stall();
  for (const n of [1, 2, 3]) await machine.transmit(Sale, n);
  await expect.poll(() => seen).toEqual([0, 1, 2, 3]);
  balancer.pointTo((await startReplica(url)).url);
  balancer.relay.cut();
  await machine.transmit(Sale, 4);
  await machine.close({ lingerMs: 60_000 });
  expect(await salesIn(nats)).toEqual(numbers(5));
  link.resume();
  await replica.plexus.flush();
  expect(await salesIn(nats)).toEqual(numbers(5));
});

test("a reconnect neither confirms nor publishes again what the stream lacks", async () => {
  const { link, replica, seen } = await startSite();
  const hello = { session: "a".repeat(32) };
  link.stall();
  const first = await Wire.connect(replica.url, hello);
  first.send({ op: "publish", type: first.declare(Sale), seq: 1 }, 1);
  await expect.poll(() => seen).toEqual([0, 1]);
  const second = await Wire.connect(replica.url, hello);
  expect(await second.line({ op: "welcome" })).toMatchObject({ seq: 0 });
  const type = second.declare(Sale);
  for (const seq of [1, 2]) second.send({ op: "publish", type, seq }, seq);
  await expect.poll(() => seen).toEqual([0, 1, 2]);
  link.resume();
  await second.line({ op: "ack", seq: 2 });
  expect(first.all({ op: "ack" })).toEqual([]);
});

test("a save is confirmed ahead of a stalled message, and a withdrawal is not", async () => {
  const { link, replica } = await startSite({ store: makeFolder()("store") });
  await replica.set("A", 1);
  const device = await Wire.connect(replica.url, { readsAhead: true });
  const [level, target] = [device.declare(Level), device.declare(Target, { isDurable: true })];
  link.stall();
  device.send({ op: "publish", type: level, seq: 1 }, 1);
  device.send({ op: "withdraw", type: level, seq: 2, key: "" });
  device.send({ op: "publish", type: target, seq: 3 }, { tank: "A", degrees: 2 });
  expect(await device.line({ op: "ack" })).toMatchObject({ seq: 0, ahead: [3] });
  link.resume();
  await device.line({ op: "ack", seq: 3 });
});

test("a message that the stream refuses gets an error, and the next one is stored", async () => {
  const { nats, url } = await startStream();
  await (await manage(nats.address)).streams.add({ name: "SITE", subjects: [Sale.name] });
  const device = await Wire.connect((await startReplica(url)).url);
  const other = device.declare(new Neuron("Other", "vend", jsonCodec()));
  expect(await device.publish(other, 1)).toMatchObject({
    op: "error",
    message: expect.stringContaining("no stream captures"),
  });
  expect(await device.publish(device.declare(Sale), 2)).toMatchObject({ op: "ack" });
  expect(await salesIn(nats)).toEqual([2]);
});

test("a full send queue drops no message, and stops no client beyond the send timeout", async () => {
  const { nats, url } = await startStream();
  const ganglia = [await openGanglion(url, { queue: { limit: 2 }, ...quickly })];
  const { plexus, incidents, ...server } = await startServer({}, { ganglia, sendTimeoutMs: 10 });
  const seen: unknown[] = [];
  await plexus.react(Sale, (sale) => void seen.push(sale)).ready;
  await nats.stop();
  await expect.poll(() => incidents).toMatchObject([{ kind: "connection-lost" }]);
  const machine = pageOf(server.url);
  for (const n of numbers(4)) await machine.transmit(Sale, n);
  await expect.poll(() => seen).toEqual(numbers(4));
  await nats.restart();
  await machine.close({ lingerMs: 60_000 });
  expect(await salesIn(nats)).toEqual(numbers(4));
});

test("/health is 503 while the stream's confirmations are overdue", async () => {
  const { nats, url } = await startStream();
  const manager = await manage(nats.address);
  const [{ streams }, jetstream] = [manager, manager.jetstream()];
  await streams.add({ name: "SITE", subjects: ["vend.>"], max_msgs: 1, discard: "new" });
  await jetstream.publish(Sale.name, "1");
  const served = await startServe([url]);
  const status = async () => (await served.request("/health")).status;
  await expect.poll(status).toBe(200);
  const machine = pageOf(served.socketUrl, { token: served.token });
  await machine.transmit(Sale, 2);
  await expect.poll(status).toBe(503);
  expect(await (await served.request("/health")).text()).toContain(`a message of ${Sale.name}`);
  await streams.update("SITE", { max_msgs: -1 });
  await expect.poll(status).toBe(200);
});
