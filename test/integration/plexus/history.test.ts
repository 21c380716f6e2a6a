/** Fetching a history over real connections. */
import { expect, test } from "vitest";
import { jsonCodec } from "../../../src/codec/json.ts";
import { WebSocketServerGanglion } from "../../../src/ganglion/websocket/server.ts";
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

const pairUrl = async () => `pair://127.0.0.1:${await freePort()}`;

test("a pair without a peer does not block, and a nested reader fetches all", async () => {
  const url = await pairUrl();
  const sensor = await plexusOn(`${url}?bind`);
  await until("it listens", () => !sensor.internals.host.ganglia()[0].isOffline);
  await sendReadings(sensor, 3_000);
  const reader = await plexusOn();
  await plexusOn(url, reader);
  expect((await fetchAll(reader, await findSender(reader))).sequences).toEqual(numbersBelow(3_000));
});

test.each([
  [Reading.name, [0, 1, 2]],
  ["dev.brewery.*.json", [0, 1, 2]],
  ["dev.other.>", "unheard"],
])("through a bridge for %s, the result is %j", async (pattern, expected) => {
  const [near, far] = [await pairUrl(), await pairUrl()];
  await (await plexusOn(`${near}?bind`, `${far}?bind`)).adapt(pattern);
  await sendReadings(await plexusOn(near), 3);
  const reader = await plexusOn(far);
  const fetching = fetchAll(reader, await findSender(reader));
  expect(
    await fetching.then(
      ({ sequences }) => sequences,
      ({ reason }) => reason,
    ),
  ).toEqual(expected);
});

test("a bridge passes the history of a kept type", async () => {
  const urls = [await pairUrl(), await pairUrl()];
  await (await plexusOn(...urls.map((url) => `${url}?bind`))).adapt("dev.>");
  const Kept = new Neuron("Reading", namespace, jsonCodec(), { keep: "room", historyMs });
  const [sensor, reader] = [await plexusOn(urls[0]), await plexusOn(urls[1])];
  await sendReadings(sensor, 3, Kept);
  reader.state(Kept);
  expect((await fetchAll(reader, await findSender(reader))).sequences).toEqual([0, 1, 2]);
});

test("a WebSocket client fetches from another only with the permission receive", async () => {
  const port = await freePort();
  const authorize = (_: unknown, token?: string) => ({ [token]: [Reading], seesNetwork: true });
  await plexusOn(new WebSocketServerGanglion({ bind: { host: "127.0.0.1", port }, authorize }));
  const join = async (token: string) =>
    plexusOn(await openGanglion(`ws://127.0.0.1:${port}`, { token }));
  const [sensor, reader, writer] = await Promise.all(["send", "receive", "send"].map(join));
  await sendReadings(sensor, 3);
  const sender = await findSender(reader);
  expect(sender).not.toBe(idOf(sensor));
  expect((await fetchAll(reader, sender)).sequences).toEqual([0, 1, 2]);
  await expect(fetchAll(writer, await findSender(writer))).rejects.toMatchObject({
    reason: "unheard",
  });
});
