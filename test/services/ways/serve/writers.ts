/** The ways to write to a network with `plexo serve`, by their column in docs/guarantees.md. */
import type { AnswerError } from "plexo";
import { vi } from "vitest";
import { TestShell } from "../../../support/cli/shell.ts";
import type { Way } from "../driver.ts";
import { startClient, startPlexus } from "../node-drivers.ts";
import { startPython } from "../python-driver.ts";
import type { Reading, Type } from "../types.ts";
import type { WayName } from "../ways.ts";
import { type Family, families, type Site } from "./site.ts";

/** Each call rejects with the text that the user sees, which includes the data of a handler's error. */
export interface Writer {
  /** @returns What a command has printed. */
  send(type: Type, reading: Reading, family: Family): Promise<unknown>;
  withdraw(type: Type, key: string): Promise<unknown>;
  ask(family: Family, reading: Reading): Promise<unknown>;
}

export type WriterName = WayName | "HTTP" | "console" | "command";

type Start = (site: Site) => Writer | Promise<Writer>;

export const writers: ReadonlyMap<WriterName, Start> = new Map<WriterName, Start>([
  ["plexus", (site) => startProgram(startPlexus, site, site.meshUrl)],
  ["`plexo/client`", (site) => startProgram(startClient, site, socketOf(site), site.server.token)],
  ["Python, `ws://`", (site) => startProgram(startPython, site, socketOf(site), site.server.token)],
  ["Python, `mesh://`", (site) => startProgram(startPython, site, site.meshUrl)],
  ["HTTP", httpWriter],
  ["console", consoleWriter],
  ["command", commandWriter],
]);

/** Those of program.py, which has its own codecs for two of them. */
const pythonFormats = ["json", "msgpack", "cbor", "protobuf"];

/** The server's types do not affect the command. */
export function familiesFor(name: WriterName): readonly Family[] {
  if (name.startsWith("Python"))
    return families.filter(({ format }) => pythonFormats.includes(format));
  if (name !== "command") return families;
  return families.filter(({ source }) => source === "declared");
}

const timeoutMs = 60_000;
const parse = (json: string): unknown => JSON.parse(json);

function socketOf({ server }: Site): string {
  return server.origin.replace("http", "ws");
}

async function startProgram(
  start: Way["start"],
  { defer, ownDisk }: Site,
  url: string,
  token?: string,
): Promise<Writer> {
  const newStore = () => ownDisk.newStore();
  const driver = await start({ url, token, sleeps: false, defer, newStore });
  const writer: Writer = {
    send: (type, reading, { marks }) => driver.transmit(type, { ...marks, ...reading }),
    withdraw: (type, key) => driver.withdraw(type, key).then(() => driver.flush()),
    ask: ({ Cool, marks }, reading) =>
      driver.ask({ ...marks, ...reading }, timeoutMs, Cool).catch((cause: AnswerError) => {
        throw new Error(`${cause.message}: ${JSON.stringify(cause.data)}`, { cause });
      }),
  };
  await vi.waitFor(() => writer.ask(families[0], { tank: "Probe1", value: 1 }), timeoutMs);
  return writer;
}

function httpWriter({ server }: Site): Writer {
  async function request(method: string, path: string, body?: Reading): Promise<string> {
    const response = await fetch(server.origin + path, {
      method,
      headers: { authorization: `Bearer ${server.token}` },
      body: JSON.stringify(body),
    });
    const text = await response.text();
    if (!response.ok) throw new Error(text);
    return text;
  }
  return {
    send: ({ name }, reading) => request("POST", `/topics/${name}`, reading),
    withdraw: ({ name }, key) => request("DELETE", `/state/${name}/${key}`),
    ask: async ({ Cool }, reading) =>
      parse(await request("POST", `/ask/${Cool.asked.name}`, reading)),
  };
}

function consoleWriter({ server: { call } }: Site): Writer {
  return {
    send: ({ name: topic }, reading) => call("send", { topic, json: JSON.stringify(reading) }),
    withdraw: ({ name: topic }, key) => call("withdraw", { topic, key }),
    async ask({ Cool }, reading) {
      const asked = await call("ask", { topic: Cool.asked.name, json: JSON.stringify(reading) });
      if ("reason" in asked) throw new Error(asked.message);
      return asked.reply.kind === "json" ? parse(asked.reply.json) : asked.reply;
    },
  };
}

/** The commands run in this process, because a hundred new ones would take a minute. */
function commandWriter({ meshUrl }: Site): Writer {
  async function run(command: string, { name }: Type, reading: Reading) {
    const json = JSON.stringify(reading);
    const outcome = await new TestShell().run(command, name, json, "--via", meshUrl);
    if (outcome.exitCode !== 0) throw new Error(outcome.stderr);
    return outcome;
  }
  return {
    send: async (type, reading) => (await run("send", type, reading)).stderr,
    withdraw: () => Promise.reject(new Error("no command withdraws a value")),
    ask: async ({ Cool }, reading) => parse((await run("ask", Cool.asked, reading)).stdout),
  };
}
