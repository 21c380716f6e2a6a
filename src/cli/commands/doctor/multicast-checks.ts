/** Checks which interface multicast uses, and whether a message to a group loops back there. */
import { readFileSync } from "node:fs";
import { networkInterfaces } from "node:os";
import process from "node:process";
import { PlexoError, TransportError, UsageError } from "plexo";
import { type MulticastInterface, openEpgm } from "plexo/epgm";
import type { Finding } from "./finding.ts";
import { describeHolders, holdersOf } from "./port-holders.ts";
import { asRoot, isPlain, type Remedy } from "./remedy.ts";

const groups = "239.255.0.0/16";

/** A group that is never assigned to a type, and that plexo does not otherwise use. */
const testGroup = "239.255.0.31";

/** A message loops back at once; this timeout allows for a busy machine. */
const timeoutMs = 400;

export interface MulticastTarget {
  readonly interface: string | undefined;
  readonly port: number;
}

/**
 * The interface that multicast uses with a key or `open`; undefined if there is none. Sends nothing.
 * @throws {UsageError} if the interface in `place` does not exist.
 */
export async function findInterface(
  place: MulticastTarget,
): Promise<MulticastInterface | undefined> {
  try {
    const node = await openEpgm({ ...place, open: true });
    await node.close();
    return node.interface;
  } catch (error) {
    if (error instanceof TransportError) return undefined;
    throw error;
  }
}

export function examineInterface(
  networkInterface: MulticastInterface | undefined,
  isNamed: boolean,
  platform: string = process.platform,
): readonly Finding[] {
  const others = externalInterfaces().filter(({ name }) => name !== networkInterface?.name);
  const check = "interface";
  if (networkInterface === undefined) {
    return [
      {
        check,
        state: "wrong",
        text: "No network interface is up, not even the loopback interface",
        evidence: `interfaces that are down or have no address: ${inactiveInterfaces()}`,
        ...loopbackRemedyOn(platform),
      },
    ];
  }
  const details = { interface: networkInterface, others };
  if (isNamed || !networkInterface.internal) {
    const besides = others.length === 0 ? "" : `, not ${listed(others.map(nameOf))}`;
    const text = `Multicast to other machines uses ${nameOf(networkInterface)}${besides}`;
    if (isNamed || others.length === 0) return [{ check, state: "ok", text, details }];
    const urls = new Set(others.map((each) => `multicast://?interface=${argumentOf(each)}`));
    const evidence =
      "multicast uses one interface: that of the default route, which a VPN may take";
    const remedy = `for programs on another network, use ${[...urls].join(" or ")}; or mesh:// in all programs, which uses every interface`;
    return [{ check, state: "note", text, evidence, remedy, details }];
  }
  const [first] = others;
  const [unnumbered] = externalInterfaces("IPv6").filter(
    ({ name }) => name !== networkInterface.name,
  );
  const text = `Multicast stays on this machine: it uses ${nameOf(networkInterface)}`;
  if (first === undefined) {
    const evidence = `no other interface has an IPv4 address; interfaces that are down or have no address: ${inactiveInterfaces()}`;
    const remedy =
      unnumbered === undefined
        ? "connect this machine to a network"
        : `give ${unnumbered.name} an IPv4 address, or use IPv6: multicast://[ff15::]/112`;
    return [{ check, state: "wrong", text, evidence, remedy, details }];
  }
  return [
    {
      check,
      state: "wrong",
      text,
      evidence: `no route leads to ${groups}, though there are ${listed(others.map(nameOf))}`,
      ...routeRemedyOn(platform, first),
      details,
    },
  ];
}

function loopbackRemedyOn(platform: string): Remedy {
  if (platform === "win32")
    return { remedy: "restart Windows, which restores its loopback interface" };
  return asRoot(platform === "linux" ? "ip link set lo up" : "ifconfig lo0 up");
}

/** Suggests the URL first: it needs no privileges, and survives a reboot. */
function routeRemedyOn(platform: string, via: Named): Remedy {
  const url = `use multicast://?interface=${argumentOf(via)}`;
  const commandOn: Readonly<Record<string, string>> = {
    linux: `ip route add ${groups} dev ${via.name}`,
    darwin: `route add -net ${groups} -interface ${via.name}`,
  };
  const command = commandOn[platform];
  if (command === undefined || !isPlain(via.name)) return { remedy: url };
  const lasting = "to make the route permanent, add it to the network configuration";
  const { remedy } = asRoot(command, lasting);
  return { remedy: `${url}; or ${remedy}`, commands: [command] };
}

/**
 * Names an interface in a command or URL. Uses the address if the name needs quoting, as most do on
 * Windows.
 */
function argumentOf({ name, address }: Named): string {
  return isPlain(name) ? name : address;
}

/**
 * Sends one message to a test group, by default on the loopback interface, and checks that it
 * arrives.
 */
export async function examineLoopback({
  interface: given,
  port,
}: MulticastTarget): Promise<Finding> {
  const via = given ?? "127.0.0.1";
  const details = { interface: via, group: testGroup, port };
  const check = "multicast";
  const place = `${testGroup}:${port} on ${via}`;
  try {
    const ms = await measureLoopback(via, port);
    if (ms !== undefined) {
      const text = `What is sent to groups on ${via} comes back`;
      return { check, state: "ok", text, evidence: `${place}, UDP, after ${ms} ms`, details };
    }
    return {
      check,
      state: "wrong",
      text: `Nothing that is sent to groups on ${via} comes back`,
      evidence: `a message to ${place} did not arrive within ${timeoutMs} ms`,
      remedy: `usually a firewall blocks it: allow UDP to ${groups}, port ${port}; or use mesh://`,
      details,
    };
  } catch (error) {
    if (!(error instanceof PlexoError)) throw error;
    const { code } = error.details;
    if (code === "EADDRINUSE") return takenPort(port, error);
    return {
      check,
      state: "wrong",
      text: `Multicast does not work on ${via}`,
      evidence: error.message,
      ...remedyOf(error, port),
      details: { ...details, code },
    };
  }
}

/** Empty if there is nothing to add to the error's message. */
function remedyOf(error: PlexoError, port: number): Partial<Remedy> {
  if (error instanceof UsageError) return loopbackRemedyOn(process.platform);
  // On Windows EACCES is a reserved port, as the message says.
  const codes = process.platform === "win32" ? ["EPERM"] : ["EPERM", "EACCES"];
  const isBlocked = codes.includes(String(error.details["code"]));
  return isBlocked ? { remedy: `allow UDP to ${groups}, port ${port}, in the firewall` } : {};
}

/** The finding for what cannot be tested from this machine alone. */
export function untestedFinding(networkInterface: MulticastInterface, isNamed: boolean): Finding {
  const check = "network";
  const state = "unseen";
  if (!isNamed) {
    return {
      check,
      state,
      text: `Whether multicast works on ${networkInterface.name}: nothing was sent there`,
      remedy: `npx plexo doctor --interface ${argumentOf(networkInterface)} sends a message to a group`,
    };
  }
  return {
    check,
    state,
    text: "Whether the network carries multicast to other machines",
    remedy: `npx plexo echo dev.Try.json --via "multicast://?open" there, and here: npx plexo send dev.Try.json 1 --via "multicast://?open"; if nothing arrives, use mesh://`,
  };
}

/**
 * @returns After how many milliseconds the message came back; undefined if it did not.
 * @throws {TransportError} if a socket operation fails.
 */
async function measureLoopback(via: string, port: number): Promise<number | undefined> {
  let settle: (outcome: number | TransportError | undefined) => void = () => {};
  const outcome = new Promise<number | TransportError | undefined>((resolve) => {
    settle = resolve;
  });
  const options = { interface: via, port, open: true, graceMs: 0 };
  // Two nodes, because a node does not receive its own messages.
  const receiver = await openEpgm(options);
  const sender = await openEpgm(options, settle);
  // After a stall the timer fires first. `setImmediate` lets the event loop read pending datagrams
  // before the timeout counts.
  const timer = setTimeout(() => setImmediate(() => settle(undefined)), timeoutMs);
  try {
    let sentMs = 0;
    await receiver.join(testGroup, { message: () => settle(performance.now() - sentMs) });
    const channel = await sender.join(testGroup, { failed: settle });
    sentMs = performance.now();
    await channel.send([new Uint8Array(1)]);
    const result = await outcome;
    if (result instanceof TransportError) throw result;
    return result === undefined ? undefined : Math.ceil(result);
  } finally {
    clearTimeout(timer);
    await Promise.all([receiver.close(), sender.close()]);
  }
}

function takenPort(port: number, error: PlexoError): Finding {
  const holders = holdersOf("udp", port);
  return {
    check: "port",
    state: "wrong",
    text: `UDP port ${port} is taken: multicast cannot use it`,
    evidence: holders?.length ? `${describeHolders(holders)}; ${error.message}` : error.message,
    remedy: `stop it, or give all programs another port: multicast://${groups}:PORT`,
    details: { protocol: "udp", port, ...(holders && { holders }) },
  };
}

interface Named {
  readonly name: string;
  readonly address: string;
}

/** The interfaces that can reach other machines. */
function externalInterfaces(wanted: "IPv4" | "IPv6" = "IPv4"): readonly Named[] {
  return Object.entries(networkInterfaces()).flatMap(([name, all = []]) =>
    all
      .filter(({ family, internal }) => family === wanted && !internal)
      .map(({ address }) => ({ name, address })),
  );
}

/** The interfaces that are down or have no address. Only Linux lists them. */
function inactiveInterfaces(): string {
  try {
    // Not /sys/class/net, which may show the interfaces of another network namespace.
    const table = readFileSync("/proc/net/dev", "latin1");
    const present = networkInterfaces();
    const names = [...table.matchAll(/^ *(\S+?):/gm)].flatMap(([, name = ""]) =>
      Object.hasOwn(present, name) ? [] : [name],
    );
    return listed(names);
  } catch {
    return "not known on this system";
  }
}

function nameOf({ name, address }: Named): string {
  return `${name} (${address})`;
}

function listed(names: readonly string[]): string {
  return names.join(", ") || "none";
}
