/** Requests between plexuses, and with paho in both directions. */
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { promisify } from "node:util";
import { AnswerError, Neuron, Question } from "plexo";
import { jsonCodec } from "plexo/json";
import { expect, onTestFinished, test } from "vitest";
import { TestShell } from "../../support/cli/shell.ts";
import { endWithUs } from "../../support/end-with-us.ts";
import { block } from "../../support/requests/network.ts";
import { setUpPaho } from "../../support/set-up/paho.ts";
import { startMosquitto } from "./broker.ts";
import { brewery, Count, countTopic, join, plainClient } from "./clients.ts";

const Doubled = new Neuron("Doubled", brewery, jsonCodec<number>());
const Double = new Question(Count, Doubled);
const patient = { timeoutMs: 60_000 };
const script = "test/services/interop/peers/paho/requests_peer.py";

/** Two responders. Returns the values that they have handled. */
async function answerTwice(url) {
  const handled = [];
  for (const { plexus } of [await join(url), await join(url)]) {
    await plexus.answer(Double, (count) => {
      handled.push(count);
      if (count < 0) throw new AnswerError("no\nnegatives", { status: 400 });
      return 2 * count;
    }).ready;
    await plexus.flush();
  }
  return handled;
}

test.each(["", "?qos=1", "?group=all"])(
  "each request of a plexus runs once, with %j",
  async (query) => {
    const url = `${(await startMosquitto()).url}${query}`;
    const handled = await answerTwice(url);
    const { plexus } = await join(url);
    const counts = Array.from({ length: 100 }, (_, index) => index);
    const replies = await Promise.all(counts.map((count) => plexus.ask(Double, count, patient)));
    expect(replies).toEqual(counts.map((count) => 2 * count));
    expect(handled.toSorted((a, b) => a - b)).toEqual(counts);
  },
);

test("a request without any subscriber fails as nobody", async () => {
  const { plexus } = await join((await startMosquitto()).url);
  await expect(plexus.ask(Double, 1, patient)).rejects.toMatchObject({ reason: "nobody" });
  await expect(plexus.ask(Double, 1, { ...patient, subject: "a/b" })).rejects.toMatchObject({
    reason: "nobody",
  });
});

test("paho gets one reply or error for each request, with its correlation data", async () => {
  const [{ python }, { url, port }] = await Promise.all([setUpPaho(), startMosquitto()]);
  const handled = await answerTwice(url);
  const { stdout } = await promisify(execFile)(python, [script, "ask", `${port}`, countTopic], {
    timeout: 60_000,
  });
  const replies = stdout
    .trim()
    .split("\n")
    .sort()
    .map((line) => JSON.parse(line));
  expect(replies).toMatchObject([
    { to: "first", payload: "42" },
    { to: "second", "Plexo-Error": "no negatives", "Plexo-Error-Code": "400" },
  ]);
  expect(handled.toSorted((a, b) => a - b)).toEqual([-1, 21]);
});

test("paho replies to ask, with and without match, and to the command", async () => {
  const [{ python }, { url, port }] = await Promise.all([setUpPaho(), startMosquitto()]);
  const child = spawn(python, [script, "answer", `${port}`, countTopic], {
    stdio: ["ignore", "pipe", "inherit"],
  });
  endWithUs(child);
  onTestFinished(() => void child.kill());
  await once(child.stdout, "data");
  const { plexus } = await join(url);
  expect(await plexus.ask(Double, 1, patient)).toBe(2);
  expect(await plexus.ask(Double, 2, { ...patient, match: (reply) => reply === 4 })).toBe(4);
  expect(await plexus.ask(Double, 3, { ...patient, subject: countTopic })).toBe(6);
  const { stdout } = await new TestShell().run("ask", countTopic, "4", "--via", url);
  expect(stdout).toContain("8");
});

test("a 3.1.1 client publishes a request, and subscribes to the reply's type", async () => {
  const { url } = await startMosquitto();
  const { plexus } = await join(url);
  await plexus.answer(Double, (count) => 2 * count).ready;
  const { client, packets } = await plainClient(url, { protocolVersion: 4 });
  await client.subscribeAsync("dev/brewery/Doubled/json");
  client.publish(countTopic, "5");
  await expect.poll(() => packets.map(({ payload }) => payload.toString())).toEqual(["10"]);
});

test("a reply that repeats its response topic is no request, and a wildcard in one breaks nothing", async () => {
  const { url } = await startMosquitto();
  const { plexus, incidents } = await join(url);
  await plexus.answer(Double, (count) => 2 * count).ready;
  await plexus.flush();
  const { client, packets } = await plainClient(url);
  await client.subscribeAsync([countTopic, "back"], { qos: 0, nl: true });
  for (const responseTopic of [countTopic, "a/+", "back"])
    client.publish(countTopic, "5", { properties: { responseTopic } });
  await expect.poll(() => packets.map(({ topic }) => topic)).toEqual(["back"]);
  expect(incidents).toMatchObject([{ reason: "malformed" }]);
});

test("a request whose message expiry passes while the responder is busy does not start", async () => {
  const { url } = await startMosquitto();
  const { plexus } = await join(url);
  const handled = [];
  const handler = (count) => {
    if (handled.push(count) === 1) block(1_700);
    return count;
  };
  await plexus.answer(Double, handler).ready;
  await plexus.flush();
  const { client, packets } = await plainClient(url);
  await client.subscribeAsync("back");
  const properties = { responseTopic: "back" };
  client.publish(countTopic, "1", { properties });
  client.publish(countTopic, "2", { properties: { ...properties, messageExpiryInterval: 1 } });
  client.publish(countTopic, "3", { properties });
  await expect.poll(() => packets).toHaveLength(3);
  expect(handled).toEqual([1, 3]);
});
