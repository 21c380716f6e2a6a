/** Checks the Node version, the clock, the limit of open files and the size of receive buffers. */
import { createSocket } from "node:dgram";
import { readdirSync, readFileSync } from "node:fs";
import process from "node:process";
import { outputOf } from "./command-output.ts";
import type { Finding } from "./finding.ts";
import { asRoot, type Remedy } from "./remedy.ts";

/** @param version Such as `20.19.0`. */
export function examineNode(version: string): Finding {
  const [major = 0, minor = 0] = version.split(".").map(Number);
  const isSupported = major === 20 ? minor >= 19 : major === 22 ? minor >= 12 : major > 22;
  const details = { version };
  if (isSupported) return { check: "node", state: "ok", text: `Node ${version}`, details };
  return {
    check: "node",
    state: "wrong",
    text: `Node ${version} is not supported`,
    evidence: "plexo needs Node 20.19, 22.12 or later",
    remedy: "install a newer one from https://nodejs.org",
    details,
  };
}

/** How many years a Node build can plausibly be in use. */
const yearsMax = 20;

/**
 * Reports only an impossible date, so a clock that passes may still be wrong.
 * @param zones The version of Node's time zone data, such as `2025c`. Node was built in that year
 *   or later.
 */
export function examineClock(
  nowMs: number,
  zones: string | undefined,
  platform: string = process.platform,
): Finding {
  const now = new Date(nowMs).toISOString();
  const builtYear = Number.parseInt(zones ?? "", 10);
  const year = new Date(nowMs).getUTCFullYear();
  const details = { now };
  if (Number.isNaN(builtYear)) {
    const text = "Whether the clock is right: this Node does not say when it was built";
    return { check: "clock", state: "unseen", text, details };
  }
  if (year >= builtYear && year <= builtYear + yearsMax) {
    return { check: "clock", state: "ok", text: `The clock says ${now}`, details };
  }
  return {
    check: "clock",
    state: "wrong",
    text: `The clock is wrong: it says ${now}`,
    evidence: `this Node was built in ${builtYear} or soon after`,
    ...clockRemedyOn(platform),
    details,
  };
}

function clockRemedyOn(platform: string): Remedy {
  if (platform === "linux") return asRoot("timedatectl set-ntp true");
  if (platform === "darwin") {
    return { remedy: "set the time automatically: System Settings > General > Date & Time" };
  }
  const where = platform === "win32" ? ": Settings > Time & language > Date & time" : "";
  return { remedy: `set the time automatically${where}` };
}

/**
 * The files that a multicast node opens before its first type: sockets for control groups, kept
 * values and sending.
 */
const nodeFiles = 10;

/** The files that Node opens for itself; assumed where they cannot be counted. */
const usualFiles = 20;

export interface OpenFiles {
  /** How many files a process may have open; NaN if the limit is unknown or there is none. */
  readonly limit: number;
  readonly count: number;
}

export async function countFiles(): Promise<OpenFiles> {
  const count = countOpenFiles();
  return { limit: Number.parseInt(await readLimit(), 10), count };
}

/** Node has raised its limit to the maximum, and a child shell inherits that limit. */
async function readLimit(): Promise<string> {
  if (process.platform === "win32") return "";
  if (process.platform !== "linux") return (await outputOf("sh", ["-c", "ulimit -n"])).text ?? "";
  const limits = readFileSync("/proc/self/limits", "latin1");
  return /^Max open files +(\S+)/m.exec(limits)?.[1] ?? "";
}

/** Where the limit is set permanently. */
const limitSettings: Readonly<Record<string, string>> = {
  linux: "nofile in /etc/security/limits.conf, or LimitNOFILE= for a service of systemd",
  darwin: "ulimit -n in the shell's profile, or NumberOfFiles for a job of launchd",
};

export function judgeFiles(
  { limit, count }: OpenFiles,
  platform: string = process.platform,
): Finding {
  const typesMax = limit - count - nodeFiles;
  const details = { limit, open: count, typesMax };
  const needs = `Node has ${count} open, a multicast node needs ${nodeFiles} and one for each type`;
  if (Number.isNaN(limit)) {
    return { check: "files", state: "ok", text: "No limit of open files is known" };
  }
  if (typesMax > 0) {
    const text = `${limit} files may be open: enough for ${typesMax} types by multicast`;
    return { check: "files", state: "ok", text, evidence: needs, details };
  }
  return {
    check: "files",
    state: "wrong",
    text: `Only ${limit} files may be open, too few for multicast`,
    evidence: needs,
    remedy: `raise the limit to 1024 or more: ${limitSettings[platform] ?? "ulimit -n in the shell's profile"}`,
    details,
  };
}

function countOpenFiles(): number {
  try {
    return readdirSync(process.platform === "linux" ? "/proc/self/fd" : "/dev/fd").length;
  } catch {
    return usualFiles;
  }
}

/** The size of the receive buffer that plexo requests for each group. */
const bufferBytes = 4 * 1024 * 1024;

/** Requests a buffer as plexo does, because not every network namespace shows `rmem_max`. */
export async function examineBuffer(): Promise<Finding> {
  const socket = createSocket("udp4");
  try {
    await new Promise<void>((resolve, reject) => {
      socket.once("error", reject);
      socket.bind(0, "127.0.0.1", resolve);
    });
    try {
      socket.setRecvBufferSize(bufferBytes);
    } catch (error) {
      // macOS and BSD reject a size that is too large; Linux reduces it.
      if ((error as NodeJS.ErrnoException).code !== "ERR_SOCKET_BUFFER_SIZE") throw error;
    }
    // Linux doubles the size, for its own book-keeping.
    return judgeBuffer(socket.getRecvBufferSize() / (process.platform === "linux" ? 2 : 1));
  } catch (cause) {
    const text = `The size of receive buffers: ${(cause as Error).message}`;
    return { check: "buffer", state: "unseen", text };
  } finally {
    socket.close();
  }
}

export function judgeBuffer(bytes: number, platform: string = process.platform): Finding {
  const details = { bytes, wanted: bufferBytes };
  const has = `${inKib(bytes)} for each receive buffer`;
  if (bytes >= bufferBytes) {
    return { check: "buffer", state: "ok", text: `The system gives ${has}`, details };
  }
  return {
    check: "buffer",
    state: "note",
    text: `Fast multicast may lose datagrams and retransmit them: the system gives only ${has}`,
    evidence: `plexo asked for ${inKib(bufferBytes)}`,
    ...bufferRemedyOn(platform),
    details,
  };
}

function bufferRemedyOn(platform: string): Remedy {
  const [setting, file] =
    platform === "linux"
      ? [`net.core.rmem_max=${bufferBytes}`, "/etc/sysctl.d/90-plexo.conf"]
      : [`kern.ipc.maxsockbuf=${2 * bufferBytes}`, "/etc/sysctl.conf"];
  if (!["linux", "darwin", "freebsd"].includes(platform)) {
    return { remedy: "if datagrams are lost, lower bitsPerSecond at the senders" };
  }
  const lasting =
    platform === "darwin" ? "run that at boot, by a job of launchd" : `put ${setting} into ${file}`;
  return asRoot(`sysctl -w ${setting}`, `to make it permanent, ${lasting}`);
}

function inKib(bytes: number): string {
  return `${Math.floor(bytes / 1024)} KiB`;
}
