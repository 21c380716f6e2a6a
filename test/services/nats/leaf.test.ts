/** A leaf node, which passes on what its clients say to a hub. */
import { expect, test } from "vitest";
import { countNeuron } from "../../../src/testing/ganglion/fixtures.ts";
import { until } from "../../../src/testing/until.ts";
import { freePort } from "../../support/free-port.ts";
import { countsOf, join } from "./brewery.ts";
import { begin, startServer } from "./server.ts";

test("from a leaf node without JetStream, the stream of the hub is used by its domain", async () => {
  const port = await freePort();
  const hub = await startServer({
    configuration: `server_name: hub
jetstream { domain: hub, store_dir: "FOLDER/store" }
leafnodes { listen: "127.0.0.1:${port}" }`,
  });
  const leaf = await startServer({
    configuration: `server_name: leaf
leafnodes { remotes: [{ url: "nats://127.0.0.1:${port}" }] }`,
  });
  const lost = begin({ servers: [leaf.address], stream: { name: "BREWERY" } });
  await expect(lost.ganglion.opened).rejects.toThrow("name its domain");
  // The leaf node may still be connecting to the hub.
  const sender = await join(leaf, { domain: "hub" }, { waitForServer: true });
  const got = await countsOf(await join(hub, { service: "billing" }));
  await sender.ganglion.transmit(countNeuron, 1);
  await sender.ganglion.flush();
  await until("it has come", () => got.length > 0);
  expect(sender.ganglion.stats().dropped).toEqual({});
});
