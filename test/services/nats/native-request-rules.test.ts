/** Requests without a session start at most once, and not after their caller has given up. */
import { setTimeout as sleep } from "node:timers/promises";
import { connect as connectBare, type Msg } from "@nats-io/transport-node";
import { expect, onTestFinished, test, vi } from "vitest";
import { Endpoint } from "../../../src/plexus/requests/endpoint.ts";
import { Relay } from "../../support/relay.ts";
import {
  Charge,
  createNetwork,
  discover,
  openBridge,
  Pay,
  patient,
  probed,
  quietPlexus,
} from "../../support/requests/network.ts";
import { connect, startPacingServer, startServer } from "./server.ts";

const join = async (server, options = {}) =>
  quietPlexus([(await connect(server, options)).ganglion]);

/** Control messages do not cross these accounts, so all requests are native. */
const accounts = `accounts {
  A: { users: [{ user: a, password: x }], exports: [{ service: "${Charge.name}" }] }
  B: { users: [{ user: b, password: x }], imports: [{ service: { account: A, subject: "${Charge.name}" } }] }
}`;
const kinds = [{}, { subject: Charge.name }, { match: (reply, request) => reply === request }];

async function openAccounts() {
  const server = await startServer({ configuration: accounts });
  const relay = await Relay.open();
  onTestFinished(() => relay.close());
  relay.target = { host: "127.0.0.1", port: Number(server.address.split(":")[1]) };
  const address = `127.0.0.1:${relay.address.port}`;
  const responder = await join({ address }, { user: "a", password: "x" });
  const runs: string[] = [];
  await responder.answer(Pay, (request: string) => (runs.push(request), request)).ready;
  const requester = await join(server, { user: "b", password: "x" });
  const askEach = (name: string, options = {}) =>
    kinds.map((kind, index) =>
      requester.ask(Pay, `${name} ${index}`, { ...patient, ...kind, ...options }),
    );
  const namesOf = (name: string) => kinds.map((_, index) => `${name} ${index}`);
  return { relay, requester, runs, askEach, namesOf };
}

test("after a stall, only the native requests start whose caller still waits", async () => {
  const { relay, runs, askEach, namesOf } = await openAccounts();
  await Promise.all(askEach("first"));
  relay.stall();
  const wanted = askEach("wanted");
  await Promise.allSettled([
    ...askEach("cancelled", { signal: AbortSignal.timeout(100) }),
    ...askEach("timed-out", { timeoutMs: 100 }),
  ]);
  await sleep(600);
  relay.resume();
  expect(await Promise.all(wanted)).toEqual(namesOf("wanted"));
  expect(runs.toSorted()).toEqual([...namesOf("first"), ...namesOf("wanted")]);
});

test.each([3_600_000, -3_600_000])(
  "native requests run once at a responder whose clock differs by %i ms",
  async (offsetMs) => {
    const take = Reflect.get(Endpoint.prototype, "take");
    onTestFinished(() => void vi.restoreAllMocks());
    vi.spyOn(Endpoint.prototype, "take").mockImplementation(function (request) {
      const nowMs = Date.now();
      const clock = vi.spyOn(Date, "now").mockReturnValue(nowMs + offsetMs);
      take.call(this, request);
      clock.mockRestore();
    });
    const { runs, askEach, namesOf } = await openAccounts();
    expect(await Promise.all(askEach("request"))).toEqual(namesOf("request"));
    expect(runs.toSorted()).toEqual(namesOf("request"));
  },
);

test("one delay is not taken for a difference of the clocks, which would hide the next delay", async () => {
  const { requester, runs } = await openAccounts();
  const aborter = new AbortController();
  const take = Reflect.get(Endpoint.prototype, "take");
  onTestFinished(() => void vi.restoreAllMocks());
  const spy = vi.spyOn(Endpoint.prototype, "take").mockImplementation(function (request) {
    const nowMs = Date.now();
    const clock = vi.spyOn(Date, "now").mockReturnValue(nowMs + 2_000);
    take.call(this, request);
    clock.mockRestore();
    if (spy.mock.calls.length === 2) aborter.abort();
  });
  await requester.ask(Pay, "cancelled", { ...patient, signal: aborter.signal }).catch(() => {});
  spy.mockRestore();
  await requester.ask(Pay, "last", patient);
  expect(runs).toEqual(["last"]);
});

test("a steady delay is not taken for a difference of the clocks", async () => {
  const { requester, runs } = await openAccounts();
  const take = Reflect.get(Endpoint.prototype, "take");
  onTestFinished(() => void vi.restoreAllMocks());
  const spy = vi.spyOn(Endpoint.prototype, "take").mockImplementation(function (request) {
    setTimeout(() => take.call(this, request), 800);
  });
  await requester.ask(Pay, "patient", patient);
  await requester.ask(Pay, "hasty", { timeoutMs: 400 }).catch(() => {});
  await requester.ask(Pay, "still slow", patient);
  spy.mockRestore();
  await requester.ask(Pay, "fast again", { timeoutMs: 750 });
  expect(runs).toEqual(["patient", "still slow", "fast again"]);
});

async function openBridged(running?) {
  const [server, pair] = [running ?? (await startServer()), await createNetwork("pair")];
  const bridge = await openBridge([await pair(0), (await connect(server)).ganglion]);
  const runs: unknown[] = [];
  const handler = probed((request) => (runs.push(request), request));
  const startBehind = async () => {
    const plexus = quietPlexus([await pair(1)]);
    await plexus.answer(Pay, handler).ready;
    return plexus;
  };
  return { server, bridge, runs, handler, startBehind };
}

test("while the responder behind a bridge restarts, a request fails as `nobody`", async () => {
  const { server, runs, startBehind } = await openBridged();
  const [responder, requester] = [await startBehind(), await join(server)];
  await discover(requester);
  await responder.close();
  const reasonOf = (timeoutMs: number) =>
    requester.ask(Pay, "during", { timeoutMs }).catch(({ reason }) => reason);
  await expect.poll(() => reasonOf(100)).toBe("nobody");
  expect(await reasonOf(patient.timeoutMs)).toBe("nobody");
  await startBehind();
  await discover(requester);
  expect(runs).toEqual([]);
});

test("a request finds the responder behind a bridge that has started after its requester", async () => {
  const server = await startPacingServer();
  const requester = await join(server);
  await expect(requester.ask(Pay, "early", patient)).rejects.toMatchObject({ reason: "nobody" });
  const { bridge, runs, startBehind } = await openBridged(server);
  await startBehind();
  await bridge.ready(Charge);
  await bridge.flush();
  expect(await requester.ask(Pay, "late", { timeoutMs: 8_000 })).toBe("late");
  expect(runs).toEqual(["late"]);
});

test("the request of a NATS client does not run again behind a bridge", async () => {
  const { server, bridge, runs, handler, startBehind } = await openBridged();
  const behind = await startBehind();
  const logged: unknown[] = [];
  await behind.react(Charge, (request) => void logged.push(request)).ready;
  await (await join(server)).answer(Pay, handler).ready;
  await bridge.ready(Charge);
  await bridge.flush();
  const client = await connectBare({ servers: server.address });
  onTestFinished(() => client.close());
  await client.request(Charge.name, '"request"', { timeout: patient.timeoutMs });
  client.publish(Charge.name, '"message"');
  await expect.poll(() => runs.filter((each) => each === "message")).toHaveLength(2);
  expect(runs.filter((each) => each === "request")).toHaveLength(1);
  expect(logged).toEqual(["request", "message"]);
});

test.for([false, true])(
  "a request waits for a restarting responder beside a logger; after a native reply: %s",
  async (isAfterNative) => {
    const server = await startServer();
    const [logger, first, second, requester] = await Promise.all(
      [0, 1, 2, 3].map(() => join(server)),
    );
    await logger.react(Charge, () => {}).ready;
    await first.answer(Pay, (request: string) => request).ready;
    await discover(requester);
    if (isAfterNative) await requester.ask(Pay, "native", { ...patient, subject: Charge.name });
    await first.close();
    // Longer than the wait for a successor on other transports.
    const reply = sleep(500).then(() => requester.ask(Pay, "during", { timeoutMs: 30_000 }));
    await sleep(2_500);
    second.answer(Pay, (request: string) => request);
    expect(await reply).toBe("during");
  },
);

test("a request with `match` that a NATS service works on does not go to a later responder", async () => {
  const { server, runs, startBehind } = await openBridged();
  const client = await connectBare({ servers: server.address });
  onTestFinished(() => client.close());
  const taken: Msg[] = [];
  client.subscribe(Charge.name, {
    callback: (_, message) => void (message.json() === "slow" && taken.push(message)),
  });
  await client.flush();
  const requester = await join(server);
  const match = (reply, request) => reply === request;
  const reply = requester.ask(Pay, "slow", { ...patient, match });
  await expect.poll(() => taken).toHaveLength(1);
  await startBehind();
  await discover(requester);
  await requester.ask(Pay, "later", patient);
  taken[0].respond('"slow"');
  expect([await reply, runs, taken.length]).toEqual(["slow", ["later"], 1]);
});
