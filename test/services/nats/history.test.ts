/** Histories on both brokers. */
import { readFileSync } from "node:fs";
import { describe, expect, test } from "vitest";
import { jsonCodec } from "../../../src/codec/json.ts";
import { Neuron, openGanglion } from "../../../src/index.ts";
import { until } from "../../../src/testing/until.ts";
import { freePort } from "../../support/free-port.ts";
import {
  fetchAll,
  findSender,
  historyMs,
  idOf,
  numbersBelow,
  plexusOn,
  Reading,
  sendReadings,
} from "../../support/history.ts";
import { namespace } from "../../support/neurons.ts";
import { startMosquitto } from "../mqtt/broker.ts";
import { startServer } from "./server.ts";

const manual = readFileSync("docs/permissions.md", "utf8");
const blockOf = (start: string) => manual.slice(manual.indexOf(`\n${start}`)).split("```")[0];

const brokers = {
  async NATS({ isSmall = false, hasUsers = false } = {}) {
    const users = hasUsers ? blockOf("authorization {").replaceAll(/\$\w+_PASSWORD/g, "test") : "";
    const server = await startServer({ configuration: isSmall ? "max_payload: 1024" : users });
    return { server, url: `nats://${server.address}` };
  },
  async MQTT({ isSmall = false, hasUsers = false } = {}) {
    const server = await startMosquitto({
      ...(isSmall && { configuration: "max_packet_size 2048" }),
      ...(hasUsers && { users: { display: "test", dial: "test" }, acl: blockOf("user display") }),
    });
    return { server, url: server.url };
  },
};

describe.each(Object.entries(brokers))("%s", (_, start) => {
  test("a sensor goes on through an outage that fills its queue, and has every reading", async () => {
    const { server, url } = await start();
    const sensor = await plexusOn(url);
    await sensor.ready(Reading);
    await server.stop();
    await until("it is offline", () => sensor.internals.host.ganglia()[0].isOffline);
    await sendReadings(sensor, 3_000);
    expect(sensor.stats().dropped).toEqual({ "queue-full": 2_000 });
    await server.restart();
    const reader = await plexusOn(url);
    expect((await fetchAll(reader, await findSender(reader))).sequences).toEqual(
      numbersBelow(3_000),
    );
  });

  test("parts fit a small limit between two bridges, and reach no subscriber there", async () => {
    const { url } = await start({ isSmall: true });
    const [near, far] = [await freePort(), await freePort()].map(
      (port) => `pair://127.0.0.1:${port}`,
    );
    const sensor = await plexusOn();
    await sendReadings(sensor, 3_000);
    for (const each of [near, far]) await (await plexusOn(`${each}?bind`, url)).adapt(Reading.name);
    sensor.infuse(await openGanglion(near));
    const seen = [];
    await (await plexusOn(url)).reactRaw(">", (_bytes, { topic }) => void seen.push(topic)).ready;
    const reader = await plexusOn(far);
    expect((await fetchAll(reader, await findSender(reader))).sequences).toEqual(
      numbersBelow(3_000),
    );
    expect(seen).toEqual([]);
  });

  test("the manual's read-only user fetches from its write-only user", async () => {
    const { url } = await start({ hasUsers: true });
    const join = async (user: string) =>
      plexusOn(await openGanglion(url, { user, password: "test" }));
    const SetPoint = new Neuron("SetPoint", namespace, jsonCodec(), { keep: "room", historyMs });
    const [dial, display] = [await join("dial"), await join("display")];
    await sendReadings(dial, 3, SetPoint);
    const state = display.state(SetPoint);
    await until("it has the value", () => state.entry("koji") !== undefined);
    expect((await fetchAll(display, idOf(dial), { topic: SetPoint.name })).sequences).toEqual([
      0, 1, 2,
    ]);
    expect([...dial.reported, ...display.reported]).toEqual([]);
  });
});

test.each([
  ["reader may not read", "reader", "subscribe"],
  ["sensor may not write", "sensor", "publish"],
])("nothing is fetched if the %s the values", async (_, limited, action) => {
  const denial = `permissions: { ${action}: { deny: "$plexo.${Reading.name}.$values.*" } }`;
  const users = ["reader", "sensor"].map(
    (user) => `{ user: ${user}, password: test, ${user === limited ? denial : ""} }`,
  );
  const { address } = await startServer({
    configuration: `authorization { users: [${users.join()}] }`,
  });
  const join = async (user: string) =>
    plexusOn(await openGanglion(`nats://${address}`, { user, password: "test" }));
  await sendReadings(await join("sensor"), 3);
  const reader = await join("reader");
  await expect(fetchAll(reader, await findSender(reader))).rejects.toMatchObject({
    reason: "unheard",
  });
});
