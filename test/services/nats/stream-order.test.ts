/** The order of a sender's messages if a stream temporarily refuses some of them. */
import process from "node:process";
import { expect, test } from "vitest";
import { until } from "../../../src/testing/until.ts";
import { join, manage, streamName as name } from "./brewery.ts";
import { startServer } from "./server.ts";

const topic = "dev.plexo.suite.Blob.bytes";

/**
 * Long messages, for which there will be no room, alternating with empty ones, for which there always
 * is.
 */
function lengthsOf(count: number, lengthMin: number): number[] {
  return Array.from({ length: count }, (_, index) => (index % 2 === 0 ? lengthMin + index : 0));
}

test("no message overtakes another one of its topic that a full stream has refused", async () => {
  const server = await startServer({ jetstream: true });
  const full = { keeps: "interest", whenFull: "block", bytesMax: 2_000 } as const;
  const [sender, receiver] = [await join(server, full), await join(server)];
  const got: number[] = [];
  await receiver.ganglion.reactRaw(topic, ({ length }) => void got.push(length)).ready;
  const lengths = lengthsOf(20, 1_200);
  await Promise.all(
    lengths.map((length) => sender.ganglion.transmitRaw(topic, new Uint8Array(length))),
  );
  await until("all have come", () => got.length === lengths.length);
  expect(got).toEqual(lengths);
});

test("messages wait while their account has no storage, and are sent in order from then on", async () => {
  const accounts = `accounts { A { jetstream { max_file: 20000 }, users: [{ user: a, password: a }] } }
no_auth_user: a`;
  const server = await startServer({ jetstream: true, configuration: accounts });
  const { streams } = await manage(server.address);
  await streams.add({ name, subjects: ["dev.plexo.>"] });
  const { ganglion, incidents } = await join(server);
  const lengths = lengthsOf(40, 1_200);
  await Promise.all(lengths.map((length) => ganglion.transmitRaw(topic, new Uint8Array(length))));
  await until("it was refused", () => incidents.length > 0);
  const ends: string[] = [];
  void ganglion.flush().then(() => ends.push("the stream has all"));
  while (ends.length === 0) await streams.purge(name);
  expect(ganglion.stats().dropped).toEqual({});
  expect(incidents.map(({ message }) => message)).toEqual([
    expect.stringMatching(/one message per topic at a time.*resource limits exceeded for account/),
  ]);
});

test("flush waits for earlier messages, but not for later ones that the stream refuses", async () => {
  const server = await startServer({ jetstream: true });
  const full = { keeps: "limits", whenFull: "block", bytesMax: 2_000 } as const;
  const { ganglion } = await join(server, full, { lingerMs: 0 });
  const send = (length: number): Promise<void> =>
    ganglion.transmitRaw(topic, new Uint8Array(length));
  // Shows that the stream takes the topic, so that nothing waits for that any more.
  await send(0);
  await ganglion.flush();
  await send(1_000);
  const flushed = ganglion.flush();
  // By now flush knows what to wait for, but no answer can have arrived, because no socket was read
  // yet.
  await new Promise((resolve) => process.nextTick(resolve));
  await send(1_500);
  await flushed;
  const { streams } = await manage(server.address);
  expect((await streams.info(name)).state.messages).toBe(2);
});
