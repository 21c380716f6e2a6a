/** With two senders of a key, every reader of a server shows what a plexus shows. */
import { Neuron, Plexus } from "plexo";
import { connect } from "plexo/client";
import { serveHttp } from "plexo/http";
import { jsonCodec } from "plexo/json";
import { PairGanglion } from "plexo/pair";
import { expect, onTestFinished, test } from "vitest";
import * as z from "zod";
import { freePort } from "../../support/free-port.ts";
import { clientOf } from "../http/site.ts";
import { brewery, Celsius, Fahrenheit, startServer } from "./wire.ts";

const topic = Celsius.name;
const versionOf = (codec, options = {}) =>
  new Neuron("Temperature", brewery, codec, { keep: "tank", ...options });
const Untyped = versionOf(jsonCodec());
const Limited = versionOf(
  jsonCodec(z.object({ tank: z.string(), value: z.number().max(30).meta({ unit: "°C" }) })),
);

async function startSite(type: Neuron = Celsius) {
  const types = [type];
  const bind = { host: "127.0.0.1", port: await freePort() };
  const { plexus, url } = await startServer({ types }, { ganglia: [new PairGanglion({ bind })] });
  const gateway = await serveHttp(plexus, "http://127.0.0.1:0?bind", { types });
  onTestFinished(() => gateway.close());
  const readers = [await Plexus.open(`pair://${bind.host}:${bind.port}`), connect(url)];
  const [ofPlexus, ofClient] = readers.map((reader) => {
    reader.on("incident", () => {});
    onTestFinished(() => reader.close({ lingerMs: 0 }));
    return reader.state(type);
  });
  const { call, events } = clientOf(gateway.url);
  const stream = await events(topic);
  const summaryOf = (entry) => `${entry?.value?.value} ${entry?.stale?.reason ?? "fresh"}`;
  return {
    /** Each value has a new sender. */
    send: async (version: Neuron, value: unknown) => {
      const sender = new Plexus({ lingerMs: 0 });
      plexus.infuse(sender);
      await sender.transmit(version, { tank: "A", value });
      return sender;
    },
    expectShown: async (shown: string) => {
      const read = async () => ({
        plexus: summaryOf(ofPlexus.entry("A")),
        client: summaryOf(ofClient.entry("A")),
        state: summaryOf((await call(`/state/${topic}/A`)).json),
        events: summaryOf(stream.findLast(([, { key }]) => key === "A")?.[1]),
        hasGauge: (await call("/metrics")).text.includes("plexo_value{"),
      });
      const hasGauge = shown.endsWith("fresh");
      await expect
        .poll(read)
        .toEqual({ plexus: shown, client: shown, state: shown, events: shown, hasGauge });
    },
  };
}

test("an older mismatch does not take over from a stale value", async () => {
  const { send, expectShown } = await startSite();
  await send(Fahrenheit, 68);
  const sender = await send(Celsius, 20);
  await expectShown("20 fresh");
  await sender.close();
  await expectShown("20 closed");
});

test.each(Object.entries({ Celsius, Limited }))(
  "a mismatch that the type %s refuses leaves the older value stale",
  async (_name, type) => {
    const { send, expectShown } = await startSite(type);
    await send(type, 20);
    await expectShown("20 fresh");
    const sender = await send(Fahrenheit, 68);
    await expectShown("20 unreadable");
    await sender.close();
    await expectShown("20 unreadable");
  },
);

test("an unreadable value does not change the reason of a newer value", async () => {
  const { send, expectShown } = await startSite();
  await send(Fahrenheit, 68);
  await send(Untyped, "warm");
  const last = await send(Celsius, 20);
  await expectShown("20 fresh");
  last.markStale(Celsius, "A");
  await expectShown("20 marked");
});

test("the last value counts if an unreadable one leaves none fresh", async () => {
  const { send, expectShown } = await startSite();
  await send(Celsius, 19);
  await expectShown("19 fresh");
  const second = await send(Untyped, "warm");
  await expectShown("19 unreadable");
  const third = await send(Celsius, 20);
  await expectShown("20 fresh");
  second.markStale(Untyped, "A");
  third.markStale(Celsius, "A");
  await expectShown("20 marked");
});
