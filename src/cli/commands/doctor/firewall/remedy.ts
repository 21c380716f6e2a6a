/**
 * Suggests the commands that let a packet pass the firewall. They use the tool that manages the
 * rules, and make the change survive a reboot.
 *
 * Source: ufw(8), firewall-cmd(1), nft(8), iptables(8), the help of netsh advfirewall.
 */
import { existsSync } from "node:fs";
import { asRoot, isPlain, type Remedy } from "../remedy.ts";
import type { BlockingChain } from "./blocking-chains.ts";
import type { Packet } from "./packet.ts";

/** The rule files that distributions load at boot. */
const nftFiles = ["/etc/sysconfig/nftables.conf", "/etc/nftables.nft", "/etc/nftables.conf"];
const iptablesFiles = [
  "/etc/sysconfig/iptables",
  "/etc/iptables/iptables.rules",
  "/etc/iptables/rules-save",
  "/etc/iptables/rules.v4",
];

const permanently = "to make it permanent";

export function remedyOf(packet: Packet, barrier: BlockingChain): Remedy {
  const { table, chain } = barrier;
  if (table.name === "firewalld" || table.chains.has("INPUT_ZONES")) {
    return forFirewalld(packet, barrier);
  }
  const byUfw = isUfw(barrier) ? forUfw(packet, barrier) : undefined;
  if (byUfw !== undefined) return byUfw;
  if (!isPlain(table.name) || !isPlain(chain)) return { remedy: "accept it first in that chain" };
  return table.tool === "nft" ? forNft(packet, barrier) : forIptables(packet, barrier);
}

export function isUfw({ table }: BlockingChain): boolean {
  return table.chains.has("ufw-user-input");
}

/** General advice for systems whose rules `doctor` does not read. */
export function remedyOn(
  platform: string,
  udpPort: number,
  tcpPorts: readonly (number | string)[],
): Remedy {
  if (platform === "darwin") {
    return {
      remedy:
        "in System Settings, allow your terminal or editor under Privacy & Security > Local Network, " +
        "and incoming connections for node under Network > Firewall > Options",
    };
  }
  if (platform !== "win32") {
    const tcp = tcpPorts.map((port) => `, TCP port ${port}`).join("");
    return { remedy: `allow IGMP, UDP port ${udpPort}${tcp} in the firewall's configuration` };
  }
  const add = "netsh advfirewall firewall add rule name=plexo dir=in action=allow";
  const commands = [
    `${add} protocol=UDP localport=${udpPort} remoteip=localsubnet`,
    ...tcpPorts.map((port) => `${add} protocol=TCP localport=${port}`),
  ];
  const block =
    "delete any inbound rule that blocks Node.js in wf.msc, because it takes precedence";
  return { remedy: `as administrator: ${commands.join(" and ")} and ${block}`, commands };
}

/** Undefined if the packet is dropped before ufw's user rules apply. */
function forUfw(
  { way, protocol, port, portLast, stage }: Packet,
  { droppers }: BlockingChain,
): Remedy | undefined {
  const names = [...droppers];
  const isLate = (name: string): boolean => /^ufw-(?:user|after|reject|skip)-/.test(name);
  if (stage !== undefined || !names.every(isLate)) return undefined;
  const what =
    port === undefined
      ? "proto igmp to 224.0.0.0/4"
      : `${spanText(port, ":", portLast)}/${protocol}`;
  const allow = `allow ${way} ${what}`;
  if (!names.some((name) => name.startsWith("ufw-user-"))) return asRoot(`ufw ${allow}`);
  // The first command overrides a wider deny rule. It skips an equal rule, which the second command
  // replaces.
  return asRoot(`ufw prepend ${allow} && ufw ${allow}`);
}

function forFirewalld(
  { way, protocol, port, portLast }: Packet,
  { droppers, path }: BlockingChain,
): Remedy {
  if (way === "out") {
    return {
      remedy: "allow it in the policy that blocks it: see firewall-cmd --list-all-policies",
    };
  }
  // The chain of the interface's zone comes before its parts, such as filter_IN_public_allow.
  const [zone] = [...path].flatMap(
    (name) => /^(?:filter_)?IN_(?!policy_|allow-host-ipv6)(.+)$/.exec(name)?.[1] ?? [],
  );
  if (zone !== undefined && !isPlain(zone)) return { remedy: "allow it in the interface's zone" };
  const command = `firewall-cmd --permanent${zone === undefined ? "" : ` --zone=${zone}`}`;
  if ([...droppers].some((name) => /_(?:pre|deny)$/.test(name))) {
    return asRoot(
      `${command} --list-rich-rules`,
      "remove the one that drops it with --remove-rich-rule, then run firewall-cmd --reload",
    );
  }
  const what =
    port === undefined
      ? "--add-protocol=igmp"
      : `--add-port=${spanText(port, "-", portLast)}/${protocol}`;
  return asRoot(`${command} ${what} && firewall-cmd --reload`);
}

/** Saving the whole rule set would replace the user's file, and include the tables of other programs. */
function forNft(
  { protocol, port, portLast, stage }: Packet,
  { table, chain }: BlockingChain,
): Remedy {
  const end = stage === "reply" ? "sport" : "dport";
  // Exclude new connections, because any host can choose this source port.
  const only = stage === "reply" ? " tcp flags & (syn|ack) != syn" : "";
  const rule = `${port === undefined ? "ip protocol igmp" : `${protocol} ${end} ${spanText(port, "-", portLast)}`}${only} accept`;
  const file = nftFiles.find((path) => existsSync(path)) ?? "the file that defines it";
  return asRoot(
    `nft insert rule ${table.family} ${table.name} ${chain} ${only === "" ? rule : `"${rule}"`}`,
    `${permanently}, put "${rule}" first in that chain in ${file}`,
  );
}

function forIptables({ protocol, port, portLast, stage }: Packet, barrier: BlockingChain): Remedy {
  const { table, chain } = barrier;
  const ports = spanText(port, ":", portLast);
  const end = stage === "reply" ? ` --sport ${ports} ! --syn` : ` --dport ${ports}`;
  const rule = `-p ${protocol}${port === undefined ? "" : end} -j ACCEPT`;
  const command = `${table.tool} -t ${table.name} -I ${chain} ${rule}`;
  if (isUfw(barrier)) {
    const place = [...barrier.droppers].join(", ") || chain;
    return asRoot(
      command,
      `${permanently}, remove the rule in ${place}: see /etc/ufw/before.rules`,
    );
  }
  const file = iptablesFiles.find((path) => existsSync(path));
  if (file === undefined) {
    const how = "save the rules, for example with the package iptables-persistent";
    return asRoot(command, `${permanently}, ${how}`);
  }
  const save = `${table.tool}-save -f ${file}`;
  return { ...asRoot(command, `${permanently}: ${save}`), commands: [command, save] };
}

function spanText(first: number | undefined, separator: string, last: number | undefined): string {
  return last === undefined ? `${first}` : `${first}${separator}${last}`;
}
