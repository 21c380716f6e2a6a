/** A stream that is shared with a retired subscription, another environment, or requests. */
import { connect as connectBare } from "@nats-io/transport-node";
import { expect, onTestFinished, test } from "vitest";
import { countNeuron } from "../../../src/testing/ganglion/fixtures.ts";
import { Charge, Pay, patient, quietPlexus } from "../../support/requests/network.ts";
import { countsOf, join, manage, streamName as name } from "./brewery.ts";
import { type Client, connect, startPacingServer } from "./server.ts";

const messagesOf = ({ incidents }: Client): string[] => incidents.map(({ message }) => message);

test("a full stream names the consumer that holds it, and continues when that is removed", async () => {
  const server = await startPacingServer({ jetstream: true });
  const { streams, consumers } = await manage(server.address);
  await streams.add({
    name,
    subjects: ["dev.>"],
    retention: "interest",
    discard: "new",
    max_msgs: 2,
  });
  const retired = await join(server, { service: "billing" });
  await countsOf(retired);
  await retired.ganglion.close();
  const got = await countsOf(await join(server, { service: "analytics" }));
  const api = await join(server);
  for (const count of [0, 1, 2]) await api.ganglion.transmit(countNeuron, count);
  const diagnosis = /BREWERY is full.* 2 for the consumer (billing[\w-]+)/;
  await expect.poll(() => messagesOf(api)).toEqual([expect.stringMatching(diagnosis)]);
  const confirmed = api.ganglion.transmit(countNeuron, 3, { confirm: true, timeoutMs: 20 });
  await expect(confirmed).rejects.toThrow(diagnosis);
  await consumers.delete(name, diagnosis.exec(messagesOf(api)[0])[1]);
  await expect.poll(() => got).toEqual([0, 1, 2, 3]);
});

test.each([
  ["prod", "staging"],
  [undefined, "staging"],
  ["prod", undefined],
])(
  "a stream of the prefix %s is reported by a publisher with the prefix %s",
  async (own, other) => {
    const server = await startPacingServer({ jetstream: true });
    async function publish(prefix: string | undefined): Promise<string[]> {
      const client = await join(server, {}, prefix === undefined ? {} : { prefix });
      for (const count of [0, 1])
        await client.ganglion.transmit(countNeuron, count, { confirm: true, ...patient });
      return messagesOf(client);
    }
    expect([await publish(own), await publish(own)]).toEqual([[], []]);
    expect(await publish(other)).toEqual([
      expect.stringContaining("different prefixes share the stream BREWERY"),
    ]);
  },
);

test("a requester reports a stream that captures its native request", async () => {
  const server = await startPacingServer({ jetstream: true });
  await (await manage(server.address)).streams.add({ name, subjects: ["dev.>"] });
  const requester = await connect(server);
  quietPlexus([requester.ganglion])
    .ask(Pay, null, patient)
    .catch(() => {});
  await expect
    .poll(() => messagesOf(requester))
    .toEqual([expect.stringContaining(`BREWERY captures the requests of ${Charge.name}`)]);
});

test("a responder reports only a stream that acks its requests, and needs no permission for that", async () => {
  const server = await startPacingServer({
    jetstream: true,
    configuration: `no_auth_user: admin
      authorization: { users: [
        { user: admin, password: x }
        { user: limited, password: x, permissions: { publish: { deny: "$JS.>" } } }
      ] }`,
  });
  const { streams } = await manage(server.address);
  await streams.add({ name, subjects: ["jobs.>", "denied.>"] });
  await streams.add({ name: "AUDIT", subjects: ["audited.>"], no_ack: true });
  const client = await connectBare({ servers: server.address });
  onTestFinished(() => client.close());
  const responders: Client[] = [];
  for (const prefix of ["denied", "free", "audited", "jobs"]) {
    const credentials = { user: prefix === "denied" ? "limited" : "admin", password: "x" };
    const responder = await connect(server, { prefix, ...credentials });
    responders.push(responder);
    await quietPlexus([responder.ganglion]).answer(Pay, () => "paid").ready;
    await client.request(`${prefix}.${Charge.name}`, "1", { timeout: patient.timeoutMs });
  }
  const conflict = expect.stringContaining(`BREWERY captures the requests of jobs.${Charge.name}`);
  await expect.poll(() => responders.map(messagesOf)).toEqual([[], [], [], [conflict]]);
});

test("a new worker's request waits for a responder that has missed the search for offers", async () => {
  const server = await startPacingServer({ jetstream: true });
  const responder = quietPlexus([(await connect(server)).ganglion]);
  const worker = quietPlexus([(await join(server, { service: "billing" })).ganglion]);
  const client = await connectBare({ servers: server.address });
  onTestFinished(() => client.close());
  const probes = client.subscribe(Charge.name, { max: 1 });
  await client.flush();
  const reply = worker.ask(Pay, "first", patient);
  // A request with `match` goes out as soon as the search for responders has ended.
  worker.ask(Pay, "probe", { ...patient, match: () => false }).catch(() => {});
  for await (const probe of probes) expect(probe.json()).toBe("probe");
  responder.answer(Pay, (request) => request);
  expect(await reply).toBe("first");
});

test("a job with a malformed header name stops no worker", async () => {
  const server = await startPacingServer({ jetstream: true });
  const got = await countsOf(await join(server, { service: "billing" }));
  const bare = await connectBare({ servers: [server.address] });
  onTestFinished(() => bare.close());
  const headers = { encode: () => Buffer.from("NATS/1.0\r\nMy Key: 1\r\n\r\n") };
  bare.publish(countNeuron.name, countNeuron.codec.encode(1), { headers });
  bare.publish(countNeuron.name, countNeuron.codec.encode(2));
  await expect.poll(() => got).toEqual([1, 2]);
});
