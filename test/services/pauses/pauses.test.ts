/** What every transport promises a publisher that was paused until its peers had disconnected it. */
import { fork } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import {
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { afterAll, describe, type TestContext, test, vi } from "vitest";
import { freePort } from "../../support/free-port.ts";
import { Mosquitto } from "../../support/mosquitto.ts";
import { NatsServer } from "../../support/nats-server.ts";
import { allNeed } from "../../support/platform.ts";
import { setUpMosquitto } from "../../support/set-up/mosquitto.ts";
import { setUpNatsServer } from "../../support/set-up/nats-server.ts";

allNeed("Linux");

const folder = mkdtempSync(join(tmpdir(), "plexo-pauses-"));
const mosquitto = await Mosquitto.start(await setUpMosquitto());
const configuration = 'ping_interval: "1s", ping_max: 2';
const nats = await NatsServer.start((await setUpNatsServer()).file, {
  configuration,
  jetstream: true,
});
afterAll(async () => {
  await Promise.all([mosquitto, nats].map((each) => each[Symbol.asyncDispose]()));
  rmSync(folder, { recursive: true });
});

type Step = readonly [name: string, ...args: unknown[]];
type Side = readonly [url: string, options?: object];

const timeoutMs = 3_000;
const heartbeat = { heartbeat: { intervalMs: 300, timeoutMs } };
const same = (...side: Side): Side[] => [side, side];
/** The publisher and the subscriber of each transport. */
const transports = {
  mesh: (port) => same(`mesh://pauses${port}?interface=127.0.0.1`, heartbeat),
  "pub/sub": (port) => [
    [`pubsub://127.0.0.1:${port}`, heartbeat],
    [`pubsub://?peers=127.0.0.1:${port}`, heartbeat],
  ],
  pair: (port) => [
    [`pair://127.0.0.1:${port}`, heartbeat],
    [`pair://127.0.0.1:${port}?bind`, heartbeat],
  ],
  multicast: (port) => same(`multicast://239.255.0.0/16:${port}?interface=127.0.0.1`),
  NATS: (port) => same(`nats://${nats.address}?prefix=p${port}`, { heartbeatMs: 1_000 }),
  "NATS stream": (port) =>
    same(`nats://${nats.address}?prefix=p${port}&stream=S${port}`, { heartbeatMs: 1_000 }),
  MQTT: (port) => [
    [`${mosquitto.url}?prefix=p${port}`, { heartbeatMs: 333 }],
    [`${mosquitto.url}?prefix=p${port}`],
  ],
  "WebSocket server": (port) => [
    [`ws://127.0.0.1:${port}?bind`, { pingMs: 750 }],
    [`ws://127.0.0.1:${port}`],
  ],
  "WebSocket client whose session expires": (port) => [
    [`ws://127.0.0.1:${port}`],
    [`ws://127.0.0.1:${port}?bind`, { pingMs: 750, resumeMs: 1 }],
  ],
} satisfies Record<string, (port: number) => Side[]>;
type Transport = keyof typeof transports;

/** The number of a process's TCP connections that their peers have not closed. */
function connectionCountOf(pid: number | undefined): number {
  const files = readdirSync(`/proc/${pid}/fd`).map((each) =>
    readlinkSync(`/proc/${pid}/fd/${each}`),
  );
  const rows = readFileSync("/proc/net/tcp", "utf8")
    .split("\n")
    .map((row) => row.trim().split(/\s+/));
  return rows.filter((row) => row[3] === "01" && files.includes(`socket:[${row[9]}]`)).length;
}

async function start({ onTestFinished }: TestContext, side: Side) {
  const child = fork(new URL("program.mjs", import.meta.url), { execArgv: [] });
  onTestFinished(() => void child.kill("SIGKILL"));
  const run = async (...steps: Step[]): Promise<unknown> => {
    child.send(steps);
    const [{ result, error }] = await once(child, "message");
    if (error !== undefined) throw new Error(error);
    return result;
  };
  /** Runs steps with one "block" or "stop", which lasts beyond the timeout, until only `left` peers remain. */
  const pause = async (steps: Step[], { left = 0, meanwhile = (): unknown => undefined } = {}) => {
    const path = join(folder, randomUUID());
    const done = run(
      ...steps.map((step): Step => (/block|stop/.test(step[0]) ? [step[0], path] : step)),
    );
    await vi.waitUntil(() => existsSync(path), 60_000);
    await Promise.all([sleep(timeoutMs), meanwhile()]);
    await vi.waitUntil(() => connectionCountOf(child.pid) === left, 60_000);
    // A WebSocket server ends a session at its next tick.
    await sleep(600);
    writeFileSync(`${path}.end`, "");
    child.kill("SIGCONT");
    return done;
  };
  await run(["open", ...side]);
  return { run, pause, got: () => run(["got"]), kill: () => child.kill("SIGKILL") };
}

async function connect(context: TestContext, transport: Transport) {
  const [sending, receiving] = transports[transport](await freePort()) as [Side, Side];
  const subscribe = async (options = receiving[1] ?? {}) => {
    const subscriber = await start(context, [receiving[0], options]);
    await subscriber.run(["subscribe"]);
    return subscriber;
  };
  const [publisher, subscriber] = await Promise.all([start(context, sending), subscribe()]);
  await publisher.run(["ready"]);
  return { publisher, subscriber, subscribe };
}

vi.setConfig({ maxConcurrency: 10, testTimeout: 120_000 });

describe.concurrent("after its own pause", () => {
  const promise = "a publisher's message arrives after ready, and flush confirms no lost one";
  test.for(Object.keys(transports) as Transport[])(`${promise}: %s`, async (transport, context) => {
    const { expect } = context;
    const { publisher, subscriber } = await connect(context, transport);
    // This one is not confirmed when the pause begins, and must not count as lost.
    await publisher.run(["transmit", "before"]);
    await expect.poll(subscriber.got).toEqual(["before"]);
    for (const how of ["block", "stop"])
      await publisher.pause([[how], ["ready"], ["transmit", how], ["flush"]]);
    await expect.poll(subscriber.got).toEqual(["before", "block", "stop"]);

    const outcome = await publisher
      .pause([["block"], ["transmit", "hasty"], ["flush"]])
      .then(() => "resolved", String);
    expect(outcome).toMatch(/^resolved|TransportError/);
    await publisher.run(["ready"], ["transmit", "last"], ["flush"], ["close"]);
    const hasty = outcome === "resolved" ? ["hasty"] : [];
    await expect.poll(subscriber.got).toEqual(["before", "block", "stop", ...hasty, "last"]);
  });

  test.for<Transport>(["mesh", "pub/sub", "pair", "NATS", "MQTT"])(
    "one later flush reports a message that the pause has cost: %s",
    async (transport, context) => {
      const { expect } = context;
      const { publisher, subscriber } = await connect(context, transport);
      // The second message of a tick is written at its end.
      await publisher.pause([
        ["transmit", "first", "unsent"],
        ["block"],
        ["noticeLoss"],
        ["ready"],
      ]);
      await expect(publisher.run(["flush"])).rejects.toThrow("blocked or paused");
      await publisher.run(["transmit", "next"], ["flush"]);
      await expect.poll(subscriber.got).toContain("next");
      expect(await subscriber.got()).not.toContain("unsent");
    },
  );

  test.for<Transport>(["mesh", "pub/sub", "WebSocket server"])(
    "each subscriber gets each message once, also without ready and flush: %s",
    async (transport, context) => {
      const { publisher, subscriber, subscribe } = await connect(context, transport);
      const isPatient = transport !== "WebSocket server";
      const other = await subscribe(isPatient ? { heartbeat: { timeoutMs: 600_000 } } : {});
      await publisher.run(["ready", 2]);
      const texts = Array.from({ length: 500 }, (_, index) => `${index}`);
      await publisher.pause([["block"], ["transmit", ...texts], ["close"]], {
        left: Number(isPatient),
      });
      for (const each of [subscriber, other]) await context.expect.poll(each.got).toEqual(texts);
    },
  );

  test.for<Transport>(["mesh", "pub/sub", "WebSocket server"])(
    "flush resolves if a subscriber has exited or was killed: %s",
    async (transport, context) => {
      const { publisher, subscriber, subscribe } = await connect(context, transport);
      const [early, killed, closed] = await Promise.all([subscribe(), subscribe(), subscribe()]);
      await publisher.run(["ready", 4]);
      early.kill();
      await publisher.run(["transmit", "before"], ["flush"]);
      const meanwhile = () => {
        killed.kill();
        return closed.run(["close", 500]);
      };
      await publisher.pause([["block"], ["transmit", "after"], ["flush"]], { meanwhile });
      context.expect(await subscriber.got()).toEqual(["before", "after"]);
    },
  );

  test("flush resolves if the pause has cost only a kept value, which catches up", async (context) => {
    const { publisher } = await connect(context, "mesh");
    const steps: Step[] = [
      ["keep", "old"],
      ["keep", "new"],
      ["block"],
      ["noticeLoss"],
      ["ready"],
      ["flush"],
    ];
    await context.expect(publisher.pause(steps)).resolves.toBeUndefined();
  });
});
