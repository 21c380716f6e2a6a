/** What a handler with `kept: true` gets when a value's copy arrives before its message. */
import { cpSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { Neuron } from "plexo";
import { jsonCodec } from "plexo/json";
import { expect, onTestFinished, test } from "vitest";
import { Relay } from "../../support/relay.ts";
import { startProgram, startStream, Target } from "./settings-site.ts";

const Limit = new Neuron("Limit", "dev.brewery", jsonCodec(), { keep: true, durable: true });

test.each([
  ["with keys", Target],
  ["without keys", Limit],
])("a handler skips the messages that a copy has overtaken, %s", async (_, type) => {
  const directory = mkdtempSync(join(tmpdir(), "plexo-copy-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const [store, copy] = [join(directory, "writer"), join(directory, "copy")];
  const { nats, plainUrl } = await startStream();
  const relay = await Relay.open();
  onTestFinished(() => relay.close());
  relay.target = { host: "127.0.0.1", port: Number(nats.address.split(":")[1]) };
  const writer = await startProgram(`nats://127.0.0.1:${relay.address.port}`, { store });
  const set = (degrees: number) => writer.plexus.transmit(type, { tank: "A", degrees });
  const { plexus } = await startProgram(plainUrl);
  const [messages, handled] = [[], []];
  await plexus.react(type, ({ degrees }) => void messages.push(degrees)).ready;
  await plexus.react(type, ({ degrees }) => void handled.push(degrees), { kept: true }).ready;
  await set(1);
  await expect.poll(() => handled).toEqual([1]);

  const release = relay.hold();
  await set(2);
  await set(3);
  cpSync(store, copy, { recursive: true, filter: (path) => !basename(path).includes("lock") });
  await startProgram(plainUrl, { store: copy });
  await expect.poll(() => handled).toEqual([1, 3]);
  release();
  await expect.poll(() => messages).toEqual([1, 2, 3]);
  await set(4);
  await expect.poll(() => handled).toContain(4);
  expect(handled).toEqual([1, 3, 4]);
});
