/** Messages that are too long for their stream, or that it does not keep. */
import { expect, test } from "vitest";
import type { NatsStreamOptions } from "../../../src/brokers/nats/index.ts";
import { blobNeuron, countNeuron, sendCounts } from "../../../src/testing/ganglion/fixtures.ts";
import { until } from "../../../src/testing/until.ts";
import { UsageError } from "../../../src/util/errors.ts";
import { join, manage, streamName as name } from "./brewery.ts";
import { type Client, connect, startServer } from "./server.ts";

test.each(["block", "drop-oldest"] as const)(
  "a message that can never fit a stream with %s is rejected, and costs no other one",
  async (whenFull) => {
    const server = await startServer({ jetstream: true });
    const { ganglion } = await join(server, { bytesMax: 20_000, whenFull });
    await sendCounts(ganglion, 5);
    await ganglion.flush();
    // With its headers it is longer than its payload.
    for (const length of [30_000, 19_950]) {
      const sent = ganglion.transmit(blobNeuron, new Uint8Array(length));
      await expect(sent).rejects.toThrow(UsageError);
    }
    await ganglion.transmit(countNeuron, 5);
    await ganglion.flush();
    const { streams } = await manage(server.address);
    expect((await streams.info(name)).state.messages).toBe(6);
    await ganglion.transmit(blobNeuron, new Uint8Array(18_000));
    await ganglion.flush();
    expect((await streams.info(name)).state.last_seq).toBe(7);
  },
);

test("a message that became too long while it waited is refused, and the next one goes", async () => {
  const server = await startServer({ jetstream: true });
  const { streams } = await manage(server.address);
  const config = { name, subjects: ["dev.>"], max_msgs: 1, discard: "new" as const };
  await streams.add(config);
  const { ganglion } = await join(server);
  await sendCounts(ganglion, 1);
  await ganglion.flush();
  await ganglion.transmit(blobNeuron, new Uint8Array(5_000));
  await streams.update(name, { ...config, max_msgs: 2, max_bytes: 4_000 });
  await expect(ganglion.flush()).rejects.toThrow(/refused since the last flush.*too long/);
  expect(ganglion.stats().dropped).toEqual({ refused: 1 });
  await ganglion.transmit(countNeuron, 1);
  await ganglion.flush();
  expect((await streams.info(name)).state.messages).toBe(2);
});

test("who sends to a stream that keeps only what services wait for is told if there is none", async () => {
  const server = await startServer({ jetstream: true });
  const first = await join(server, { keeps: "interest" });
  await first.ganglion.transmit(countNeuron, 1);
  await until("it was told", () => first.incidents.length > 0);
  expect(first.incidents[0]?.message).toMatch(/BREWERY discards all messages.*start the services/);
  const service = await join(server, { service: "billing" });
  await service.ganglion.react(countNeuron, () => {}).ready;
  const second = await join(server);
  await sendCounts(second.ganglion, 2);
  await second.ganglion.flush();
  // The answer would have come by now.
  await second.ganglion.react(countNeuron, () => {}).ready;
  expect(second.incidents).toEqual([]);
});

/** Lets a message fail, and resolves when its dead letter is in the stream. */
async function bury(
  server: Parameters<typeof join>[0],
  options: Omit<NatsStreamOptions, "name">,
  payload: Uint8Array,
): Promise<Client> {
  const service = await join(server, { ...options, service: "billing", attemptsMax: 1 });
  await service.ganglion.reactRaw(blobNeuron.name, () => {
    throw new Error("why ".repeat(1_000));
  }).ready;
  const sender = await join(server);
  await sender.ganglion.transmit(blobNeuron, payload);
  await sender.ganglion.flush();
  const { streams } = await manage(server.address);
  while ((await streams.info(name)).state.last_seq < 2);
  return service;
}

test("a dead letter stays in a stream that keeps only what services wait for", async () => {
  const server = await startServer({ jetstream: true });
  const service = await bury(server, { keeps: "interest" }, Uint8Array.of(7));
  const undertaker = await join(server, { service: "undertaker", from: "all" });
  const got: unknown[] = [];
  await undertaker.ganglion.reactRaw("dead-letter.>", ([first], { delivery }) => {
    got.push([first, delivery?.cause?.slice(0, 7)]);
  }).ready;
  await until("it has come", () => got.length > 0);
  expect(got).toEqual([[7, "why why"]]);
  expect(service.incidents.map(({ kind }) => kind)).not.toContain("connection-failed");
});

test.each([
  ["with a short cause", 7_700],
  ["with what headers there is room for", 7_830],
])("a message nearly as long as the server allows becomes a dead letter, %s", async (_, length) => {
  const server = await startServer({ jetstream: true, configuration: "max_payload: 8000" });
  await bury(server, {}, new Uint8Array(length));
  const undertaker = await join(server, { from: "all" });
  const got: number[] = [];
  await undertaker.ganglion.reactRaw("dead-letter.>", (bytes) => void got.push(bytes.length)).ready;
  await until("it has come", () => got.length > 0);
  expect(got).toEqual([length]);
});

test("a message whose dead letter a work queue does not take stays there", async () => {
  const server = await startServer({ jetstream: true });
  const { streams } = await manage(server.address);
  await streams.add({ name: "WORK", subjects: ["dev.>"], retention: "workqueue" });
  const stream = { name: "WORK", service: "billing", attemptsMax: 1, retryDelaysMs: [10] };
  const { ganglion, incidents } = await connect(server, { stream });
  await ganglion.react(countNeuron, () => {
    throw new Error("no");
  }).ready;
  await ganglion.transmit(countNeuron, 1);
  await until("its loss was reported", () =>
    incidents.some(({ message }) => message.includes("no stream stores")),
  );
  await ganglion.close();
  expect((await streams.info("WORK")).state.messages).toBe(1);
});
