/** What `plexo why` says beside `plexo serve` and its clients. */
import { randomUUID } from "node:crypto";
import { setTimeout } from "node:timers/promises";
import { Neuron } from "plexo";
import { connect } from "plexo/client";
import { msgpackCodec } from "plexo/msgpack";
import { expect, onTestFinished, test } from "vitest";
import { startServe } from "../../support/console/running-serve.ts";
import {
  brewery,
  findingsOf,
  keepSending,
  openMember,
  Temperature,
  topic,
} from "../../support/why/network.ts";

async function openSite() {
  const url = `mesh://why-${randomUUID().slice(0, 8)}`;
  const serve = await startServe([url]);
  const office = await openMember("office", url);
  const got: unknown[] = [];
  await office.react(Temperature, (each) => void got.push(each)).ready;
  return { url, serve, got };
}

test("a client's message that arrived before the observation is not lost", async () => {
  const { url, serve, got } = await openSite();
  const page = connect(serve.socketUrl, { name: "page", token: serve.token });
  onTestFinished(() => page.close());
  await expect.poll(() => page.transmit(Temperature, 11).then(() => got.length)).not.toBe(0);
  // A send time that is this much later than the last arrival looks like a loss.
  await setTimeout(3_000);
  const findings = [];
  await expect
    .poll(async () => (findings.push(...(await findingsOf(topic, url))), findings))
    .toContainEqual(expect.objectContaining({ cause: "idle" }));
  expect(findings.filter(({ cause }) => cause === "connection")).toEqual([]);
});

test("a sender with another codec is named, although the server receives its messages", async () => {
  const { url } = await openSite();
  keepSending(await openMember("cellar", url));
  const shed = await openMember("shed", url);
  const Packed = new Neuron("Temperature", brewery, msgpackCodec());
  const timer = setInterval(() => void shed.transmit(Packed, 11).catch(() => {}), 50);
  onTestFinished(() => clearInterval(timer));
  const arrives = expect.objectContaining({ cause: "arrives" });
  await expect.poll(() => findingsOf(Packed.name, url)).toContainEqual(arrives);
  await expect
    .poll(() => findingsOf(topic, url))
    .toContainEqual(
      expect.objectContaining({ cause: "other-codec", text: expect.stringMatching(/^shed sends/) }),
    );
});
