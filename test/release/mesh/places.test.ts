// @module-tag long
/** `mesh://` in the networks where multicast fails, with at most one seed. Needs Linux and root. */
import { expect, test } from "vitest";
import { expectJoined, expectWorking, meet } from "./checks.ts";
import { Site, type Snapshot } from "./site.ts";

const twoHosts = { near: ["a", "b"] };
const seedA = "mesh://?open&peers=10.77.0.1";

/** Admits only replies, as ufw and firewalld do by default. */
async function addFirewall(site: Site, hostName: string, rule = ""): Promise<void> {
  const rules = `iifname lo accept; ct state established,related accept; ${rule}`;
  const chain = `chain c { type filter hook input priority 0; policy drop; ${rules} }`;
  await site.lan.host(hostName).nft(`table inet firewall { ${chain}; }`);
}

/** Moves the host `container` behind a bridge with NAT on the host `b`, as Docker does. */
async function addContainer(site: Site, publishedPort?: number): Promise<void> {
  await site.sh("container", "ip link del eth0");
  await site.sh(
    "b",
    `ip link add docker0 type bridge; ip address add 172.17.0.1/16 dev docker0
    ip link add veth0 type veth peer name eth0 netns ${site.lan.host("container").namespace}
    ip link set veth0 master docker0 up; ip link set docker0 up
    echo 1 > /proc/sys/net/ipv4/ip_forward`,
  );
  await site.sh(
    "container",
    "ip address add 172.17.0.2/16 dev eth0; ip link set eth0 up; ip route add default via 172.17.0.1",
  );
  const published = publishedPort
    ? `ip daddr 10.77.0.2 tcp dport ${publishedPort} dnat to 172.17.0.2:5600;`
    : "";
  await site.lan.host("b").nft(`table ip docker {
    chain out { type nat hook postrouting priority 100; ip saddr 172.17.0.0/16 oifname != docker0 masquerade; }
    chain in { type nat hook prerouting priority -100; ${published} }
  }`);
}

/** A tunnel that, like WireGuard or Tailscale, has no broadcasts. */
function addTunnel(site: Site, hostName: string, own: string, remote: string): Promise<string> {
  return site.sh(
    hostName,
    `ip link add vpn0 type vxlan id 1 remote ${remote} dstport 4789 dev eth0
    ip address add ${own}/32 dev vpn0; ip link set vpn0 multicast off up
    ip route add 100.64.0.0/10 dev vpn0`,
  );
}

test("a switch that drops multicast, without a seed", async (context) => {
  const site = await Site.open(context, twoHosts);
  await site.dropGroupFrames("ip daddr 224.0.0.0/4");
  await expectJoined([await site.start("a"), await site.start("b")]);
});

test("a switch that drops broadcasts too, with a seed", async (context) => {
  const site = await Site.open(context, twoHosts);
  await site.dropGroupFrames("ether type ip");
  await expectJoined([await site.start("a", seedA), await site.start("b", seedA)]);
});

test("a host firewall, with a seed", async (context) => {
  const site = await Site.open(context, twoHosts);
  await addFirewall(site, "b");
  await expectJoined([await site.start("a", seedA), await site.start("b", seedA)]);
});

test("a host firewall that admits the mesh's ports, without a seed", async (context) => {
  const site = await Site.open(context, twoHosts);
  for (const name of twoHosts.near)
    await addFirewall(site, name, "udp dport 5599 accept; tcp dport 5600-5663 accept;");
  await expectJoined([await site.start("a"), await site.start("b")]);
});

test("a container and its host, without a seed", async (context) => {
  const site = await Site.open(context, { near: ["a", "b", "container"] });
  await addContainer(site);
  await expectJoined([await site.start("b"), await site.start("container")]);
});

test("a container behind NAT, its host and another host, with a seed and a key", async (context) => {
  const site = await Site.open(context, { near: ["a", "b", "container"] });
  await addContainer(site);
  const url = `mesh://?peers=10.77.0.1&key=${site.makeKey()}`;
  const members = [await site.start("a", url), await site.start("container", url)];
  await expectJoined(members);
  await expectJoined([...members, await site.start("b", url)]);
});

test("a container's published port as the seed", async (context) => {
  const site = await Site.open(context, { near: ["a", "b", "container"] });
  await addContainer(site, 7000);
  const container = await site.start("container");
  await expectJoined([container, await site.start("a", "mesh://?open&peers=10.77.0.2:7000")]);
});

test("across VLANs, with a seed", async (context) => {
  const site = await Site.open(context, { near: ["a", "b"], far: ["c", "d"] });
  const members = [];
  for (const name of ["a", "c", "b", "d"]) members.push(await site.start(name, seedA));
  await expectJoined(members);
});

test("through a VPN, with a seed and a key", async (context) => {
  const site = await Site.open(context, { near: ["a"], far: ["b"] });
  const chain = "chain c { type filter hook forward priority 0; udp dport 4789 accept; drop; }";
  await site.lan.host("relay").nft(`table inet internet { ${chain}; }`);
  await addTunnel(site, "a", "100.64.0.1", "10.77.1.1");
  await addTunnel(site, "b", "100.64.0.2", "10.77.0.1");
  const url = `mesh://?peers=100.64.0.1&key=${site.makeKey()}`;
  await expectJoined([await site.start("a", url), await site.start("b", url)]);
});

test("a laptop whose VPN has the default route, without a seed", async (context) => {
  const site = await Site.open(context, { near: ["a", "laptop", "gateway"] });
  await addTunnel(site, "laptop", "100.64.0.2", "10.77.0.3");
  await site.sh("laptop", "ip route add 0.0.0.0/1 dev vpn0; ip route add 128.0.0.0/1 dev vpn0");
  await expectJoined([await site.start("a"), await site.start("laptop")]);
});

test("Wi-Fi that loses the ARP request for a unicast reply", async (context) => {
  const site = await Site.open(context, twoHosts);
  await site.dropGroupFrames("ether type arp");
  // Byte 5 of a datagram is its kind. The queries of a, which has just started, would show it to b.
  await site.dropGroupFrames("ip saddr 10.77.0.1 udp dport 5599 @th,104,8 1");
  const a = await site.start("a");
  const b = await site.start("b");
  expect(await b.call("firstState")).toEqual({ isComplete: false, rounds: { b: 0 } });
  await site.lan.switch.nft("delete table bridge air");
  site.print(`connected: ${await meet([a, b])}`);
  await expectWorking([a, b]);
});

test("Wi-Fi that delays broadcasts by 300 ms and loses 20 %, without a seed", async (context) => {
  const site = await Site.open(context, { near: ["a", "laptop"] });
  await site.makeWireless(300, 0.2);
  const a = await site.start("a");
  const results = [];
  for (let count = 0; count < 12; count++) {
    // Every other start is the first contact of the two hosts.
    if (count % 2 === 0) for (const host of site.lan.hosts) await host.ip("neigh", "flush", "all");
    const laptop = await site.start("laptop");
    const { isComplete, rounds } = await laptop.call<Snapshot>("firstState");
    results.push("a" in rounds ? "found" : isComplete ? "complete and empty" : "incomplete");
    await laptop.finish();
  }
  site.print(results.join(", "));
  expect(results).not.toContain("complete and empty");
  const laptop = await site.start("laptop");
  await expectWorking([a, laptop]);
  const timesMs = [];
  for (let count = 0; count < 50; count++) timesMs.push(await laptop.call<number>("askAllMs"));
  site.print(`the slowest of 50 requests took ${Math.max(...timesMs).toFixed(1)} ms`);
});
