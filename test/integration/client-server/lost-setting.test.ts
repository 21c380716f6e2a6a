/** A server stores no value that would leave the followers of a setting without one. */
import { randomUUID } from "node:crypto";
import { Neuron, Plexus } from "plexo";
import { connect } from "plexo/client";
import { jsonCodec } from "plexo/json";
import { expect, onTestFinished, test } from "vitest";
import { z } from "zod";
import { makeFolder, startServe } from "../../support/console/running-serve.ts";

const setPoint = (max, unit = "°C") =>
  new Neuron(
    "SetPoint",
    "dev.brewery",
    jsonCodec(z.object({ tank: z.string(), degrees: z.number().max(max).meta({ unit }) })),
    { keep: "tank", durable: true },
  );
const [UpTo40, UpTo30, Fahrenheit] = [setPoint(40), setPoint(30), setPoint(40, "°F")];
const topic = UpTo40.name;
const at = (degrees) => ({ tank: "A", degrees });
const refusal = /follow dev\.brewery\.SetPoint\.json would refuse this: .*degrees/;

/** A server that has stored 12 °C. */
async function openSite() {
  const file = makeFolder();
  const via = `mesh://${randomUUID().slice(0, 8)}`;
  const flags = ["--store", file("store"), "--read-token-file", file("read")];
  const served = await startServe([via, ...flags]);
  const join = (token = served.token) => {
    const client = connect(served.socketUrl, { token });
    client.on("incident", () => {});
    onTestFinished(() => client.close());
    return client;
  };
  const script = join();
  await script.transmit(UpTo40, at(12));
  const post = (degrees) => served.json(`/topics/${topic}`, at(degrees));
  /** Resolves when the server knows the follower. */
  async function follow(program, type) {
    const state = program.state(type);
    await expect.poll(() => state.fresh("A")).toEqual(at(12));
    return state;
  }
  const stored = async () => (await served.json(`/state/${topic}/A`)).value;
  return { served, via, join, script, post, follow, stored };
}

test("a post, the console and a client cannot take the setting from its only follower", async () => {
  const { served, join, script, post, follow, stored } = await openSite();
  const state = await follow(join(), UpTo30);
  expect(await post(35)).toMatchObject({ status: 422, detail: expect.stringMatching(refusal) });
  await expect(served.call("send", { topic, json: JSON.stringify(at(35)) })).rejects.toThrow(
    refusal,
  );
  await expect(script.transmit(UpTo40, at(35))).rejects.toThrow(refusal);
  await expect(script.transmit(Fahrenheit, at(20))).rejects.toThrow(refusal);
  expect([await stored(), state.fresh("A")]).toEqual([at(12), at(12)]);

  // A checked save and an unchecked one keep their order.
  await Promise.all([script.transmit(UpTo40, at(20)), script.transmit(UpTo30, at(21))]);
  expect(await stored()).toEqual(at(21));
});

test("a client cannot take the setting from a plexus", async () => {
  const { served, via, script, follow, stored } = await openSite();
  const thermostat = await Plexus.open(via, { name: "thermostat" });
  onTestFinished(() => thermostat.close());
  await follow(thermostat, UpTo30);
  await expect
    .poll(() => served.json("/topics"))
    .toMatchObject([{ subscribers: expect.arrayContaining(["thermostat"]) }]);
  await expect(script.transmit(UpTo40, at(35))).rejects.toThrow(refusal);
  expect(await stored()).toEqual(at(12));
});

test("a plexus that accepts any unit prevents no save", async () => {
  const { served, via, script, follow, stored } = await openSite();
  const thermostat = await Plexus.open(via, { name: "thermostat" });
  onTestFinished(() => thermostat.close());
  const options = { keep: "tank", durable: true, mismatch: "accept" };
  await follow(thermostat, new Neuron("SetPoint", "dev.brewery", Fahrenheit.codec, options));
  await expect
    .poll(() => served.json("/topics"))
    .toMatchObject([{ subscribers: expect.arrayContaining(["thermostat"]) }]);
  await script.transmit(UpTo40, at(35));
  expect(await stored()).toEqual(at(35));
});

test("a read-only follower, or one of several writers, only causes a warning", async () => {
  const { served, join, post, follow, stored } = await openSite();
  await follow(join(served.reader.token), UpTo30);
  const warnings = [expect.stringContaining("will refuse this")];
  await expect.poll(() => post(35)).toMatchObject({ warnings });
  expect(await stored()).toEqual(at(35));
  await post(12);
  await follow(join(), UpTo40);
  await follow(join(), UpTo30);
  await expect.poll(() => post(36)).toMatchObject({ warnings });
  expect(await stored()).toEqual(at(36));
});
