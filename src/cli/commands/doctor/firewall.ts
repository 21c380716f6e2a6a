/**
 * Names the ports that a firewall must admit, and the commands that open them.
 *
 * Source: ufw(8), firewall-cmd(1), nft(8), iptables(8), socketfilterfw(8), the help of netsh advfirewall.
 */
import process from "node:process";
import { beaconPort, meshPorts } from "../../../ganglion/mesh/inspect.ts";
import type { Finding } from "./finding.ts";
import type { Remedy } from "./remedy.ts";

export interface ConfiguredPorts {
  readonly multicastPort: number;
  /** The ports that the user wants to listen on. */
  readonly tcpPorts: readonly number[];
}

/** Incoming packets of one protocol. */
type Traffic = { readonly protocol: "igmp" } | PortRange;

interface PortRange {
  readonly protocol: "udp" | "tcp";
  readonly first: number;
  readonly last?: number;
}

/** One finding for each transport, so that a user opens only the ports that are in use. */
export function firewallFindings(
  { multicastPort, tcpPorts }: ConfiguredPorts,
  platform: string = process.platform,
): readonly Finding[] {
  const needs: Record<string, readonly Traffic[]> = {
    "mesh://": [
      { protocol: "udp", first: beaconPort },
      { protocol: "tcp", ...meshPorts },
    ],
    "multicast://": [{ protocol: "udp", first: multicastPort }, { protocol: "igmp" }],
  };
  if (tcpPorts.length > 0)
    needs["your listeners"] = tcpPorts.map((first) => ({ protocol: "tcp", first }));
  return Object.entries(needs).map(([user, traffic]) => ({
    check: "firewall",
    state: "unseen",
    text: `Whether a firewall lets other machines reach ${user}`,
    evidence: `it must admit ${traffic.map(nameOf).join(" and ")}`,
    ...remedyOn(platform, traffic),
    details: { traffic },
  }));
}

function nameOf(traffic: Traffic): string {
  if (traffic.protocol === "igmp") return "IGMP";
  const noun = traffic.last === undefined ? "port" : "ports";
  return `${traffic.protocol.toUpperCase()} ${noun} ${rangeOf(traffic, " to ")}`;
}

function remedyOn(platform: string, traffic: readonly Traffic[]): Remedy {
  if (platform === "linux") return linuxRemedy(traffic);
  if (platform === "win32") return windowsRemedy(traffic);
  if (platform === "darwin") return macRemedy();
  return { remedy: "allow that in the firewall's configuration" };
}

function linuxRemedy(traffic: readonly Traffic[]): Remedy {
  const commands = [
    traffic.map(ufwCommand).join(" && "),
    `firewall-cmd --permanent ${traffic.map(firewalldOption).join(" ")} && firewall-cmd --reload`,
    traffic.map(nftCommand).join(" && "),
    traffic.map(iptablesCommand).join(" && "),
  ];
  const caveat = "nft and iptables forget the rules at a reboot, unless you save them";
  return {
    remedy: `as root, run the command for your firewall: ${commands.join("; ")}; ${caveat}`,
    commands,
  };
}

function ufwCommand(traffic: Traffic): string {
  if (traffic.protocol === "igmp") return "ufw allow in proto igmp to 224.0.0.0/4";
  return `ufw allow in ${rangeOf(traffic, ":")}/${traffic.protocol}`;
}

function firewalldOption(traffic: Traffic): string {
  if (traffic.protocol === "igmp") return "--add-protocol=igmp";
  return `--add-port=${rangeOf(traffic, "-")}/${traffic.protocol}`;
}

/** The table and the chain are those of the usual `/etc/nftables.conf`. */
function nftCommand(traffic: Traffic): string {
  const match =
    traffic.protocol === "igmp"
      ? "ip protocol igmp"
      : `${traffic.protocol} dport ${rangeOf(traffic, "-")}`;
  return `nft insert rule inet filter input ${match} accept`;
}

function iptablesCommand(traffic: Traffic): string {
  const ports = traffic.protocol === "igmp" ? "" : ` --dport ${rangeOf(traffic, ":")}`;
  return `iptables -I INPUT -p ${traffic.protocol}${ports} -j ACCEPT`;
}

/** The default rules of Windows admit IGMP. */
function windowsRemedy(traffic: readonly Traffic[]): Remedy {
  const add = "netsh advfirewall firewall add rule name=plexo dir=in action=allow";
  const commands = traffic.flatMap((each) => {
    if (each.protocol === "igmp") return [];
    const scope = each.protocol === "udp" ? " remoteip=localsubnet" : "";
    return `${add} protocol=${each.protocol.toUpperCase()} localport=${rangeOf(each, "-")}${scope}`;
  });
  const block =
    "delete any inbound rule that blocks Node.js in wf.msc, because it takes precedence";
  return { remedy: `as administrator: ${commands.join("; ")}; ${block}`, commands };
}

/** The firewall of macOS admits programs, and not ports. */
function macRemedy(): Remedy {
  const commands = ["--add", "--unblockapp"].map(
    (option) =>
      `sudo /usr/libexec/ApplicationFirewall/socketfilterfw ${option} "$(node -p process.execPath)"`,
  );
  const privacy =
    "in System Settings, allow your terminal or editor under Privacy & Security > Local Network";
  return { remedy: `admit node: ${commands.join("; ")}; ${privacy}`, commands };
}

function rangeOf({ first, last }: PortRange, separator: string): string {
  return last === undefined ? `${first}` : `${first}${separator}${last}`;
}
