/** What a user learns who expects a mesh or multicast without a key to reach other machines. */
import { randomUUID } from "node:crypto";
import { Neuron, Plexus, Question } from "plexo";
import { jsonCodec } from "plexo/json";
import { beforeEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { TestShell } from "../../support/cli/shell.ts";
import { freePort } from "../../support/free-port.ts";
import { namespace } from "../../support/neurons.ts";

const Order = new Neuron("Order", namespace, jsonCodec());
const Stock = new Question(Order, new Neuron("Level", namespace, jsonCodec()));
const remedies = /stays on this machine; to reach others, .*PLEXO_KEY=FILE.*\?open/;

beforeEach(() => {
  vi.stubEnv("PLEXO_KEY", "");
  return () => vi.unstubAllEnvs();
});

async function open(url) {
  const plexus = await Plexus.open(url);
  const messages = [];
  plexus.on("incident", ({ message }) => messages.push(message));
  onTestFinished(() => plexus.close());
  return { plexus, messages };
}

describe.each([
  ["mesh", () => `mesh://${randomUUID().slice(0, 8)}`],
  ["multicast", async () => `multicast://239.255.0.0/16:${await freePort()}`],
])("on %s", (_, ownUrl) => {
  test("programs that find each other report nothing", async () => {
    const url = await ownUrl();
    const [cellar, office] = [await open(url), await open(url)];
    await cellar.plexus.answer(Stock, () => 42).ready;
    await office.plexus.ready(Order);
    expect(await office.plexus.ask(Stock, 1)).toBe(42);
    expect([...cellar.messages, ...office.messages]).toEqual([]);
  });

  test("ready's warning and the error nobody name the remedies", async () => {
    const { plexus, messages } = await open(await ownUrl());
    await expect(plexus.ask(Stock, 1)).rejects.toMatchObject({
      reason: "nobody",
      message: expect.stringMatching(remedies),
    });
    plexus.ready(Order).catch(() => {});
    await expect.poll(() => messages.join(), { timeout: 20_000 }).toMatch(remedies);
  });

  test("a user who has chosen loopback gets no remedy", async () => {
    const { plexus } = await open(`${await ownUrl()}?interface=127.0.0.1`);
    await expect(plexus.ask(Stock, 1)).rejects.toThrow(/only reacts and transmits$/);
  });

  test.each([
    ["why", Order.name],
    ["ls"],
    ["send", Order.name, "1", "--wait", "100ms"],
    ["ask", Order.name, "1", "--timeout", "2s"],
  ])("plexo %s names the remedies", async (...args) => {
    const { stdout, stderr } = await new TestShell().run(...args, "--via", await ownUrl());
    expect(stdout + stderr).toMatch(remedies);
  });
});

test("plexo doctor names the remedies", async () => {
  const { stdout } = await new TestShell().run("doctor");
  expect(stdout).toMatch(/stay on this machine.*PLEXO_KEY=FILE.*\?open/);
});
