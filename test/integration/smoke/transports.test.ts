/** One message, one snapshot and one request over each transport that needs no broker. */
import { randomUUID } from "node:crypto";
import { Namespace, Neuron, openGanglion, Question } from "plexo";
import { jsonCodec } from "plexo/json";
import { describe, expect, onTestFinished, test } from "vitest";
import * as z from "zod";
import { freePort } from "../../support/free-port.ts";
import { openPlexus } from "../../support/joined.ts";
import { first } from "../../support/pairs.ts";
import { allNeed } from "../../support/platform.ts";
import { SocketFolder } from "../../support/socket-folder.ts";

const brewery = new Namespace("dev.brewery");
const reading = jsonCodec(z.object({ tank: z.string(), celsius: z.number() }));
const Temperature = new Neuron("Temperature", brewery, reading);
const SetPoint = new Neuron("SetPoint", brewery, reading, { keep: ({ tank }) => tank });
const Adjust = new Question(
  new Neuron("Adjust", brewery, reading),
  new Neuron("Adjusted", brewery, reading),
);

/** The URLs of two programs. */
const transports = {
  async pair() {
    const url = `pair://127.0.0.1:${await freePort()}`;
    return [`${url}?bind`, url];
  },
  async "pub/sub"() {
    const [one, other] = [`127.0.0.1:${await freePort()}`, `127.0.0.1:${await freePort()}`];
    return [`pubsub://${one}?peers=${other}`, `pubsub://${other}?peers=${one}`];
  },
  async multicast() {
    const url = `multicast://239.255.0.0/16:${await freePort()}?interface=127.0.0.1`;
    return [url, url];
  },
  mesh() {
    const url = `mesh://${randomUUID().slice(0, 8)}?interface=127.0.0.1&port=0`;
    return [url, url];
  },
  async WebSocket() {
    const url = `ws://127.0.0.1:${await freePort()}`;
    return [`${url}?bind`, url];
  },
};

describe.each(Object.entries(transports))("%s", (_, urlsOf) => {
  exchange(urlsOf);
});

describe("a pair over a Unix-domain socket", () => {
  allNeed("Unix-domain sockets");
  exchange(() => {
    const folder = new SocketFolder();
    onTestFinished(() => folder.remove());
    const url = `pair+ipc://${folder.at("pair").path}`;
    return [`${url}?bind`, url];
  });
});

function exchange(urlsOf) {
  async function open() {
    const plexuses = [];
    for (const url of await urlsOf()) {
      const plexus = openPlexus({ ganglia: [await openGanglion(url)] });
      plexuses.push(plexus);
    }
    return plexuses;
  }

  test("a subscriber gets a message", async () => {
    const [cellar, office] = await open();
    const arrived = first(office, Temperature);
    await cellar.ready(Temperature);
    await cellar.transmit(Temperature, { tank: "A", celsius: 11.4 });
    expect(await arrived).toEqual({ tank: "A", celsius: 11.4 });
  });

  test("a late subscriber gets the last value", async () => {
    const [cellar, office] = await open();
    await cellar.transmit(SetPoint, { tank: "A", celsius: 12 });
    await cellar.transmit(SetPoint, { tank: "A", celsius: 8 });
    const setPoints = office.state(SetPoint);
    await expect.poll(() => setPoints.entry("A")?.value).toEqual({ tank: "A", celsius: 8 });
  });

  test("a request gets its reply", async () => {
    const [cellar, office] = await open();
    cellar.answer(Adjust, ({ tank, celsius }) => ({ tank, celsius: Math.round(celsius) }));
    await office.ready(Adjust.asked);
    const reply = await office.ask(Adjust, { tank: "A", celsius: 7.6 }, { timeoutMs: 60_000 });
    expect(reply).toEqual({ tank: "A", celsius: 8 });
  });
}
