/** Places: which programs the brewery has, and how each is started. */
import { existsSync } from "node:fs";
import { plexo } from "./exports.ts";
import type { Run } from "./history.ts";
import { pollConsole, pollGateway, readRecording } from "./observers.ts";
import type { Program } from "./program.ts";

export interface Launch extends Run {
  readonly version: string;
  readonly seed: number;
  /** Its URL in its own network, and in each of them. */
  readonly url: string;
  readonly urls: Readonly<Record<"cellar" | "office" | "devices", string>>;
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
  readonly hasStore?: boolean;
  /** It runs only during an action. */
  readonly isGuest?: boolean;
  /** Default: it has printed something. */
  readonly isUp?: (program: Program) => boolean;
  /** Reports for a program that cannot, and resolves after its end. */
  readonly observe?: (program: Program) => Promise<void>;
}

const controller = { versions: ["wide", "narrow"], hasStore: true };
const tank = { versions: ["plain", "jams", "psi", "released"] };
/** `plexo serve` takes turns with each of the commands that it combines. */
const serve = [plexo, "serve", "--port", "0"];
const bridge = [plexo, "bridge"];
const tools = ["ls", "why dev.brewery.SetPoint.json", "echo > --kept --for 3s"];

export const valueMaxOf: Readonly<Record<string, number>> = { narrow: 30 };

export const places: Readonly<Record<string, Place>> = {
  bridge: {
    network: "cellar",
    versions: ["serve", "bridge"],
    args: ({ version, urls }) => [
      ...(version === "serve" ? serve : bridge),
      urls.cellar,
      urls.office,
    ],
  },
  "device-bridge": {
    network: "cellar",
    versions: ["serve", "bridge"],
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
  "panel-a": { network: "cellar" },
  "panel-b": { network: "office" },
  "visitor-a": { network: "cellar", isGuest: true },
  "visitor-b": { network: "office", isGuest: true },
  "job-a": { network: "cellar", isGuest: true },
  "job-b": { network: "office", isGuest: true },
  logger: {
    versions: ["record", "serve"],
    args: ({ version, url, path }) =>
      version === "serve"
        ? [...serve, url, "--log", path, "--max-size", "1GB"]
        : [plexo, "record", ">", "-o", path, "--via", url],
    isUp: ({ run, output }) => existsSync(run.path) || output.includes("#token="),
    observe: readRecording,
  },
  console: {
    versions: ["serve", "console"],
    args: ({ version, url, path }) =>
      version === "serve"
        ? [...serve, url, "--log", path, "--max-size", "1GB"]
        : [plexo, "console", "--no-open", "--port", "0", "--via", url],
    isUp: ({ output }) => output.includes("#token="),
    observe: pollConsole,
  },
  gateway: {
    versions: ["serve", "bridge"],
    args: ({ version, url }) =>
      version === "serve" ? [...serve, url] : [...bridge, "http://127.0.0.1:0?bind", url],
    isUp: ({ output }) => /between http:|#token=/.test(output),
    observe: pollGateway,
  },
  tool: {
    args: ({ version, url }) => [plexo, ...version.split(" "), "--via", url],
    versions: tools,
    isGuest: true,
  },
  "tool-for-devices": {
    args: ({ urls }) => [plexo, ...tools[2].split(" "), "--via", urls.devices],
    isGuest: true,
  },
};
