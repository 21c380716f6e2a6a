// @module-tag long
/** `mesh://` where discovery by UDP fails. Needs Linux and root. */
import process from "node:process";
import { expect, test } from "vitest";
import { expectWorking } from "./checks.ts";
import { Site } from "./site.ts";

test("a seed whose newest program is paused", async (context) => {
  const site = await Site.open(context, { near: ["a"], far: ["b"] });
  const seed = await site.start("a");
  const paused = await site.start("a", "mesh://other?open", "paused");
  process.kill(Number(paused.processId), "SIGSTOP");
  await expectWorking([seed, await site.start("b", "mesh://?open&peers=10.77.0.1")]);
  process.kill(Number(paused.processId), "SIGCONT");
});

test("forbidden beacons are reported, and leave the state incomplete", async (context) => {
  const site = await Site.open(context, { near: ["a", "b"] });
  const chain = "chain out { type filter hook output priority 0; oifname eth0 drop; }";
  await site.lan.host("a").nft(`table ip wall { ${chain}; }`);
  const member = await site.start("a");
  await member.reports(/cannot send beacons.*EPERM/);
  expect(await member.call("firstState")).toMatchObject({ isComplete: false });
  const seeded = await site.start("a", "mesh://other?open&peers=10.77.0.2", "seeded");
  await seeded.reports(/the seed 10.77.0.2 does not answer.*EPERM/);
  await site.sh("a", "nft delete table ip wall");
  await expectWorking([member, await site.start("b")]);
});

test("public addresses without a key are reported", async (context) => {
  const site = await Site.open(context, { near: ["a", "b"] });
  const readdress = "ip -4 address flush dev eth0; ip address add dev eth0";
  await site.sh("a", `${readdress} 198.51.100.1/24`);
  await site.sh("b", `${readdress} 198.51.100.2/24`);
  const member = await site.start("a");
  await member.reports(/^loopback-only.*private addresses, unlike 198.51.100.1/);
  await site.start("b", `mesh://?key=${site.makeKey()}`);
  await member.reports(/^peer-refused: 198.51.100.2:5600.*private addresses/);
  expect(await member.call("peerCount")).toBe(0);
});
