/**
 * Finds the processes that have bound a port, on Linux.
 *
 * Source: proc(5), /proc/net/tcp and /proc/pid/fd. Addresses are in the byte order of the machine.
 */
import { readdirSync, readFileSync, readlinkSync } from "node:fs";
import { endianness } from "node:os";
import { basename } from "node:path";

export interface Holder {
  /** `127.0.0.1:5580`, `[::]:5580` */
  readonly address: string;
  readonly user: number;
  /** For other users' processes, only root sees these two. */
  readonly process?: number;
  readonly program?: string;
}

const listening = "0A";

/** Undefined if the system has no /proc/net table. */
export function holdersOf(protocol: "tcp" | "udp", port: number): readonly Holder[] | undefined {
  const tables = [`/proc/net/${protocol}`, `/proc/net/${protocol}6`].map(readTable);
  if (tables[0] === undefined) return undefined;
  const rows = tables.flatMap((table = []) => table).filter((row) => row.port === port);
  const held = protocol === "tcp" ? rows.filter(({ state }) => state === listening) : rows;
  const owners = ownersOf(new Set(held.map(({ inode }) => inode)));
  return held.map(({ address, user, inode }) => ({ address, user, ...owners.get(inode) }));
}

/** Further processes are only counted. */
const namedMax = 4;

/** Returns text such as `node (process 812) at 127.0.0.1:5580`. Each process is named once. */
export function describeHolders(holders: readonly Holder[]): string {
  const named = new Map<unknown, string>();
  for (const { address, user, process, program } of holders) {
    const who =
      process === undefined
        ? `a process of user ${user}, which cannot be seen from here,`
        : `${program} (process ${process})`;
    if (!named.has(process ?? address)) named.set(process ?? address, `${who} at ${address}`);
  }
  const all = [...named.values()];
  const more = all.length > namedMax ? `, and ${all.length - namedMax} more` : "";
  return all.slice(0, namedMax).join(", ") + more;
}

interface Row {
  readonly address: string;
  readonly port: number;
  readonly state: string;
  readonly user: number;
  readonly inode: string;
}

function readTable(path: string): readonly Row[] | undefined {
  try {
    const lines = readFileSync(path, "latin1").trimEnd().split("\n").slice(1);
    return lines.map((line) => {
      const [, local = "", , state = "", , , , user, , inode = ""] = line.trim().split(/\s+/);
      const [host = "", port = ""] = local.split(":");
      const number = Number.parseInt(port, 16);
      return {
        address: `${hostOf(host)}:${number}`,
        port: number,
        state,
        user: Number(user),
        inode,
      };
    });
  } catch {
    return undefined;
  }
}

function hostOf(hex: string): string {
  const words = (hex.match(/.{8}/g) ?? []).map((word) => Buffer.from(word, "hex"));
  if (endianness() === "LE") for (const word of words) word.reverse();
  const bytes = Buffer.concat(words);
  if (bytes.length === 4) return bytes.join(".");
  // `URL` compresses the IPv6 address.
  return new URL(`http://[${bytes.toString("hex").match(/.{4}/g)?.join(":")}]`).hostname;
}

type Owner = Required<Pick<Holder, "process" | "program">>;

function ownersOf(inodes: ReadonlySet<string>): ReadonlyMap<string, Owner> {
  const owners = new Map<string, Owner>();
  if (inodes.size === 0) return owners;
  for (const id of namesIn("/proc")) {
    if (!/^\d+$/.test(id)) continue;
    for (const file of namesIn(`/proc/${id}/fd`)) {
      const inode = /^socket:\[(\d+)\]$/.exec(targetOf(`/proc/${id}/fd/${file}`))?.[1] ?? "";
      if (!inodes.has(inode) || owners.has(inode)) continue;
      owners.set(inode, { process: Number(id), program: basename(targetOf(`/proc/${id}/exe`)) });
      if (owners.size === inodes.size) return owners;
    }
  }
  return owners;
}

/** Empty if the process has exited meanwhile, or belongs to another user. */
function namesIn(folder: string): readonly string[] {
  try {
    return readdirSync(folder);
  } catch {
    return [];
  }
}

function targetOf(link: string): string {
  try {
    return readlinkSync(link);
  } catch {
    return "";
  }
}
