// @module-tag long
/** Multicast on a host with two interfaces on different networks. Needs Linux and root. */
import { expect, type TestContext, test, vi } from "vitest";
import { type Member, Site } from "../mesh/site.ts";

const automatic = "multicast://?open";
const named = "multicast://?open&interface=eth0";
const route = "ip route add default dev eth0 metric 100";
const unplug = "ip address flush dev eth0; ip link set eth0 down";
const plugIn = `ip link set eth0 up; ip address add 10.77.0.254/24 dev eth0; ${route}`;

let roundCount = 0;

/** The host `relay` reaches `cellar` by its preferred eth0, and `office` by eth1. */
async function openSite(context: TestContext): Promise<Site> {
  const site = await Site.open(context, { near: ["cellar"], far: ["office"] });
  await site.sh("relay", `${route}; ip route add default dev eth1 metric 600`);
  return site;
}

/** Resolves when a new message of each sender has arrived. */
async function expectDelivery(receiver: Member, ...senders: readonly Member[]): Promise<void> {
  const round = ++roundCount;
  const arrived = async (): Promise<string[]> => {
    await Promise.all(senders.map((sender) => sender.call("hello", { round })));
    return Object.keys(await receiver.call<object>("arrived", { round })).sort();
  };
  const names = senders.map(({ name }) => name).sort();
  const incidents = (): string =>
    senders.flatMap((each) => [each.name, ...each.incidents]).join("\n");
  await vi.waitFor(
    async () => expect(await arrived(), `incidents: ${incidents()}`).toEqual(names),
    {
      timeout: 45_000,
      interval: 250,
    },
  );
}

test.concurrent("programs that fell back together return, and later ones follow", async (context) => {
  const site = await openSite(context);
  const logger = site.launch("cellar", automatic);
  const first = site.launch("relay", automatic, "first");
  const second = site.launch("relay", automatic, "second");
  await expectDelivery(logger, first, second);
  await site.sh("relay", unplug);
  expect(await first.reports(/10\.77\.0\.1\b.* fallen silent/)).toContain("this node's interface");
  const later = ["third", "fourth"].map((name) => site.launch("relay", automatic, name));
  await expectDelivery(first, second, ...later);
  await site.sh("relay", plugIn);
  await expectDelivery(logger, first, second, ...later);
});

test.concurrent("a lone program that starts during an outage moves to the preferred interface", async (context) => {
  const site = await openSite(context);
  await site.sh("relay", unplug);
  const logger = site.launch("cellar", automatic);
  const sensor = await site.start("relay", automatic);
  await site.sh("relay", plugIn);
  await expectDelivery(logger, sensor);
});

test.concurrent("a peer on another host holds a node on the substitute until it ends", async (context) => {
  const site = await openSite(context);
  const logger = site.launch("cellar", automatic);
  const office = site.launch("office", automatic);
  const sensor = site.launch("relay", automatic);
  await expectDelivery(logger, sensor);
  await expectDelivery(sensor, logger);
  await site.sh("relay", unplug);
  await expectDelivery(office, sensor);
  await site.sh("relay", plugIn);
  await sensor.reports(/stays on eth1 .* may use eth0/);
  await expectDelivery(office, sensor);
  await office[Symbol.asyncDispose]();
  await expectDelivery(logger, sensor);
});

test.concurrent("a named interface is awaited, and local programs work meanwhile", async (context) => {
  const site = await openSite(context);
  await site.sh("relay", unplug);
  const logger = site.launch("cellar", automatic);
  const sensor = site.launch("relay", named, "sensor");
  const thermostat = site.launch("relay", named, "thermostat");
  for (const incident of [/^loopback-only: the interface eth0 has no link/, /eth0 .* has gone/]) {
    await sensor.reports(incident);
    await expectDelivery(thermostat, sensor);
    expect(await sensor.call("flush")).toContain("has reached no other machine");
    await site.sh("relay", plugIn);
    await expectDelivery(logger, sensor, thermostat);
    expect(await sensor.call("flush")).toBe("flushed");
    await site.sh("relay", unplug);
  }
});

test.concurrent("a mesh awaits a named interface too", async (context) => {
  const site = await openSite(context);
  await site.sh("relay", unplug);
  const logger = site.launch("cellar");
  const sensor = site.launch("relay", "mesh://?open&interface=eth0");
  await sensor.reports(/^loopback-only: the interface eth0/);
  await site.sh("relay", plugIn);
  await expectDelivery(logger, sensor);
});
