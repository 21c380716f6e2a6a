/** NatsGanglion passes the ganglion suite with a real server. */
import { afterAll, beforeEach, inject } from "vitest";
import { keptCases } from "../../../src/testing/ganglion/kept-cases.ts";
import type { Capabilities } from "../../../src/testing/ganglion-cases.ts";
import { testGanglia } from "../../support/ganglion-suite.ts";
import { NatsServer } from "../../support/nats-server.ts";
import { NatsWorld, type WorldStream } from "../../support/nats-world.ts";
import { paceClockBy } from "./server.ts";

// The suite sends a megabyte, plus headers.
const server = await NatsServer.start(inject("natsServer"), {
  configuration: "max_payload: 2MB",
  jetstream: true,
});
afterAll(() => server[Symbol.asyncDispose]());

// On a broker, `state.ready` resolves after a short silence.
beforeEach(async ({ task }) => {
  if (keptCases.some(({ name }) => task.name.endsWith(name))) await paceClockBy(server);
});

const core: Capabilities = {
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

/** When the stream is full, senders wait. Delivered messages make room for new ones. */
const stream: WorldStream = {
  keeps: "interest",
  whenFull: "block",
  bytesMax: 8 * 1024 * 1024,
  // Longer than a case, because another attempt would change the counts.
  retryDelaysMs: [600_000],
};
const throughStream: Capabilities = { ...core, backPressure: true };

testGanglia([
  {
    name: "NatsGanglion",
    capabilities: core,
    makeWorld: (capabilities) => new NatsWorld(server, capabilities).opened(),
  },
  {
    name: "NatsGanglion with a stream",
    capabilities: throughStream,
    reordersTypes: true,
    makeWorld: (capabilities) => new NatsWorld(server, capabilities, stream).opened(),
  },
]);
