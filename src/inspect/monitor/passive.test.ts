// @module-tag long
/** Starting or ending a passive tool changes nothing in other programs. */
import { Neuron, openGanglion, Question } from "plexo";
import { jsonCodec } from "plexo/json";
import { expect, test } from "vitest";
import { asPassive } from "../../../src/cli/connect/via.ts";
import { readBufferedText } from "../../../test/support/buffered-text.ts";
import { TestShell } from "../../../test/support/cli/shell.ts";
import {
  Count,
  Door,
  home,
  observeAt,
  startProgram,
  urlOf,
} from "../../../test/support/monitor/observed.ts";
import { sleep, useSimulatedHost } from "../../../test/support/simulated/host.ts";
import { quietPlexus } from "../../../test/support/wired.ts";

useSimulatedHost();

const Stock = new Question(Count, new Neuron("Level", home, jsonCodec()));
const open = async (url: string) => quietPlexus({ ganglia: [await openGanglion(url)] });

test.each(["multicast", "pair"] as const)(
  "over %s, a request waits for its responder although a monitor is there",
  async (transport) => {
    const { program, url } = await startProgram(transport);
    await observeAt(url);
    const reply = program.ask(Stock, 1, { timeoutMs: 10_000 }).catch((error) => error);
    await sleep(3_000);
    (await open(url)).answer(Stock, () => 7);
    expect(await reply).toBe(7);
  },
);

test("a tool with two transports carries no values or offers from one to the other", async () => {
  const urls = [await urlOf("multicast"), await urlOf("multicast")];
  const [cellar, office] = [await open(urls[0]), await open(urls[1])];
  cellar.answer(Stock, () => 7);
  await cellar.transmit(Door, "open");
  const running = office.state(Door);
  const shell = new TestShell();
  const echo = shell.run(
    "echo",
    ">",
    "--kept",
    "--for",
    "5s",
    ...urls.flatMap((url) => ["--via", url]),
  );
  await sleep(1_000);
  const late = (await open(urls[1])).state(Door);
  expect(await late.ready).toEqual({ isComplete: true, missingCount: 0 });
  await expect(office.ask(Stock, 1)).rejects.toMatchObject({ reason: "nobody" });
  expect((await echo).stdout).toContain("open");
  expect([running.size, late.size]).toEqual([0, 0]);
});

test("tools join no queue group, and share no durable position", () => {
  const shell = new TestShell();
  const urls = ["nats://h?group=a", "mqtt://h?qos=1&group=a", "nats://h?stream=S&service=a"];
  expect(asPassive(urls, shell)).toEqual(["nats://h", "mqtt://h?qos=1", "nats://h?stream=S"]);
  expect(readBufferedText(shell.stderr)).toContain("group=a is ignored");
  expect(asPassive(urls, shell, true)[2]).toBe("nats://h?stream=S&service=a");
});
