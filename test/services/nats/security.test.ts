/** Authentication: TLS, and every way to log in. */
import { readFileSync, writeFileSync } from "node:fs";
import { nkeys } from "@nats-io/transport-node";
import { expect, onTestFinished, test } from "vitest";
import type { NatsOptions } from "../../../src/brokers/nats/index.ts";
import { openGanglion } from "../../../src/plexus/open-ganglion.ts";
import { countNeuron } from "../../../src/testing/ganglion/fixtures.ts";
import { until } from "../../../src/testing/until.ts";
import { TransportError } from "../../../src/util/errors.ts";
import type { NatsServer } from "../../support/nats-server.ts";
import { makeAccounts } from "./accounts.ts";
import { type Certificates, makeCertificates } from "./certificates.ts";
import { begin, connect, startServer } from "./server.ts";

/** The message with which the server refuses a client with these options. */
async function refusalOf(server: NatsServer, options: NatsOptions = {}): Promise<string> {
  const { ganglion } = begin({ servers: [server.address], ...options });
  try {
    await ganglion.opened;
  } catch (error) {
    if (error instanceof TransportError) return error.message;
    throw error;
  }
  return expect.fail("it was let in");
}

function certificates(): Certificates {
  const made = makeCertificates();
  onTestFinished(() => made[Symbol.dispose]());
  return made;
}

test("only a user with the right password can connect, and no error contains the password", async () => {
  const server = await startServer({
    configuration: "authorization: { user: brewer, password: s3cret }",
  });
  await connect(server, { user: "brewer", password: "s3cret" });
  expect(await refusalOf(server)).toContain("rejected the credentials");
  const refusal = await refusalOf(server, { user: "brewer", password: "wr0ng" });
  expect(refusal).toContain("rejected the credentials");
  expect(refusal).not.toContain("wr0ng");
});

test("a client can connect with a token", async () => {
  const server = await startServer({ configuration: "authorization: { token: s3cret }" });
  await connect(server, { token: "s3cret" });
  expect(await refusalOf(server, { token: "wr0ng" })).not.toContain("wr0ng");
});

test("a client can connect with an nkey, from the file with its seed", async () => {
  const [known, other] = [nkeys.createUser(), nkeys.createUser()];
  const seedOf = (pair: typeof known): string => new TextDecoder().decode(pair.getSeed());
  const server = await startServer({
    configuration: `authorization: { users: [{ nkey: ${known.getPublicKey()} }] }`,
    files: { "known.nk": `# a brewer\n${seedOf(known)}\n`, "other.nk": seedOf(other) },
  });
  await connect(server, { nkeyFile: server.path("known.nk") });
  const refusal = await refusalOf(server, { nkeyFile: server.path("other.nk") });
  expect(refusal).not.toContain(seedOf(other));
});

test("a client can connect with credentials, which are read again for each connection", async () => {
  const { configuration, credentials } = makeAccounts();
  const server = await startServer({ configuration, files: { "user.creds": credentials } });
  const credentialsFile = server.path("user.creds");
  const { ganglion, incidents } = await connect(server, { credentialsFile });
  expect(await refusalOf(server)).toContain("rejected the credentials");
  // The file is being replaced, and still empty when the server comes back.
  writeFileSync(credentialsFile, "");
  await server.stop();
  await server.restart();
  await until("it was told", () => incidents.some(({ message }) => message.includes("user.creds")));
  const got: number[] = [];
  const { ready } = ganglion.react(countNeuron, (count) => void got.push(count));
  writeFileSync(credentialsFile, credentials);
  await ready;
  const sender = await connect(server, { credentialsFile });
  await sender.ganglion.transmit(countNeuron, 1);
  await until("what was wanted meanwhile has come", () => got.length === 1);
});

test("TLS: a server is accepted if the given authority has signed its certificate", async () => {
  const { caFile, named: own } = certificates();
  const server = await startServer({
    configuration: `tls: { cert_file: "${own.certFile}", key_file: "${own.keyFile}" }`,
  });
  const servers = [`localhost:${server.port}`];
  const [sender, receiver] = [
    await connect(server, { servers, tls: { caFile } }),
    await connect(server, { servers, tls: { caFile } }),
  ];
  const got: number[] = [];
  await receiver.ganglion.react(countNeuron, (count) => void got.push(count)).ready;
  await sender.ganglion.transmit(countNeuron, 1);
  await until("it has come", () => got.length > 0);
  expect(await refusalOf(server, { servers })).toMatch(/certificate/);
  expect(await refusalOf(server, { servers, tls: { caFile: "no.pem" } })).toContain("no.pem");
});

test("TLS: a server's certificate has to name it as it was given", async () => {
  const { caFile, named, addressed } = certificates();
  const tls = { caFile };
  for (const [own, right, wrong] of [
    [named, "localhost", "127.0.0.1"],
    [addressed, "127.0.0.1", "localhost"],
  ] as const) {
    const server = await startServer({
      configuration: `tls: { cert_file: "${own.certFile}", key_file: "${own.keyFile}" }`,
    });
    await connect(server, { servers: [`${right}:${server.port}`], tls });
    const refusal = await refusalOf(server, { servers: [`${wrong}:${server.port}`], tls });
    expect(refusal).toContain("has a certificate for another host");
  }
});

test("TLS: a server that asks for a certificate gets the client's", async () => {
  const { caFile, named: own, client } = certificates();
  const server = await startServer({
    configuration:
      `tls: { cert_file: "${own.certFile}", key_file: "${own.keyFile}", ` +
      `ca_file: "${caFile}", verify: true }`,
  });
  const servers = [`localhost:${server.port}`];
  await connect(server, { servers, tls: { caFile, ...client } });
  const url = `nats://localhost:${server.port}?ca=${encodeURIComponent(caFile)}` as const;
  const opened = await openGanglion(url, { tls: client });
  onTestFinished(() => opened.close());
  // The client library notices this only by its time-out.
  const without = { servers, tls: { caFile }, connectTimeoutMs: 1_000 };
  expect(await refusalOf(server, without)).toContain("can be reached");
});

test("a client that requires TLS refuses a server without it", async () => {
  const server = await startServer();
  expect(await refusalOf(server, { tls: {} })).toContain("tls");
});

test("topics without permission are counted and reported, and all others work", async () => {
  const { name: topic } = countNeuron;
  const server = await startServer({
    configuration: `authorization: {
      users: [{ user: brewer, password: a, permissions: { publish: "${topic}", subscribe: "${topic}" } }]
    }`,
  });
  const options = { user: "brewer", password: "a" };
  const [sender, receiver] = [await connect(server, options), await connect(server, options)];
  const got: number[] = [];
  await receiver.ganglion.react(countNeuron, (count) => void got.push(count)).ready;
  receiver.ganglion.reactRaw("dev.Secret.json", () => {});
  await sender.ganglion.transmitRaw("dev.Secret.json", new Uint8Array());
  await sender.ganglion.transmit(countNeuron, 1);
  await until("both were told", () => sender.incidents.length + receiver.incidents.length >= 2);
  expect(sender.ganglion.stats().dropped).toEqual({ refused: 1 });
  expect(receiver.incidents[0]?.message).toMatch(
    /does not let this client subscribe to dev.Secret/,
  );
  await until("the rest has come", () => got.length > 0);
});

test.each([
  ["messages", 'subscribe: { deny: "dev.plexo.>" }', undefined],
  ["those of a stream", 'publish: { deny: "$JS.API.CONSUMER.>" }', { name: "BREWERY" }],
])(
  "a client without permission to hear %s hears them as soon as it is allowed",
  async (_, permissions, stream) => {
    const server = await startServer({
      jetstream: true,
      configuration: `authorization: {
      users: [{ user: brewer, password: a, permissions: { ${permissions} } }]
    }`,
    });
    const options = { user: "brewer", password: "a", ...(stream && { stream }) };
    const [sender, receiver] = [await connect(server, options), await connect(server, options)];
    const got: number[] = [];
    receiver.ganglion.react(countNeuron, (count) => void got.push(count));
    await until("it was told", () => receiver.incidents.length > 0);
    await server.stop();
    const file = server.path("server.conf");
    writeFileSync(file, readFileSync(file, "utf8").replace(permissions, ""));
    await server.restart();
    await until("it is connected again", () => receiver.ganglion.server !== undefined);
    await receiver.ganglion.react(countNeuron, () => {}).ready;
    await sender.ganglion.transmit(countNeuron, 1);
    await until("it hears", () => got.length > 0);
    expect(got).toEqual([1]);
  },
);

test("waitForServer does not wait for a stream without permission to use it", async () => {
  const server = await startServer({
    jetstream: true,
    configuration: `authorization: {
      users: [{ user: brewer, password: a, permissions: { publish: ["dev.>"], subscribe: ">" } }]
    }`,
  });
  const { ganglion } = begin({
    servers: [server.address],
    user: "brewer",
    password: "a",
    stream: { name: "BREWERY" },
    waitForServer: true,
  });
  await expect(ganglion.opened).rejects.toThrow(/permission/i);
});

test("messages without permission to be sent to a stream are counted once, and flush rejects", async () => {
  const server = await startServer({
    jetstream: true,
    configuration: `authorization: {
      users: [{ user: brewer, password: a, permissions: { publish: ["$JS.>"], subscribe: ">" } }]
    }`,
  });
  const options = { user: "brewer", password: "a", stream: { name: "BREWERY" } };
  const { ganglion, incidents } = await connect(server, options);
  await ganglion.transmit(countNeuron, 1);
  await ganglion.transmit(countNeuron, 2);
  await expect(ganglion.flush()).rejects.toThrow("has been refused");
  expect(ganglion.stats().dropped).toEqual({ refused: 2 });
  expect(incidents[0]?.message).toMatch(/does not let this client publish to dev\.plexo/);
});
