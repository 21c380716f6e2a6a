/** MqttGanglion passes the ganglion suite with a real broker. */
import { afterAll, beforeEach } from "vitest";
import { keptCases } from "../../../src/testing/ganglion/kept-cases.ts";
import type { Capabilities } from "../../../src/testing/ganglion-cases.ts";
import { testGanglia } from "../../support/ganglion-suite.ts";
import { Mosquitto } from "../../support/mosquitto.ts";
import { MosquittoWorld } from "../../support/mosquitto-world.ts";
import { setUpMosquitto } from "../../support/set-up/mosquitto.ts";
import { paceClockBy } from "./broker.ts";

// By default, mosquitto drops messages for a subscriber that is 1,000 behind.
const configuration = "max_queued_messages 0";
const broker = await Mosquitto.start(await setUpMosquitto(), { configuration });
afterAll(() => broker[Symbol.asyncDispose]());

// On a broker, `state.ready` resolves after a short silence.
beforeEach(async ({ task }) => {
  if (keptCases.some(({ name }) => task.name.endsWith(name))) await paceClockBy(broker);
});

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

testGanglia(
  ([0, 1] as const).map((qos) => ({
    name: `MqttGanglion at QoS ${qos}`,
    capabilities,
    makeWorld: (given) => MosquittoWorld.open(broker, given, qos),
  })),
);
