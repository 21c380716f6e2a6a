/** What a sender holds with `historyMs`, and how a fetch ends. */
import { expect, onTestFinished, test, vi } from "vitest";
import {
  fetchAll,
  findSender,
  historyMs,
  idOf,
  numbersBelow,
  plexusOn,
  Reading,
  sendReadings,
} from "../../../test/support/history.ts";
import { namespace } from "../../../test/support/neurons.ts";
import { sleep, useSimulatedHost } from "../../../test/support/simulated/host.ts";
import { encryptedCodec } from "../../codec/encrypted.ts";
import { jsonCodec } from "../../codec/json.ts";
import { ClosedError, Neuron, openGanglion, UsageError } from "../../index.ts";
import { fetchHistory } from "./fetch.ts";

useSimulatedHost();

const pair = "pair://127.0.0.1:5580";
const readingWith = (options: object, codec = jsonCodec()) =>
  new Neuron("Reading", namespace, codec, { historyMs, ...options });

/** A reader that joins after the sensor has sent its readings. */
async function lateReader(count: number, neuron = Reading, urls = [`${pair}?bind`, pair]) {
  const sensor = await plexusOn();
  await sendReadings(sensor, count, neuron);
  sensor.infuse(await openGanglion(urls[0]));
  const reader = await plexusOn(urls.at(-1));
  return { sensor, reader, sender: await findSender(reader) };
}

test.each([0, -1, 1.5, Number.NaN, Number.POSITIVE_INFINITY, "1h"])(
  "historyMs: %s is refused",
  (given) => {
    expect(() => readingWith({ historyMs: given })).toThrow(/historyMs/);
  },
);

test.each(["mesh", "multicast"])(
  "on a %s, a fetch runs no handler",
  { tags: "long" },
  async (scheme) => {
    const { sensor, reader, sender } = await lateReader(2_000, Reading, [
      `${scheme}://?interface=127.0.0.1`,
    ]);
    const handler = vi.fn();
    for (const each of [sensor, reader]) await each.reactRaw(">", handler).ready;
    expect((await fetchAll(reader, sender)).sequences).toEqual(numbersBelow(2_000));
    expect(handler).not.toHaveBeenCalled();
    expect(sensor.stats().dropped).toEqual({});
  },
);

test.each([false, true])(
  "with keep: %s, live and held raw messages have the same time",
  async (keep) => {
    const neuron = readingWith({ keep });
    const { sensor, reader, sender } = await lateReader(1, neuron);
    const live = new Promise((resolve) =>
      reader.react(neuron, (_, { sentAt }) => resolve(sentAt?.getTime())),
    );
    const bytes = Uint8Array.of(0x37);
    await sensor.transmitRaw(Reading.name, bytes);
    const sentAtMs = await live;
    bytes.fill(0);
    const { messages } = await fetchAll(reader, sender, { from: 1 });
    expect(messages).toMatchObject([{ sentAtMs, payload: Uint8Array.of(0x37) }]);
  },
);

test("a message that only a local handler gets is held too", async () => {
  const sensor = await plexusOn();
  sensor.react(Reading, () => {});
  await sendReadings(sensor, 2);
  expect((await fetchAll(sensor, idOf(sensor))).sequences).toEqual([0, 1]);
});

test("withdrawals and marks are no loss", async () => {
  const Kept = readingWith({ keep: "room" });
  const { sensor, reader, sender } = await lateReader(1, Kept);
  sensor.markStale(Kept, "koji");
  await sendReadings(sensor, 1, Kept);
  sensor.withdraw(Kept, "koji");
  const messages = [0, 2].map((sequence) => ({ sequence, key: "koji" }));
  expect((await fetchAll(reader, sender)).batches).toMatchObject([
    { from: 0, to: 3, expired: undefined, messages },
  ]);
});

test("an encrypted type stays encrypted, and has no keys", async () => {
  const codec = encryptedCodec(jsonCodec(), [
    { id: 1, key: crypto.getRandomValues(new Uint8Array(32)) },
  ]);
  const Secret = readingWith({ keep: "room" }, codec);
  const sensor = await plexusOn();
  await sendReadings(sensor, 1, Secret);
  const [{ key, payload }] = (await fetchAll(sensor, idOf(sensor), { topic: Secret.name }))
    .messages;
  expect(key).toBeUndefined();
  expect(codec.decode(payload)).toMatchObject({ room: "koji" });
});

test("ages and expiry ignore a step of the wall clock", async () => {
  const Short = readingWith({ historyMs: 10_000 });
  const { sensor, reader, sender } = await lateReader(2, Short);
  await sleep(6_000);
  await sendReadings(sensor, 1, Short);
  await sleep(6_000);
  const clock = vi.spyOn(Date, "now").mockReturnValue(Date.now() + 3_600_000);
  onTestFinished(() => clock.mockRestore());
  const messages = [{ sequence: 2, ageMs: expect.closeTo(6_000, -2) }];
  expect((await fetchAll(reader, sender)).batches).toMatchObject([{ expired: [0, 1], messages }]);
});

test("the byte limit displaces the oldest messages, with one incident", {
  tags: "long",
}, async () => {
  const sensor = await plexusOn();
  for (let count = 0; count < 12; count++)
    await sensor.transmitRaw(Reading, new Uint8Array(3 * 2 ** 20));
  const { batches, messages } = await fetchAll(sensor, idOf(sensor), { to: 2 });
  expect(batches[0].expired).toEqual([0, 1]);
  expect(messages.map(({ payload }) => payload.length)).toEqual([3 * 2 ** 20]);
  expect(sensor.reported).toMatchObject([{ message: expect.stringContaining("33554432 bytes") }]);
});

test("a range gets the part that exists, or an error", async () => {
  const { reader, sender } = await lateReader(3);
  expect((await fetchAll(reader, sender, { from: 2, to: 9 })).batches).toMatchObject([
    { from: 2, to: 2 },
  ]);
  expect((await fetchAll(reader, sender, { from: 7 })).batches).toEqual([
    { from: 7, to: 6, messages: [] },
  ]);
  for (const range of [{ from: -1 }, { from: 0.5 }, { from: 2, to: 1 }])
    await expect(fetchAll(reader, sender, range)).rejects.toThrow(UsageError);
  await expect(fetchAll(reader, sender, { topic: "dev.Other.json" })).rejects.toThrow(
    "serves no history",
  );
});

test("a fetch outlasts a slow caller, and fails when the sender has gone", {
  tags: "long",
}, async () => {
  const { sensor, reader, sender } = await lateReader(2_000);
  const batches = fetchHistory(reader, { topic: Reading.name, sender, from: 0 });
  const first = await batches.next();
  await sleep(70_000);
  expect((await batches.next()).value.from).toBe(first.value.to + 1);
  await sensor.close();
  await expect(batches.next()).rejects.toMatchObject({ reason: "gone" });
});

test("a fetch ends with its signal, and with its plexus", async () => {
  const reader = await plexusOn();
  const aborter = new AbortController();
  const [aborted, closed] = [aborter.signal, undefined].map((signal) =>
    fetchAll(reader, "0123456789abcdef", { signal }).catch((cause) => cause),
  );
  await sleep(100);
  aborter.abort("enough");
  expect(await aborted).toBe("enough");
  await reader.close();
  expect(await closed).toBeInstanceOf(ClosedError);
});
