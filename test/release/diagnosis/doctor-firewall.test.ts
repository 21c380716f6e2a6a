// @module-tag long
/**
 * Compares what `plexo doctor` says about a firewall with what happens to packets from a second host, before
 * and after its remedy. Needs Linux and root; all rules and settings stay in the test's own namespaces.
 */

import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, type TestContext, test, vi } from "vitest";
import type { Finding } from "../../../src/cli/commands/doctor/finding.ts";
import { setUpNamespaces } from "../../services/interop/epgm/namespaces.ts";
import { BuiltCommand } from "../../support/cli/command.ts";
import { installFromDebian, mayInstallFromDebian } from "../../support/set-up/debian.ts";
import { MissingPeer, peersArePromised } from "../../support/set-up/missing-peer.ts";
import { runs } from "../../support/set-up/process.ts";
import { type Probe, Site } from "./doctor-site.ts";

let command: BuiltCommand | undefined;
let missing = "";

beforeAll(async () => {
  try {
    await setUpNamespaces();
    // Not ufw and firewalld, which would start at each boot.
    const hasTools = await runs("sh", ["-c", "command -v iptables && command -v ipset"]);
    if (!hasTools && peersArePromised() && (await mayInstallFromDebian())) {
      await installFromDebian(["iptables", "ipset"]);
    }
    command = new BuiltCommand();
  } catch (error) {
    if (!(error instanceof MissingPeer) || peersArePromised()) throw error;
    missing = error.message;
  }
}, 300_000);

afterAll(() => command?.remove());

/** The Debian package of each command that not every test needs. */
const packages = {
  iptables: "iptables",
  ipset: "ipset",
  ufw: "ufw",
  firewalld: "firewalld",
  "dbus-daemon": "dbus-daemon",
};

/** @param uses A text that names the commands that the test needs. */
async function open({ skip }: TestContext, uses = ""): Promise<Site> {
  if (command === undefined) return skip(missing);
  for (const [name, debian] of Object.entries(packages)) {
    if (uses.includes(name) && !(await runs("sh", ["-c", `command -v ${name}`]))) {
      skip(`the command ${name} is needed; on Debian, by root: apt-get install ${debian}`);
    }
  }
  return Site.open(command.main);
}

const flowNames = {
  control: "UDP to port 5560",
  type: "UDP to port 5560",
  unicast: "unicast UDP",
  tcp: "TCP",
};

/** The finding that names the flow, or else the one about the whole firewall. */
function findingOn(findings: readonly Finding[], flow: string): Finding | undefined {
  return (
    findings.find(({ text }) => text.includes(flow)) ??
    findings.find(({ text }) => /allows plexo|is in the way/.test(text))
  );
}

/** Runs the commands that take effect at once. Saving the rules would change the machine's files. */
async function follow(site: Site, finding: Finding | undefined): Promise<void> {
  const { commands = [], remedy } = finding ?? {};
  expect(commands).not.toEqual([]);
  for (const each of commands) expect(remedy).toContain(each);
  await site.sh(commands.filter((each) => !each.includes("-save")).join("\n"));
}

function table(rules: string, { family = "inet", hook = "input priority 0", more = "" } = {}) {
  return `nft -f - <<'END'
table ${family} filter {
  ${more}
  chain c { type filter hook ${hook}; ${rules}; }
}
END
`;
}

interface Case {
  readonly rules: string;
  readonly state: Finding["state"];
  /** Needed where doctor cannot know it. */
  readonly arrives?: boolean;
  readonly probe?: Probe;
  readonly way?: "in" | "out";
  /** Runs doctor with less than it needs. */
  readonly wrapper?: string;
}

const dropped = "udp dport 5560 drop";
const hiding = (name: string): string => `mount --bind /dev/null "$(command -v ${name})";`;
const unseen = { state: "unseen", arrives: false } as const;

const cases: Readonly<Record<string, Case>> = {
  "a table ip filter that iptables cannot show": {
    rules: table("policy drop", { family: "ip" }),
    state: "wrong",
  },
  "a rule of nft that iptables-save misprints": {
    rules:
      "iptables-nft -A INPUT -m comment --comment -j -p icmp -j DROP; nft add rule ip filter INPUT udp dport { 5, 6 } drop",
    state: "ok",
  },
  "extensions of iptables-nft": {
    rules:
      "iptables-nft -A INPUT -m pkttype --pkt-type multicast -p udp -m multiport --dports 1,5560 -j REJECT",
    state: "wrong",
  },
  "iptables-nft beside legacy tables, each of which drops": {
    rules: "iptables-legacy -t raw -A PREROUTING -p udp -j DROP; iptables-nft -P INPUT DROP",
    state: "wrong",
  },
  "the hook ingress": {
    rules: table(dropped, { family: "netdev", hook: "ingress device eth0 priority 0" }),
    state: "wrong",
  },
  "the hook egress": {
    rules: table(dropped, { family: "netdev", hook: "egress device eth0 priority 0" }),
    state: "wrong",
    way: "out",
  },
  "another device, IPv6, forwarding and a dormant table": {
    rules:
      table("policy drop", { family: "netdev", hook: "ingress device lo priority 0" }) +
      table("policy drop", { family: "ip6" }) +
      table("policy drop", { family: "ip", hook: "forward priority 0" }) +
      table("policy drop", { family: "bridge" }) +
      table("reject with icmpv6 type no-route") +
      `nft add table inet off '{ flags dormant; chain c { type filter hook input priority 0; policy drop; }; }'`,
    state: "ok",
  },
  "a named set and a named map": {
    rules: table("iifname vmap @ways", {
      more: `set ports { type inet_proto . inet_service; elements = { udp . 5560 }; }
        chain lan { ip protocol . th dport @ports drop; }
        map ways { type ifname : verdict; elements = { lo : accept, eth0 : jump lan }; }`,
    }),
    state: "wrong",
  },
  "a set that packets fill": {
    rules: table("add @seen { udp dport }; udp dport @seen drop", {
      more: "set seen { type inet_service; flags dynamic; }",
    }),
    ...unseen,
  },
  "a set of ipset": {
    rules:
      "ipset create s hash:ip; ipset add s 10.77.0.2; iptables -A INPUT -m set --match-set s src -j DROP",
    ...unseen,
  },
  "only the control groups allowed": {
    rules: table("policy drop; ip daddr 239.255.0.0/27 accept"),
    probe: "type",
    ...unseen,
  },
  "only multicast allowed": {
    rules: table("policy drop; meta pkttype multicast accept"),
    probe: "unicast",
    state: "note",
  },
  "a sender that is allowed": {
    rules: table("policy drop; ip saddr 10.77.0.0/24 accept"),
    state: "unseen",
    arrives: true,
  },
  "a rule that changes the port": {
    rules:
      table("udp dport set 9", { family: "ip", hook: "prerouting priority -300" }) +
      table("udp dport 9 drop"),
    ...unseen,
  },
  "packets without connection tracking": {
    rules:
      table("notrack", { family: "ip", hook: "prerouting priority -300" }) +
      table("policy drop; ct state new accept"),
    ...unseen,
  },
  "a state before connection tracking": {
    rules: table("policy drop; ct state new accept", { hook: "prerouting priority -300" }),
    ...unseen,
  },
  "a queue without a program": { rules: "iptables -A INPUT -p udp -j NFQUEUE", ...unseen },
  "the replies of TCP": {
    rules: table("policy drop; udp dport 5560 accept", { hook: "output priority 0" }),
    probe: "tcp",
    state: "wrong",
  },
  "the usual checks of a server, and the NAT of containers": {
    rules: `iptables -P INPUT DROP
      iptables -A INPUT -s 127.0.0.0/8 ! -i lo -j DROP
      iptables -A INPUT -p tcp --tcp-flags ALL NONE -j DROP
      iptables -A INPUT -p tcp ! --syn -m conntrack --ctstate NEW -j DROP
      iptables -A INPUT -m conntrack --ctstate ESTABLISHED,DNAT -j ACCEPT
      iptables -A INPUT -p tcp --syn --dport 5570 -j ACCEPT
      iptables -t nat -A PREROUTING -m addrtype --dst-type LOCAL -p tcp --dport 80 -j DNAT --to 172.17.0.2
      iptables -t nat -A POSTROUTING -s 172.17.0.0/16 -j MASQUERADE`,
    probe: "tcp",
    state: "ok",
  },
  "ARP at the hook ingress": {
    rules: table("policy drop; udp dport 5560 accept", {
      family: "netdev",
      hook: "ingress device eth0 priority 0",
    }),
    probe: "unicast",
    ...unseen,
  },
  ARP: { rules: table("policy drop", { family: "arp" }), probe: "tcp", ...unseen },
  "the rules of a bridge that is the interface": {
    rules: `ip link add br0 type bridge mcast_snooping 0; ip address flush eth0; ip link set eth0 master br0
      ip address add 10.77.0.1/24 dev br0; ip link set br0 up; ip route add default dev br0
      ${table(dropped, { family: "bridge" })}`,
    ...unseen,
  },
  "a filter of tc": {
    rules:
      "tc qdisc add dev eth0 clsact; tc filter add dev eth0 ingress bpf da bytecode '1,6 0 0 2'",
    ...unseen,
  },
  "no nft, though iptables works": {
    rules: `# iptables\n${table(dropped)}`,
    wrapper: hiding("nft"),
    ...unseen,
  },
  "no iptables for the legacy tables": {
    rules: "iptables-legacy -P INPUT DROP",
    wrapper: hiding("iptables-legacy"),
    ...unseen,
  },
  "no iptables for the extensions": {
    rules: "iptables-nft -A INPUT -p udp -j REJECT",
    wrapper: hiding("iptables-nft"),
    ...unseen,
  },
  "no permission": {
    rules: table(dropped),
    wrapper: "setpriv --bounding-set=-net_admin --inh-caps=-net_admin",
    ...unseen,
  },
};

describe.concurrent("plexo doctor", () => {
  test("is right about ufw, and its remedies survive a reload", async (context) => {
    await using site = await open(context, "ufw iptables");
    await site.sh(`cd ${site.folder}; cp /usr/share/ufw/iptables/*.rules /usr/share/ufw/ufw.conf .
      : > sysctl.conf; mkdir applications.d; sed 's/^IPV6=.*/IPV6=no/' /etc/default/ufw > default`);
    site.prelude = `mount --bind ${site.folder} /etc/ufw; mount --bind ${site.folder}/default /etc/default/ufw`;
    await site.sh("ufw --force enable; ufw deny in 5000:5565/udp; ufw deny in 5570/tcp");
    await expectRemediesToLast(site, "ufw reload");
  }, 180_000);

  test("is right about firewalld, and its remedies name the zone and survive a reload", async (context) => {
    await using site = await open(context, "firewalld dbus-daemon");
    const { folder } = site;
    const policy = '<allow own="*"/><allow send_destination="*"/><allow receive_sender="*"/>';
    const bus = `unix:path=${folder}/bus`;
    writeFileSync(
      join(folder, "bus.conf"),
      `<busconfig><listen>${bus}</listen><policy context="default">${policy}</policy></busconfig>`,
    );
    writeFileSync(join(folder, "firewalld.conf"), "DefaultZone=trusted\n");
    await site.sh(
      `cd ${folder}; mkdir zones run; echo '<zone><interface name="eth0"/></zone>' > zones/cellar.xml`,
    );
    const daemon = site.start([
      "dbus-daemon",
      `--config-file=${folder}/bus.conf`,
      "--print-address",
    ]);
    await once(daemon.stdout as NodeJS.ReadableStream, "data");
    site.prelude = `export DBUS_SYSTEM_BUS_ADDRESS=${bus}; mount --bind ${folder} /etc/firewalld; mount --bind ${folder}/run /run`;
    site.start([
      "sh",
      "-ec",
      `${site.prelude}; exec firewalld --nofork --nopid --log-file ${folder}/log`,
    ]);
    await vi.waitFor(
      () => site.sh("nft list chain inet firewalld filter_IN_cellar; firewall-cmd --state"),
      {
        timeout: 90_000,
        interval: 300,
      },
    );
    // Each remedy ends with a reload.
    await expectRemediesToLast(site, "");
  }, 180_000);

  test.for(Object.entries(cases))("is right about %s", async ([, each], context) => {
    const { rules, state, arrives = state === "ok", probe = "control", way = "in" } = each;
    await using site = await open(context, rules);
    await site.sh(rules);
    const flow = `${way === "in" ? "incoming" : "outgoing"} ${flowNames[probe]}`;
    const [, findings] = await Promise.all([
      site.expectArrival(probe, way, arrives),
      site.doctor(each.wrapper),
    ]);
    const finding = findingOn(findings, flow);
    expect(finding).toMatchObject({ state });
    if (state === "ok" || state === "unseen") return;
    expect(finding?.remedy).toContain("to make it permanent");
    await follow(site, finding);
    await site.expectArrival(probe, way, true);
    expect(findingOn(await site.doctor(), flow)).toMatchObject({ state: "ok" });
  });

  test.for([
    ["input", "incoming IGMP"],
    ["output", "outgoing IGMP"],
  ] as const)(
    "notes IGMP that is dropped at the %s, so that a switch forgets the host",
    async ([hook, flow], context) => {
      await using site = await open(context);
      await site.sh(table("ip protocol igmp drop", { hook: `${hook} priority 0` }));
      // The peer sends through a switch that queries twice a second, and forgets after 1.5 s.
      await site.sh(
        `ip link add br0 type bridge mcast_querier 1 mcast_query_interval 50 mcast_startup_query_interval 50 \\
         mcast_query_response_interval 20 mcast_membership_interval 150
       ip address flush eth0; ip link set eth0 master br0; bridge link set dev eth0 mcast_router 0
       ip address add ${site.peer.address}/24 dev br0; ip link set br0 up`,
        site.peer,
      );
      await site.listen();
      const finding = findingOn(await site.doctor(), flow);
      expect(finding).toMatchObject({ state: "note", text: expect.stringContaining("snooping") });
      await vi.waitFor(() => site.expectArrival("type", "in", false), { timeout: 30_000 });
      await follow(site, finding);
      await site.expectArrival("type", "in", true);
      expect(await site.doctor()).toMatchObject([{ text: "The firewall allows plexo on eth0" }]);
    },
  );

  test("puts no name into a command that a shell would interpret", async (context) => {
    await using site = await open(context);
    const named = { family: "inet", name: "a;b" };
    const chain = {
      family: "inet",
      table: "a;b",
      name: "c",
      type: "filter",
      hook: "input",
      prio: 0,
      policy: "drop",
    };
    await site.sh(
      `echo '${JSON.stringify({ nftables: [{ table: named }, { chain }] })}' | nft -j -f -`,
    );
    const finding = findingOn(await site.doctor(), "incoming UDP");
    expect(finding).toMatchObject({ state: "wrong", remedy: expect.not.stringContaining("a;b") });
  });
});

/** A firewall that drops all incoming traffic allows plexo after all remedies, and after `reload`. */
async function expectRemediesToLast(site: Site, reload: string): Promise<void> {
  const probes = ["control", "unicast", "tcp"] as const;
  const findings = (await site.doctor()).filter(({ state }) => state !== "ok");
  expect(findings.map(({ state, details }) => `${state} ${String(details?.["protocol"])}`)).toEqual(
    ["wrong udp", "note igmp", "wrong tcp"],
  );
  await Promise.all(probes.map((probe) => site.expectArrival(probe, "in", false)));
  for (const finding of findings) await follow(site, finding);
  await site.sh(reload);
  await Promise.all(probes.map((probe) => site.expectArrival(probe, "in", true)));
  expect(await site.doctor()).toMatchObject([{ text: "The firewall allows plexo on eth0" }]);
}
