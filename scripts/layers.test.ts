import { expect, test } from "vitest";
import { objectionTo } from "./layers.js";

test.each([
  ["plexus/routes.ts", "core/neuron.ts"],
  ["ganglion/pair/index.ts", "ganglion/curve/option.ts"],
  ["codec/json.ts", "codec/data/validation-steps.ts"],
  ["brokers/mqtt/adapters.ts", "devices/routes/adapter.ts"],
  ["devices/home-assistant/announce.ts", "brokers/mqtt/open-broker.ts"],
  ["cli/main.ts", "util/text/one-line.ts"],
])("%s may import %s", (from, to) => {
  expect(objectionTo(from, to)).toBeUndefined();
});

test.each([
  ["core/neuron.ts", "plexus/routes.ts", "core/ is not above plexus/"],
  ["ganglion/curve/option.ts", "ganglion/pair/index.ts", "ganglion/curve/ is not above ganglion/"],
  ["codec/json.ts", "io/clock.ts", "codec/ is not above io/"],
  ["ganglion/pair/link.ts", "plexus/plexus.ts", "ganglion/ is not above plexus/"],
  ["plexus/routes.ts", "brokers/nats/index.ts", "no transport"],
  ["devices/routes/adapter.ts", "brokers/mqtt/link.ts", "devices/ is not above brokers/mqtt/"],
  ["devices/routes/adapter.ts", "plexus/plexus.ts", "devices/ is not above plexus/"],
  ["plexus/routes.ts", "devices/routes/route.ts", "only the MQTT transport"],
  ["core/queue.ts", "io/listener.ts", "sockets"],
  ["cli/main.ts", "core/neuron.ts", "public entry points"],
  ["misc/things.ts", "util/errors.ts", "misc/things.ts is in no layer"],
])("%s must not import %s", (from, to, reason) => {
  expect(objectionTo(from, to)).toContain(reason);
});
