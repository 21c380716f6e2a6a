/** A reply follows the messages of its handler, also if they fill the connection. */
import { openGanglion, Plexus } from "plexo";
import { connect as connectClient } from "plexo/client";
import { describe, expect, onTestFinished, test } from "vitest";
import { freePort } from "../../support/free-port.ts";
import { ownMesh } from "../../support/mesh-world.ts";
import { NatsServer } from "../../support/nats-server.ts";
import { setUpNatsServer } from "../../support/set-up/nats-server.ts";
import { startMosquitto } from "../mqtt/broker.ts";
import { image, upTo } from "./fill.ts";
import { a, Cool, type Reading, Sample } from "./types.ts";
import { listenForClients } from "./ways.ts";

type Urls = readonly [responder: string, requester: string];
type Handler = (rig: Plexus) => Promise<Reading> | Reading | AsyncIterable<Reading>;

const patient = { timeoutMs: 60_000 };
const values = upTo(40);

async function meshUrls(): Promise<Urls> {
  const port = await freePort();
  const url = `mesh://${ownMesh().name}?interface=127.0.0.1&discovery=off`;
  return [`${url}&port=${port}`, `${url}&port=0&peers=127.0.0.1:${port}`];
}

const transports: Record<string, () => Promise<Urls>> = {
  mesh: meshUrls,
  async pair() {
    const port = await freePort();
    return [`pair://127.0.0.1:${port}?bind`, `pair://127.0.0.1:${port}`];
  },
  async WebSocket() {
    const port = await freePort();
    return [`ws://127.0.0.1:${port}?bind`, `ws://127.0.0.1:${port}`];
  },
  async NATS() {
    const server = await NatsServer.start((await setUpNatsServer()).file);
    onTestFinished(() => server[Symbol.asyncDispose]());
    return [`nats://${server.address}`, `nats://${server.address}`];
  },
  async MQTT() {
    const { url } = await startMosquitto();
    return [url, url];
  },
};

async function open(...urls: string[]): Promise<Plexus> {
  const plexus = new Plexus({ ganglia: await Promise.all(urls.map((url) => openGanglion(url))) });
  onTestFinished(() => plexus.close({ lingerMs: 0 }));
  return plexus;
}

/** Connects a responder and a requester that subscribes to its images. */
async function connect([rigUrl, stationUrl]: Urls, handler: Handler) {
  const rig = await open(rigUrl);
  const station = await open(stationUrl);
  const received: number[] = [];
  await station.react(Sample, ({ value }) => void received.push(value)).ready;
  await rig.answer(Cool, () => handler(rig)).ready;
  await rig.ready(Sample);
  return { rig, station, received };
}

async function publish(rig: Plexus, count = values.length): Promise<Reading> {
  for (const value of upTo(count)) await rig.transmit(Sample, image(value), patient);
  return a;
}

async function* stream(): AsyncIterable<Reading> {
  yield* values.map(image);
}

async function expectStreamed(station: Plexus): Promise<void> {
  const parts: unknown[] = [];
  for await (const { value, error } of station.askAll(Cool, a, patient)) {
    parts.push(error ?? value?.value);
  }
  expect(parts).toEqual(values);
}

describe.each(Object.entries(transports))("%s", (_, urlsOf) => {
  test("a reply follows a burst", async () => {
    const { station, received } = await connect(await urlsOf(), publish);
    await station.ask(Cool, a, patient);
    expect(received).toEqual(values);
  });

  test("a streamed reply arrives whole", async () => {
    await expectStreamed((await connect(await urlsOf(), stream)).station);
  });
});

test("a reply follows messages that its handler has awaited all at once", async () => {
  const { station, received } = await connect(await meshUrls(), (rig) =>
    Promise.all(values.map((value) => rig.transmit(Sample, image(value)))).then(() => a),
  );
  await station.ask(Cool, a, patient);
  expect(received).toEqual(values);
});

test("a client's reply follows its burst, and its streamed reply arrives whole", async () => {
  const station = await open();
  const entrance = await listenForClients(station);
  onTestFinished(() => entrance.close());
  const client = connectClient(entrance.urlThrough(entrance.port));
  onTestFinished(() => client.close({ lingerMs: 0 }));
  const received: number[] = [];
  await station.react(Sample, ({ value }) => void received.push(value)).ready;
  const responder = client.answer(Cool, async () => {
    for (const value of values) await client.transmit(Sample, image(value));
    return a;
  });
  await responder.ready;
  await station.ask(Cool, a, patient);
  expect(received).toEqual(values);
  responder.unsubscribe();
  await client.answer(Cool, stream).ready;
  await expectStreamed(station);
});

test.each(["mesh", "WebSocket"])(
  "through a bridge from %s, a reply follows a burst, and a stream arrives whole",
  async (name) => {
    const [near, far] = [await transports[name](), await meshUrls()];
    const bridge = await open(near[1], far[0]);
    await Promise.all([Sample, Cool.asked, Cool.answered].map(async (type) => bridge.adapt(type)));
    let handler: Handler = publish;
    const { station, received } = await connect([near[0], far[1]], (rig) => handler(rig));
    await bridge.ready(Sample, { receivers: 1 });
    await station.ask(Cool, a, patient);
    expect(received).toEqual(values);
    handler = stream;
    await expectStreamed(station);
  },
);
