/**
 * A broker that drops packets. A proxy before mosquitto drops them, because a socket on loopback takes
 * megabytes before mosquitto would. test/release/mqtt-bursts/ has the real overflow.
 */
import { once } from "node:events";
import { connect, createServer } from "node:net";
import { Reading, routeIn } from "plexo/mqtt";
import { expect, onTestFinished, test } from "vitest";
import { openBroker } from "../../../src/brokers/mqtt/open-broker.ts";
import { Count, countsAt, countTopic, join, plainClient } from "./clients.ts";
import { startHouse } from "./house.ts";

const types = { publish: 3, puback: 4, suback: 9, unsuback: 11, pingresp: 13 };

/** @param drops Gets the first byte of each packet from the broker. */
async function startLossyHouse(drops: (head: number) => boolean) {
  const house = await startHouse();
  const proxy = createServer({ noDelay: true }, (near) => {
    const far = connect({ host: "127.0.0.1", port: house.broker.port, noDelay: true });
    for (const socket of [near, far])
      socket.on("error", () => {}).on("close", () => [near.destroy(), far.destroy()]);
    near.pipe(far);
    let rest = Buffer.alloc(0);
    far.on("data", (data) => {
      rest = Buffer.concat([rest, data]);
      while (rest.length >= 2) {
        // No packet here has more than two bytes of length.
        const length = rest[1] < 128 ? 2 + rest[1] : 3 + (rest[1] & 127) + 128 * (rest[2] ?? 1);
        if (rest.length < length) break;
        if (!drops(rest[0])) near.write(rest.subarray(0, length));
        rest = rest.subarray(length);
      }
    });
  });
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void proxy.close());
  return { ...house, url: `mqtt://127.0.0.1:${proxy.address().port}` as const };
}

/** Passes only the first retained messages after each SUBACK. */
function cutAfter(countMax: number) {
  let count = 0;
  return (head: number): boolean => {
    if (head >> 4 === types.suback) count = 0;
    return head >> 4 === types.publish && head % 2 === 1 && ++count > countMax;
  };
}

function dropFirst(type: keyof typeof types, count = 1) {
  let left = count;
  return (head: number): boolean => head >> 4 === types[type] && left-- > 0;
}

const padding = "x".repeat(1_000);
const range = (length: number) => Array.from({ length }, (_, index) => index);

test.each([
  [["sensor", "number"], 40, 0],
  [["sensor"], 30, 1],
])("40 configs of %j, of which the broker sends 30 at once", async (platforms, size, lost) => {
  const { url, announce } = await startLossyHouse(cutAfter(30));
  const config = { stat_t: "state", cmd_t: "set", unit_of_meas: "W", padding };
  for (const index of range(40))
    await announce(`${platforms[index % platforms.length]}/e${index}`, config);
  const { plexus, ganglion, incidents } = await join(`${url}?discover`);
  const readings = plexus.state(Reading);
  expect((await readings.ready).isComplete).toBe(false);
  expect([...readings.keys()].length).toBe(size);
  expect(ganglion.stats().dropped.lost ?? 0).toBe(lost);
  expect(incidents.map(({ message }) => /max_queued_messages/.test(message))).toEqual(
    range(lost).map(() => true),
  );
});

test("a route reports a replay that is cut", async () => {
  const { url, retain } = await startLossyHouse(cutAfter(30));
  for (const index of range(40)) await retain(`count/${index}`, padding);
  const routes = [routeIn("count/+", Count, { read: () => 1 })];
  const { incidents } = await join(url, { routes });
  await expect.poll(() => incidents[0]?.message).toMatch(/of count\/\+.*max_queued_messages/);
});

test("while a long replay is checked, each message arrives once", async () => {
  const { broker: server, retain } = await startHouse();
  for (const index of range(40)) await retain(`a/${index}`, padding);
  const broker = await openBroker(server.url);
  onTestFinished(() => broker.close());
  const { client } = await plainClient(server.url);
  const [replays, live] = [[], []];
  let sentCount = 0;
  const timer = setInterval(() => live.length > 0 && client.publish("a/0", `${sentCount++}`), 0);
  onTestFinished(() => clearInterval(timer));
  const { ready } = broker.subscribe("a/+", ({ topic, payload, isReplay }) => {
    if (!isReplay) live.push(Number(Buffer.from(payload)));
    else if (replays.push(topic) === 1) client.publish("a/0", `${sentCount++}`);
  });
  await ready;
  clearInterval(timer);
  await expect.poll(() => live).toEqual(range(sentCount));
  expect(replays.length).toBe(40);
});

/** The cases run at once, because each waits for seconds. */
test("no wait for a dropped acknowledgement is unlimited", async () => {
  const retained = async (type: keyof typeof types) => {
    const { url, retain } = await startLossyHouse(dropFirst(type, 2));
    for (const name of ["a", "b"]) await retain(name, "1");
    const broker = await openBroker(url);
    onTestFinished(() => broker.close());
    const topics = new Set();
    const all = ["a", "b"].map((name) => broker.subscribe(name, ({ topic }) => topics.add(topic)));
    await Promise.all(all.map(({ ready }) => ready));
    expect([...topics]).toEqual(["a", "b"]);
  };
  const own = async (type: keyof typeof types, dropped: object) => {
    const { url, send } = await startLossyHouse(dropFirst(type));
    const member = await join(`${url}?qos=1`, { heartbeatMs: Infinity });
    const counts = await countsAt(member);
    await member.plexus.transmit(Count, 1);
    await member.plexus.flush();
    await send(countTopic, "2");
    await expect.poll(() => counts).toEqual([1, 2]);
    expect(member.ganglion.stats().dropped).toEqual(dropped);
    return member.incidents.map(({ message }) => message).join();
  };
  const [incident] = await Promise.all([
    own("puback", { unconfirmed: 1 }),
    own("suback", {}),
    own("pingresp", {}),
    retained("suback"),
    retained("unsuback"),
  ]);
  expect(incident).toContain("max_queued_messages");
});
