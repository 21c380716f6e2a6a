/**
 * Lan: a network of hosts for a test, each of which is a network namespace of Linux, connected by veth
 * pairs and a bridge. There may be a second network ("far"), which a host named `relay` connects to the
 * first one ("near").
 *
 * `Symbol.asyncDispose` removes everything, as does the end of the process. What a killed process
 * leaves behind is removed by the next one.
 */
import { execFileSync } from "node:child_process";
import process from "node:process";
import { run } from "../../../support/set-up/process.ts";

export interface Host {
  readonly name: string;
  readonly namespace: string;
  /** The address of its interface `eth0`. */
  readonly address: string;
  readonly address6: string;
  /** Turns a command into one that runs on this host. */
  command(command: readonly [string, ...string[]]): readonly [string, ...string[]];
  /** Runs `ip` on this host, for example `ip("link", "set", "eth0", "down")`. */
  ip(...args: readonly string[]): Promise<string>;
  /** Runs a command of `nft` on this host. */
  nft(command: string): Promise<string>;
  /** From now on drops this percentage of the UDP datagrams that arrive at the port. */
  lose(percent: number, port: number): Promise<void>;
  /** From now on drops UDP datagrams that arrive at the port with a different TTL. */
  dropUnlessTtl(ttl: number, port: number): Promise<void>;
}

export interface LanOptions {
  readonly near: readonly string[];
  readonly far?: readonly string[];
}

const prefix = "plexo-interop";

/** The number of the relay. Other hosts have lower ones. */
const relayNumber = 254;

/** The existing namespaces of this process. */
const open = new Set<string>();
let lanCount = 0;

export class Lan implements AsyncDisposable {
  readonly #hosts = new Map<string, Host>();
  readonly #namespaces: string[] = [];
  readonly #name = `${prefix}-${process.pid}-${lanCount++}`;

  static async open({ near, far = [] }: LanOptions): Promise<Lan> {
    const lan = new Lan();
    try {
      await lan.#build(near, far);
    } catch (error) {
      await lan[Symbol.asyncDispose]();
      throw error;
    }
    return lan;
  }

  /** All hosts except the relay. */
  get hosts(): readonly Host[] {
    return [...this.#hosts.values()].filter(({ name }) => name !== "relay");
  }

  /** The namespace of the bridges. It has no address. */
  get switch(): Pick<Host, "command" | "nft"> {
    return hostOf("switch", `${this.#name}-switch`, 0, 0);
  }

  host(name: string): Host {
    const host = this.#hosts.get(name);
    if (host === undefined) throw new Error(`there is no host ${name}`);
    return host;
  }

  /** Disconnects these hosts of the near network from the others. */
  async part(names: readonly string[]): Promise<void> {
    const bridge = `${this.#name}-switch`;
    await addBridge(bridge, "apart");
    await this.#plugInto("apart", names);
  }

  /** Connects these hosts again. */
  async heal(names: readonly string[]): Promise<void> {
    await this.#plugInto("br0", names);
    await ip("-n", `${this.#name}-switch`, "link", "del", "apart");
  }

  async #plugInto(device: string, names: readonly string[]): Promise<void> {
    const numbers = [...this.#hosts.keys()];
    for (const name of names) {
      const port = portOf(0, numbers.indexOf(name) + 1);
      await ip("-n", `${this.#name}-switch`, "link", "set", port, "master", device);
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const namespace of this.#namespaces.splice(0)) {
      await run("ip", ["netns", "del", namespace]);
      open.delete(namespace);
    }
  }

  async #build(near: readonly string[], far: readonly string[]): Promise<void> {
    const bridge = await this.#namespace("switch");
    const sides = far.length === 0 ? [near] : [near, far];
    for (const [side, names] of sides.entries()) {
      await addBridge(bridge, `br${side}`);
      for (const [index, name] of names.entries()) {
        const namespace = await this.#namespace(name);
        await plug({ namespace, bridge, side, number: index + 1, device: "eth0" });
        if (sides.length > 1) await routeByRelay(namespace, side);
        this.#hosts.set(name, hostOf(name, namespace, side, index + 1));
      }
    }
    if (sides.length > 1) await this.#addRelay(bridge);
  }

  async #addRelay(bridge: string): Promise<void> {
    const namespace = await this.#namespace("relay");
    for (const side of [0, 1]) {
      await plug({ namespace, bridge, side, number: relayNumber, device: `eth${side}` });
    }
    // Datagrams to a single host are forwarded between the networks unchanged.
    await run("ip", [
      ...["netns", "exec", namespace],
      ...["sh", "-c", "echo 1 > /proc/sys/net/ipv4/ip_forward"],
    ]);
    this.#hosts.set("relay", hostOf("relay", namespace, 0, relayNumber));
  }

  async #namespace(name: string): Promise<string> {
    const namespace = `${this.#name}-${name}`;
    open.add(namespace);
    await ip("netns", "add", namespace);
    this.#namespaces.push(namespace);
    await ip("-n", namespace, "link", "set", "lo", "up");
    return namespace;
  }
}

/** The address of the host with this number in a network: 0 for near, 1 for far. */
function addressOf(side: number, number: number): string {
  return `10.77.${side}.${number}`;
}

/** The address of the relay in a network. */
export function relayAddress(side: number): string {
  return addressOf(side, relayNumber);
}

/** Removes what killed processes have left behind. */
export async function removeLeftovers(): Promise<void> {
  const listed = await run("ip", ["netns", "list"]);
  for (const [namespace, pid] of listed.matchAll(new RegExp(`^${prefix}-(\\d+)-\\S+`, "gm"))) {
    if (!isRunning(Number(pid))) await ip("netns", "del", namespace);
  }
}

/** Removes everything of this process synchronously, when it exits. */
function removeAll(): void {
  for (const namespace of open) {
    try {
      execFileSync("ip", ["netns", "del", namespace], { stdio: "ignore" });
    } catch {
      // The namespace does not exist yet, or not any more.
    }
  }
}

process.on("exit", removeAll);
for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) {
  process.on(signal, () => process.exit(1));
}

interface Plug {
  readonly namespace: string;
  readonly bridge: string;
  readonly side: number;
  readonly number: number;
  readonly device: string;
}

async function addBridge(namespace: string, device: string): Promise<void> {
  await ip("-n", namespace, "link", "add", device, "type", "bridge", "mcast_snooping", "0");
  await ip("-n", namespace, "link", "set", device, "up");
}

/** The port of the switch for the host with this number in a network. */
function portOf(side: number, number: number): string {
  return `port${side}.${number}`;
}

async function plug({ namespace, bridge, side, number, device }: Plug): Promise<void> {
  const port = portOf(side, number);
  const veth = ["link", "add", device, "netns", namespace, "type", "veth"];
  await ip(...veth, "peer", "name", port, "netns", bridge);
  await ip("-n", bridge, "link", "set", port, "master", `br${side}`, "up");
  const address = [`${addressOf(side, number)}/24`, "dev", device];
  await ip("-n", namespace, "address", "add", ...address);
  const address6 = [`${address6Of(side, number)}/64`, "dev", device, "nodad"];
  await ip("-n", namespace, "address", "add", ...address6);
  await ip("-n", namespace, "link", "set", device, "up");
}

async function routeByRelay(namespace: string, side: number): Promise<void> {
  await ip("-n", namespace, "route", "add", "default", "via", relayAddress(side));
}

function hostOf(name: string, namespace: string, side: number, number: number): Host {
  return {
    name,
    namespace,
    address: addressOf(side, number),
    address6: address6Of(side, number),
    command: (command) => ["ip", "netns", "exec", namespace, ...command],
    ip: (...args) => ip("-n", namespace, ...args),
    nft: (command) => nft(namespace, command),
    lose: (percent, port) =>
      drop(namespace, percent > 0 ? [`udp dport ${port} numgen random mod 100 < ${percent}`] : []),
    dropUnlessTtl: (ttl, port) => drop(namespace, [`udp dport ${port} ip ttl != ${ttl}`]),
  };
}

/** From now on, a host drops only the packets that match one of these expressions. */
async function drop(namespace: string, matches: readonly string[]): Promise<void> {
  await nft(namespace, "add table inet loss");
  await nft(namespace, "add chain inet loss input { type filter hook input priority 0; }");
  await nft(namespace, "flush chain inet loss input");
  for (const match of matches) {
    await nft(namespace, `add rule inet loss input ${match} counter drop`);
  }
}

function nft(namespace: string, command: string): Promise<string> {
  return run("ip", ["netns", "exec", namespace, "nft", command]);
}

function address6Of(side: number, number: number): string {
  return `fd77:${side}::${number}`;
}

function ip(...args: readonly string[]): Promise<string> {
  return run("ip", args);
}

function isRunning(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch {
    return false;
  }
}
