// @module-tag long
/** A program that stands still, as by Ctrl-Z. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import process from "node:process";
import { afterEach, expect, test } from "vitest";
import { freePort } from "../../support/free-port.ts";
import { allNeed } from "../../support/platform.ts";
import { findingsOf, openMember, Temperature, topic } from "../../support/why/network.ts";

const started: (() => Promise<void>)[] = [];

afterEach(async () => {
  for (const stop of started.splice(0)) await stop();
});

/** Starts a program that sends by this transport. */
async function startSender(url: string) {
  const script = `
    import { Namespace, Neuron, openGanglion, Plexus } from "plexo";
    import { jsonCodec } from "plexo/json";
    const plexus = new Plexus({ name: "cellar", ganglia: [await openGanglion("${url}")] });
    plexus.on("incident", () => {});
    const Temperature = new Neuron("Temperature", new Namespace("dev.brewery"), jsonCodec());
    setInterval(() => void plexus.transmit(Temperature, 11), 50);
    console.log("ready");`;
  const child = spawn(process.execPath, ["--input-type=module", "-e", script], {
    stdio: ["ignore", "pipe", "inherit"],
  });
  started.push(async () => {
    const closed = once(child, "close");
    child.kill("SIGKILL");
    await closed;
  });
  await once(child.stdout, "data");
  return child;
}

allNeed("POSIX signals");

test("whoever connects to it learns that it does not answer", async () => {
  const address = `127.0.0.1:${await freePort()}`;
  const child = await startSender(`pubsub://${address}`);
  const url = `pubsub://?peers=${address}`;
  (await openMember("office", url)).react(Temperature, () => {});
  await expect.poll(() => findingsOf(topic, url)).toMatchObject([{ state: "ok" }]);
  child.kill("SIGSTOP");
  await expect
    .poll(async () => (await findingsOf(topic, url))[0])
    .toMatchObject({
      cause: "no-answer",
      state: "wrong",
      text: `The program at ${address} does not answer`,
    });
});

test("on multicast nothing shows it, and that is said", async () => {
  const url = `multicast://239.255.0.0/16:${await freePort()}?interface=127.0.0.1`;
  const child = await startSender(url);
  (await openMember("office", url)).react(Temperature, () => {});
  await expect.poll(() => findingsOf(topic, url)).toMatchObject([{ state: "ok" }]);
  child.kill("SIGSTOP");
  let findings = [];
  const texts = async () => (findings = await findingsOf(topic, url)).map(({ text }) => text);
  await expect.poll(texts).toContain(`None of the programs found has sent ${topic}`);
  expect(findings.map(({ state }) => state)).not.toContain("ok");
  expect(findings.at(-1)).toMatchObject({
    state: "unseen",
    text: expect.stringMatching(/is stopped/),
  });
});
