/** How many consumers and copies a stream and its bucket have. */
import process from "node:process";
import { describe, expect, onTestFinished, test } from "vitest";
import { jsonCodec } from "../../../src/codec/json.ts";
import { type Incident, Neuron, Plexus } from "../../../src/index.ts";
import { numbers } from "../../../src/testing/ganglion/fixtures.ts";
import { freePort } from "../../support/free-port.ts";
import { NatsCluster } from "../../support/nats-cluster.ts";
import { manage } from "./brewery.ts";
import { startServer } from "./server.ts";

const codec = jsonCodec<{ id: string }>();
const types = numbers(5).map(
  (index) => new Neuron(`Setting${index}`, "site", codec, { keep: "id", durable: true }),
);
const streamNames = ["SITE", "KV_plexo_SITE"];

/** A program that has stored a value of each type. */
async function join(address: string, query = "stream=SITE") {
  const plexus = await Plexus.open(`nats://${address}?${query}`);
  onTestFinished(() => plexus.close());
  const incidents: Incident[] = [];
  plexus.on("incident", (incident) => incidents.push(incident));
  await Promise.all(types.map((type) => plexus.transmit(type, { id: "A" })));
  const messagesOf = (kind: Incident["kind"]) =>
    incidents.filter((each) => each.kind === kind).map(({ message }) => message);
  return { plexus, messagesOf };
}

async function consumerCountsAt(address: string): Promise<() => Promise<number[]>> {
  const { streams } = await manage(address);
  const countOf = async (name: string) => (await streams.info(name)).state.consumer_count;
  return () => Promise.all(streamNames.map(countOf));
}

describe.skipIf(process.env["TEST_NATS"] === "system")(
  "the server's default consumer limit",
  () => {
    const limitedTo = (count: number) =>
      `jetstream { store_dir: "FOLDER/store", limits { default_max_consumers: ${count} } }`;

    test("does not restrict the stream and the bucket that plexo has created", async () => {
      const { address } = await startServer({ configuration: limitedTo(2) });
      const { plexus, messagesOf } = await join(address);
      for (const type of types) plexus.state(type);
      await expect.poll(await consumerCountsAt(address)).toEqual([5, 5]);
      expect([...messagesOf("connection-failed"), ...messagesOf("store-failed")]).toEqual([]);
    });

    test("stays on an operator's stream, and the incident's remedy works", async () => {
      const server = await startServer({ configuration: limitedTo(2) });
      await (await manage(server.address)).streams.add({ name: "SITE", subjects: ["site.>"] });
      const { plexus, messagesOf } = await join(server.address);
      for (const type of types) plexus.state(type);
      await expect
        .poll(() => messagesOf("connection-failed").join())
        .toContain("limits { default_max_consumers: -1 }");
      await server.stop();
      server.configure(limitedTo(-1));
      await server.restart();
      const counts = await consumerCountsAt(server.address);
      await expect.poll(async () => (await counts())[0]).toBeGreaterThanOrEqual(5);
    });

    test("is not confused with a limit that an operator has given to plexo's stream", async () => {
      const { address } = await startServer({ jetstream: true });
      const { plexus, messagesOf } = await join(address);
      // plexo adds its subject to the stream, and concurrent updates overwrite each other.
      await plexus.flush();
      const { streams } = await manage(address);
      const limited = { ...(await streams.info("SITE")).config, max_consumers: 2 };
      await streams.update("SITE", limited);
      for (const type of types) plexus.state(type);
      await expect.poll(() => messagesOf("connection-failed").join()).toContain("max_consumers");
      expect((await streams.info("SITE")).config.max_consumers).toBe(2);
    });
  },
);

test("an account's consumer limit stays, and is reported for the stream and the bucket", async () => {
  const account = "{ jetstream: { max_consumers: 2 }, users: [{ user: ann, password: secret }] }";
  const configuration = `accounts: { A: ${account} }\nno_auth_user: ann`;
  const { address } = await startServer({ jetstream: true, configuration });
  const { plexus, messagesOf } = await join(address);
  for (const type of types) plexus.state(type);
  for (const kind of ["connection-failed", "store-failed"] as const)
    await expect.poll(() => messagesOf(kind).join()).toContain("max_consumers of the account");
  const { streams } = await manage(address);
  for (const name of streamNames) expect((await streams.info(name)).config.max_consumers).toBe(-1);
});

test("in a cluster, a new stream and its bucket get three copies, or those of the URL", async () => {
  const [address = ""] = (await NatsCluster.start(startServer)).addresses;
  const { streams } = await manage(address);
  const copiesAfter = async (name: string, query = "") => {
    const { plexus } = await join(address, `stream=${name}&prefix=${name}&waitForServer${query}`);
    await plexus.close();
    const infos = await Promise.all([name, `KV_plexo_${name}`].map((each) => streams.info(each)));
    return infos.map(({ config }) => config.num_replicas);
  };
  expect(await copiesAfter("SAFE")).toEqual([3, 3]);
  expect(await copiesAfter("SITE", "&replicas=1")).toEqual([1, 1]);
  expect(await copiesAfter("SITE")).toEqual([1, 1]);
  expect(await copiesAfter("SITE", "&replicas=3")).toEqual([3, 3]);

  await streams.add({ name: "OTHER" });
  await expect(join(address, "stream=OTHER&replicas=3")).rejects.toThrow("is 1, not 3");
});

test("a leaf node is no cluster", async () => {
  const hub = `127.0.0.1:${await freePort()}`;
  await startServer({ configuration: `leafnodes { listen: "${hub}" }` });
  const configuration = `server_name: leaf
    jetstream { store_dir: "FOLDER/store", domain: leaf }
    leafnodes { remotes: [{ url: "nats://${hub}" }] }`;
  const { address } = await startServer({ configuration });
  await join(address);
  await expect(join(address, "stream=SITE&replicas=3")).rejects.toThrow("is 1, not 3");
});
