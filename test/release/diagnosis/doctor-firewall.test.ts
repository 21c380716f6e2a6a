// @module-tag long
/**
 * Runs the commands that `plexo doctor` prints against each firewall, with packets from a second host.
 * Needs Linux and root; all rules and settings stay in the test's own namespaces.
 */

import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, type TestContext, test, vi } from "vitest";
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
    const hasTools = await runs("sh", ["-c", "command -v iptables"]);
    if (!hasTools && peersArePromised() && (await mayInstallFromDebian())) {
      await installFromDebian(["iptables"]);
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

describe.concurrent("the commands of plexo doctor", () => {
  test("open ufw, also after a reload", async (context) => {
    await using site = await open(context, "ufw iptables");
    await site.sh(`cd ${site.folder}; cp /usr/share/ufw/iptables/*.rules /usr/share/ufw/ufw.conf .
      : > sysctl.conf; mkdir applications.d; sed 's/^IPV6=.*/IPV6=no/' /etc/default/ufw > default`);
    site.prelude = `mount --bind ${site.folder} /etc/ufw; mount --bind ${site.folder}/default /etc/default/ufw`;
    await site.sh("ufw --force enable");
    await expectCommandsToOpen(site, "ufw", "ufw reload");
  }, 180_000);

  test("open firewalld", async (context) => {
    await using site = await open(context, "firewalld dbus-daemon");
    const { folder } = site;
    const policy = '<allow own="*"/><allow send_destination="*"/><allow receive_sender="*"/>';
    const bus = `unix:path=${folder}/bus`;
    writeFileSync(
      join(folder, "bus.conf"),
      `<busconfig><listen>${bus}</listen><policy context="default">${policy}</policy></busconfig>`,
    );
    writeFileSync(join(folder, "firewalld.conf"), "DefaultZone=public\n");
    await site.sh(`mkdir ${folder}/zones ${folder}/run`);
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
      () => site.sh("nft list chain inet firewalld filter_IN_public; firewall-cmd --state"),
      {
        timeout: 90_000,
        interval: 300,
      },
    );
    // Each command ends with a reload.
    await expectCommandsToOpen(site, "firewall-cmd");
  }, 180_000);

  test.for([
    ["nft", inputChain("policy drop; ct state established accept; reject")],
    [
      "iptables",
      "iptables -A INPUT -m state --state ESTABLISHED -j ACCEPT; iptables -A INPUT -j DROP",
    ],
  ] as const)("open %s", async ([tool, rules], context) => {
    await using site = await open(context, rules);
    await site.sh(rules);
    await expectCommandsToOpen(site, tool);
  });

  test("admit IGMP, without which a switch forgets the host", async (context) => {
    await using site = await open(context);
    await site.sh(inputChain("ip protocol igmp drop"));
    // The peer sends through a switch that queries twice a second, and forgets after 1.5 s.
    await site.sh(
      `ip link add br0 type bridge mcast_querier 1 mcast_query_interval 50 mcast_startup_query_interval 50 \\
         mcast_query_response_interval 20 mcast_membership_interval 150
       ip address flush eth0; ip link set eth0 master br0; bridge link set dev eth0 mcast_router 0
       ip address add ${site.peer.address}/24 dev br0; ip link set br0 up`,
      site.peer,
    );
    await site.listen();
    await vi.waitFor(() => site.expectArrival("type", false), { timeout: 30_000 });
    await follow(site, "nft");
    await context.expect(site.expectArrival("type", true)).resolves.toBeUndefined();
  });
});

function inputChain(rules: string): string {
  return `nft 'table inet filter { chain input { type filter hook input priority 0; ${rules}; }; }'`;
}

/** Runs the printed commands that begin with `tool`. */
async function follow(site: Site, tool: string): Promise<void> {
  const commands = (await site.doctor()).flatMap((finding) => finding.commands ?? []);
  for (const each of commands) if (each.startsWith(`${tool} `)) await site.sh(each);
}

/** A firewall that drops all incoming traffic admits that of plexo after the commands, and no other. */
async function expectCommandsToOpen(site: Site, tool: string, reload = ""): Promise<void> {
  const probes: Probe[] = ["control", "unicast", "beacon", "firstMeshPort", "lastMeshPort", "tcp"];
  await Promise.all(probes.map((probe) => site.expectArrival(probe, false)));
  await follow(site, tool);
  await site.sh(reload);
  await Promise.all(probes.map((probe) => site.expectArrival(probe, true)));
  await site.expectArrival("otherPort", false);
}
