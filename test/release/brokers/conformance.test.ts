/** Both brokers pass the ganglion suite with the manual's permissions, and 80 ms away. */
import { afterAll, inject } from "vitest";
import type { Capabilities } from "../../../src/testing/ganglion-cases.ts";
import { testGanglia } from "../../support/ganglion-suite.ts";
import { Mosquitto } from "../../support/mosquitto.ts";
import { MosquittoWorld } from "../../support/mosquitto-world.ts";
import { NatsServer } from "../../support/nats-server.ts";
import { NatsWorld } from "../../support/nats-world.ts";
import { permissionsOf } from "../../support/permissions.ts";
import { setUpMosquitto } from "../../support/set-up/mosquitto.ts";
import { StrictFront } from "../../support/strict-front.ts";

const capabilities: Capabilities = {
  external: true,
  hearsItself: false,
  reliable: true,
  ordered: true,
  manyPeers: true,
  bringsAll: false,
  carriesIds: true,
  carriesMarks: true,
  carriesTalk: true,
  knowsReceivers: false,
  backPressure: false,
  oneStream: false,
  peersVanish: true,
};

/** The suite's topics have up to six parts, and each case has its own prefix. */
const topics = [1, 2, 3, 4, 5, 6].map((count) => Array(count).fill("*").join("."));
const rolesFor = (all: string[]) => ({
  sends: all,
  reads: all,
  asks: [[all[0], all[0]]],
  answers: [[all[0], all[0]]],
});

const forNats = permissionsOf("NATS", rolesFor(topics.map((topic) => `*.${topic}`)));
const users = [{ user: "plant" }, { user: "guest", permissions: forNats }];
const server = await NatsServer.start(inject("natsServer"), {
  configuration: `max_payload: 2MB\nauthorization { users: ${JSON.stringify(users)} }`,
});
const configuration = "max_queued_messages 0";
const broker = await Mosquitto.start(await setUpMosquitto(), { configuration });
const { publish, subscribe } = permissionsOf("MQTT", rolesFor(topics));
const front = await StrictFront.open(broker.port, () => ({
  publish: publish.map((filter) => `+/${filter}`),
  subscribe: subscribe.map((filter) => `+/${filter}`),
}));
afterAll(async () => {
  front[Symbol.dispose]();
  await Promise.all([server, broker].map((each) => each[Symbol.asyncDispose]()));
});

/** Four hundred round trips would exceed the time of a case. */
const fewRoundTrips = /^(?!.*two hundred rounds)/;
const natsWorld = (options) => (given) => new NatsWorld(server, given, undefined, options).opened();
testGanglia([
  { name: "NATS with a login", capabilities, makeWorld: natsWorld({ user: "guest" }) },
  {
    name: "MQTT with a login on a strict broker",
    capabilities,
    makeWorld: (given) => MosquittoWorld.open(front, given, 0, { user: "guest" }),
  },
]);
testGanglia([
  {
    name: "NATS far away",
    capabilities,
    isVariant: true,
    only: fewRoundTrips,
    makeWorld: natsWorld({ user: "plant", delayMs: 80 }),
  },
  {
    name: "MQTT far away",
    isVariant: true,
    only: fewRoundTrips,
    capabilities,
    makeWorld: (given) => MosquittoWorld.open(broker, given, 0, { delayMs: 80 }),
  },
]);
