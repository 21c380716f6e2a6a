/** Places: which programs the brewery has, and how each is started. */
import { existsSync } from "node:fs";
import type { Run } from "./history.ts";
import { pollConsole } from "./observers/console.ts";
import { plexo } from "./observers/exports.ts";
import { useGateway } from "./observers/gateway.ts";
import { readRecording } from "./observers/recording.ts";
import type { Program } from "./program.ts";
import { versions } from "./versions.ts";

export interface Launch extends Run {
  readonly version: string;
  readonly seed: number;
  /** Its URL in its own network, and in each of them. */
  readonly url: string;
  readonly urls: Readonly<Record<"cellar" | "office" | "devices", string>>;
  /** What the server for clients keeps through its restarts. */
  readonly clients: Readonly<{ port: number; tokenFile: string; log: string }>;
  /** The folder of its code, and a path for its own use. */
  readonly folder: string;
  readonly path: string;
}

export interface Place {
  /** Default: the seed chooses. */
  readonly network?: "cellar" | "office";
  /** The arguments for Node. Default: those for `member.ts`. */
  readonly args?: (launch: Launch) => readonly string[];
  /** What the operator can deploy. The first one runs at the start. */
  readonly versions?: readonly string[];
  /** For a client, the place of its server, which must be listed earlier. */
  readonly server?: string;
  readonly hasStore?: boolean;
  /** It runs only during an action. */
  readonly isGuest?: boolean;
  /** Default: it has printed something. */
  readonly isUp?: (program: Program) => boolean;
  /** Reports for a program that cannot, and resolves after its end. */
  readonly observe?: (program: Program) => Promise<void>;
  /** Reports what the program has left. It runs when all have ended, so that it stalls none of them. */
  readonly inspect?: (program: Program) => unknown;
}

const controller = { versions: versions.controller, hasStore: true };
const tank = { versions: versions.tank };
/** `plexo serve` takes turns with each of the commands that it combines. */
const serve = [plexo, "serve", "--port", "0"];
const bridge = [plexo, "bridge"];
const tools: Readonly<Record<string, readonly string[]>> = {
  ls: ["ls"],
  why: ["why", "dev.brewery.SetPoint.json"],
  echo: ["echo", ">", "--kept", "--for", "3s"],
};

export const valueMaxOf: Readonly<Record<string, number>> = { narrow: 30 };

export const places: Readonly<Record<string, Place>> = {
  bridge: {
    network: "cellar",
    versions: versions.bridge,
    args: ({ version, urls }) => [
      ...(version === "serve" ? serve : bridge),
      urls.cellar,
      urls.office,
    ],
  },
  "device-bridge": {
    network: "cellar",
    versions: versions["device-bridge"],
    args: ({ version, url, urls }) => [
      ...(version === "serve" ? serve : bridge),
      urls.devices,
      url,
      "--topic",
      "plexo.devices.>",
    ],
  },
  "controller-a": { ...controller, network: "cellar" },
  "controller-b": controller,
  "controller-copy": { ...controller, isGuest: true },
  "tank-a": { ...tank, network: "cellar" },
  "tank-b": { ...tank, network: "office" },
  thermostat: {},
  "client-server": {
    args: ({ url, clients: { port, tokenFile, log } }) => [
      ...[plexo, "serve", url, "--port", `${port}`, "--token-file", tokenFile],
      ...["--log", log, "--max-size", "1GB"],
    ],
    isUp: ({ run, output }) => output.includes(`:${run.clients.port}`),
  },
  sensor: { server: "client-server", versions: versions.sensor },
  pump: { server: "client-server" },
  "panel-a": { network: "cellar" },
  "panel-b": { network: "office" },
  "visitor-a": { network: "cellar", isGuest: true },
  "visitor-b": { network: "office", isGuest: true },
  "job-a": { network: "cellar", isGuest: true },
  "job-b": { network: "office", isGuest: true },
  logger: {
    versions: versions.logger,
    args: ({ version, url, path }) =>
      version === "serve"
        ? [...serve, url, "--log", path, "--max-size", "1GB"]
        : [plexo, "record", ">", "-o", path, "--via", url],
    isUp: ({ run, output }) => existsSync(run.path) || output.includes("#token="),
    inspect: readRecording,
  },
  console: {
    versions: versions.console,
    args: ({ version, url, path }) =>
      version === "serve"
        ? [...serve, url, "--log", path, "--max-size", "1GB"]
        : [plexo, "console", "--no-open", "--port", "0", "--via", url],
    isUp: ({ output }) => output.includes("#token="),
    observe: pollConsole,
    inspect: async (program) => {
      if (program.run.version === "serve") await readRecording(program);
    },
  },
  gateway: {
    versions: versions.gateway,
    args: ({ version, url }) =>
      version === "serve" ? [...serve, url] : [...bridge, "http://127.0.0.1:0?bind", url],
    isUp: ({ output }) => /between http:|#token=/.test(output),
    observe: useGateway,
  },
  tool: {
    args: ({ version, url }) => [plexo, ...(tools[version] ?? []), "--via", url],
    versions: versions.tool,
    isGuest: true,
    inspect: ({ run, history, output }) => {
      const wanted = run.version === "why" ? "controller-a" : "dev.brewery.SetPoint.json";
      history.add("printed", run, { output, wanted, source: "controller-a" }, run.endMs);
    },
  },
  "tool-for-devices": {
    args: ({ urls }) => [plexo, ...(tools["echo"] ?? []), "--via", urls.devices],
    versions: versions["tool-for-devices"],
    isGuest: true,
    inspect: ({ run, history, output }) => {
      const wanted = "thermometer-b";
      history.add("printed", run, { output, wanted, source: wanted }, run.endMs);
    },
  },
};
