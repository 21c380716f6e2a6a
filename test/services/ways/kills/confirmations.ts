/** Each way in which plexo confirms a change, and what holds if the confirming process is killed at once. */
import { resolve } from "node:path";
import { type Client, connect } from "plexo/client";
import { RunningCommand } from "../../../support/cli/command.ts";
import { endWithUs } from "../../../support/end-with-us.ts";
import { pythonClientEnv, setUpPythonClient } from "../../../support/set-up/python-client.ts";
import type { Driver } from "../driver.ts";
import { startPython } from "../python-driver.ts";
import { type Replica, token } from "../settings/replica.ts";
import { a, b, Heat, type Reading, Sample, Setting, type Type } from "../types.ts";
import type { Network, Site } from "./site.ts";

/**
 * The link behind the confirming process. A `slow` one stalls for a moment, and a `full` one does so
 * behind a backlog. A `stalled` one never recovers, and a `down` one is known to be disconnected.
 */
export type Link = "slow" | "full" | "stalled" | "down";

/** `lost` and `warning` both mean that the change is confirmed, although the far end never gets it. */
export type Result = "holds" | "lost" | "warning" | "error";

export interface Attempt {
  /** Makes the change. Resolves with the warnings of its confirmation, or rejects without one. */
  readonly confirm: (timeoutMs: number) => Promise<readonly string[] | void>;
  /** Queues a message ahead of the change. */
  readonly queue?: (reading: Reading) => Promise<unknown>;
  /** Whether the far end has the change. Default: whether it has received `a`. */
  readonly hasChange?: () => boolean;
  /** For a stored change: restarts the server, and checks its store. */
  readonly checkStore?: () => Promise<void>;
}

export interface Confirmation {
  readonly name: string;
  readonly results: Partial<Record<`${Network} ${Link}`, Result>>;
  readonly prepare: (site: Site) => Promise<Attempt>;
}

const messages: readonly Confirmation[] = [
  {
    name: "a plexus's flush",
    results: {
      "mesh slow": "holds",
      "mesh full": "holds",
      "mesh stalled": "error",
      "stream slow": "holds",
      "stream full": "holds",
      "stream down": "error",
    },
    async prepare(site) {
      const { call, queue } = await startPublisher(site);
      return { queue, confirm: (timeoutMs) => queue(a).then(() => call("flush", timeoutMs)) };
    },
  },
  {
    name: "a plexus's close",
    results: {
      "mesh slow": "holds",
      "mesh full": "holds",
      "mesh stalled": "warning",
      "stream slow": "holds",
      "stream full": "holds",
      "stream stalled": "warning",
    },
    async prepare(site) {
      const { call, queue } = await startPublisher(site);
      return { queue, confirm: (lingerMs) => queue(a).then(() => call("close", lingerMs)) };
    },
  },
  {
    name: "a plexus's confirm",
    results: { "stream full": "holds", "stream stalled": "error" },
    async prepare(site) {
      const { call, queue } = await startPublisher(site);
      return {
        queue,
        confirm: (timeoutMs) => call("transmit", Sample.name, a, { confirm: true, timeoutMs }),
      };
    },
  },
  {
    name: "a client's close",
    results: { "mesh stalled": "lost", "stream slow": "holds" },
    async prepare(site) {
      const client = connectClient(site, await startServer(site));
      const warnings: string[] = [];
      client.on("incident", ({ message }) => void warnings.push(message));
      return {
        async confirm() {
          await client.transmit(Sample, a);
          await client.close({ lingerMs: 60_000 });
          return warnings;
        },
      };
    },
  },
  {
    name: "a client's confirm",
    results: { "stream slow": "holds", "stream full": "holds", "stream down": "error" },
    async prepare(site) {
      const client = connectClient(site, await startServer(site));
      return {
        queue: (reading) => client.transmit(Sample, reading),
        confirm: (timeoutMs) => client.transmit(Sample, a, { confirm: true, timeoutMs }),
      };
    },
  },
  ...(["flush", "close"] as const).map(
    (call): Confirmation => ({
      name: `Python's ${call}, through a server`,
      results: { "mesh stalled": "lost", "stream slow": "holds" },
      async prepare(site) {
        const python = await connectPython(site, await startServer(site));
        return { confirm: () => python.transmit(Sample, a).then(() => python[call]()) };
      },
    }),
  ),
  {
    name: "Python's confirm",
    results: { "stream slow": "holds", "stream down": "error" },
    async prepare(site) {
      const [{ socketUrl }, { python }] = await Promise.all([
        startServer(site),
        setUpPythonClient(),
      ]);
      const args = ["test/services/ways/kills/jobs.py", socketUrl, token];
      const program = site.startProgram(python, args, pythonClientEnv);
      await program.call("transmit", b, 60_000);
      return { confirm: (timeoutMs) => program.call("transmit", a, timeoutMs) };
    },
  },
  {
    name: "Python's flush, with a private server",
    results: { "mesh stalled": "lost", "stream slow": "holds" },
    async prepare(site) {
      const python = await joinPython(site);
      return { confirm: () => python.transmit(Sample, a).then(() => python.flush()) };
    },
  },
  {
    name: "Python's close, with a private server",
    results: {
      "mesh slow": "holds",
      "mesh stalled": "error",
      "stream slow": "holds",
    },
    async prepare(site) {
      const python = await joinPython(site);
      return { confirm: () => python.transmit(Sample, a).then(() => python.close()) };
    },
  },
  {
    name: "202 for a post",
    results: {
      "mesh slow": "holds",
      "mesh full": "holds",
      "stream slow": "holds",
      "stream full": "holds",
      "stream stalled": "error",
      "stream down": "warning",
    },
    async prepare(site) {
      const server = await startServer(site);
      const client = connectClient(site, server);
      return {
        queue: (reading) => client.transmit(Sample, reading),
        confirm: () => post(server, Sample, a),
      };
    },
  },
  {
    name: "202 for a DELETE",
    results: { "mesh slow": "holds", "stream slow": "holds", "stream down": "warning" },
    async prepare(site) {
      const server = await startServer(site);
      const has = (): boolean => site.heats.entry(a.tank) !== undefined;
      await site.expect.poll(() => post(server, Heat, a).then(has)).toBe(true);
      return { confirm: () => remove(server, Heat, a.tank), hasChange: () => !has() };
    },
  },
  {
    name: "the console's Send",
    results: { "mesh slow": "holds", "stream slow": "holds" },
    async prepare(site) {
      const server = await site.startServer();
      await site.probe((reading) => sendInConsole(server, Sample, reading));
      return { confirm: () => sendInConsole(server, Sample, a) };
    },
  },
  {
    // Any other message first waits for a receiver, which a stalled stream can make fail.
    name: "the console's Send of a kept value",
    results: { "stream stalled": "warning" },
    async prepare(site) {
      const server = await startServer(site);
      return {
        confirm: () => sendInConsole(server, Heat, a),
        hasChange: () => site.heats.entry(a.tank) !== undefined,
      };
    },
  },
  {
    name: "the exit code 0 of plexo send",
    results: {
      "mesh slow": "holds",
      "mesh stalled": "error",
      "stream slow": "holds",
      "stream stalled": "error",
    },
    async prepare(site) {
      const args = [resolve("dist/cli/main.js"), "send", Sample.name, "--via", site.url];
      const { child, exitCode, stderr } = new RunningCommand([...args, "--wait", "10s"], {});
      endWithUs(child);
      site.onKill(() => child.kill("SIGKILL") && exitCode);
      child.stdin.write(`${JSON.stringify(b)}\n`);
      await site.expect.poll(() => site.samples).toEqual([b]);
      return {
        async confirm() {
          child.stdin.end(`${JSON.stringify(a)}\n`);
          if ((await exitCode) !== 0) throw new Error(String(stderr));
        },
      };
    },
  },
];

type Change = (site: Site, server: Replica) => Promise<() => Promise<unknown>>;

/** Each saves `a`, or deletes its key. */
const saves: Record<string, Change> = {
  "a client's save": async (site, server) => {
    const client = connectClient(site, server);
    return () => client.transmit(Setting, a);
  },
  "Python's save": async (site, server) => {
    const python = await connectPython(site, server);
    return () => python.transmit(Setting, a);
  },
  "a posted save": async (_, server) => () => post(server, Setting, a),
  "the console's Save": async (_, server) => () => sendInConsole(server, Setting, a),
};
const deletions: Record<string, Change> = {
  "Python's deletion": async (site, server) => {
    const python = await connectPython(site, server);
    return () => python.withdraw(Setting, a.tank).then(() => python.flush());
  },
  "a DELETE of a setting": async (_, server) => () => remove(server, Setting, a.tank),
  "the console's deletion": async (_, server) => () =>
    callConsole(server, "withdraw", { topic: Setting.name, key: a.tank }),
};

function storing(name: string, change: Change, expected: readonly Reading[]): Confirmation[] {
  const prepareWith = (hasFile: boolean) => async (site: Site) => {
    const server = await site.startServer(hasFile);
    await post(server, Setting, { ...a, value: 0 });
    await post(server, Setting, b);
    const apply = await change(site, server);
    return {
      confirm: async () => void (await apply()),
      async checkStore() {
        site.restore();
        await server.start();
        await site.expect.poll(() => freshSettingsOf(server)).toEqual(expected);
      },
    };
  };
  const inFile: Confirmation = {
    name: `${name}, with a file`,
    results: { "mesh slow": "holds", "stream down": "holds" },
    prepare: prepareWith(true),
  };
  // Only `plexo serve` has a console, and it always has a file.
  if (name.includes("console")) return [inFile];
  return [
    inFile,
    {
      name: `${name}, with only a bucket`,
      results: { "stream slow": "holds" },
      prepare: prepareWith(false),
    },
  ];
}

export const confirmations: readonly Confirmation[] = [
  ...messages,
  ...Object.entries(saves).flatMap(([name, save]) => storing(name, save, [a, b])),
  ...Object.entries(deletions).flatMap(([name, deletion]) => storing(name, deletion, [b])),
];

async function startPublisher(site: Site) {
  const program = site.startPublisher();
  const queue = (reading: Reading) => program.call("transmit", Sample.name, reading);
  await site.probe(queue);
  return { queue, call: program.call.bind(program)<string[] | void> };
}

async function startServer(site: Site): Promise<Replica> {
  const server = await site.startServer();
  await site.probe((reading) => post(server, Sample, reading));
  return server;
}

function connectClient(site: Site, { socketUrl }: Replica): Client {
  const client = connect(socketUrl, { token });
  client.on("incident", () => {});
  // Otherwise the client would repeat an unconfirmed change after the restart.
  site.onKill(() => client.close({ lingerMs: 0 }).catch(() => {}));
  return client;
}

function connectPython(site: Site, { socketUrl: url }: Replica): Promise<Driver> {
  return startPython({ url, token, sleeps: false, defer: site.onKill });
}

async function joinPython(site: Site): Promise<Driver> {
  const python = await startPython({ url: site.url, sleeps: false, defer: site.onKill });
  await site.probe((reading) => python.transmit(Sample, reading));
  return python;
}

async function post(server: Replica, { name }: Type, reading: Reading): Promise<string[]> {
  return warningsOf(JSON.parse(await server.request("POST", `/topics/${name}`, reading)));
}

async function remove(server: Replica, { name }: Type, key: string): Promise<string[]> {
  return warningsOf(JSON.parse(await server.request("DELETE", `/state/${name}/${key}`)));
}

async function sendInConsole(server: Replica, type: Type, reading: Reading): Promise<string[]> {
  const input = { topic: type.name, json: JSON.stringify(reading) };
  return warningsOf(await callConsole(server, "send", input));
}

async function callConsole(server: Replica, name: string, input: object): Promise<unknown> {
  const text = await server.request("POST", "/api", [{ name, input }]);
  const [{ output, error }] = JSON.parse(text) as [{ output?: unknown; error?: string }];
  if (error !== undefined) throw new Error(error);
  return output;
}

function warningsOf(receipt: unknown): string[] {
  return (receipt as { warnings?: string[] }).warnings ?? [];
}

async function freshSettingsOf(server: Replica): Promise<unknown[]> {
  const text = await server.request("GET", `/state/${Setting.name}`);
  const { entries } = JSON.parse(text) as { entries: { value: Reading; stale?: unknown }[] };
  return entries
    .toSorted((one, other) => one.value.tank.localeCompare(other.value.tank))
    .map(({ value, stale }) => stale ?? value);
}
