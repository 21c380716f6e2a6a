// @module-tag long
/** `mesh://` while addresses change and programs come and go. Needs Linux and root. */
import process from "node:process";
import { expect, test } from "vitest";
import { expectJoined, expectWorking, meet, problemsOf } from "./checks.ts";
import { Site } from "./site.ts";

const seedA = "mesh://?open&peers=10.77.0.1";

test.for([
  ["on one subnet", { near: ["a", "laptop"] }, "mesh://?open", "10.77.0"],
  ["across VLANs", { near: ["a"], far: ["laptop"] }, seedA, "10.77.1"],
] as const)("a changed address %s", async ([, hosts, url, subnet], context) => {
  const site = await Site.open(context, hosts);
  const members = [await site.start("a", url), await site.start("laptop", url)];
  await expectJoined(members);
  for (const number of [101, 102, 103]) {
    await site.sh(
      "laptop",
      `ip -4 address flush dev eth0; ip address add ${subnet}.${number}/24 dev eth0
      ip route replace default via ${subnet}.254`,
    );
    site.print(`reconnected: ${await meet(members)}`);
    await expectWorking(members);
  }
});

test("a seed that dies, and returns", async (context) => {
  const site = await Site.open(context, { near: ["a", "b"], far: ["c", "d"] });
  const seed = await site.start("a", seedA);
  const members = [await site.start("b", seedA), await site.start("c", seedA)];
  await expectJoined([seed, ...members]);
  await seed.kill();
  site.print(`going on: ${await meet(members)}`);
  await expectWorking(members);
  // It finds c by a beacon, and b in the list of c.
  members.push(await site.start("d"));
  await expectWorking(members);
  // Only the others' retries can find it.
  await site.dropGroupFrames("ether type ip");
  members.push(await site.start("a", seedA, "successor"));
  site.print(`the successor has joined: ${await meet(members)}`);
  await expectWorking(members);
});

test("a sleeping laptop stops no other member, and rejoins", async (context) => {
  const site = await Site.open(context, { near: ["a", "b", "laptop"] });
  const [a, b, laptop] = [await site.start("a"), await site.start("b"), await site.start("laptop")];
  await expectJoined([a, b, laptop]);
  await site.lan.part(["laptop"]);
  process.kill(Number(laptop.processId), "SIGSTOP");

  // More than the queue and the socket of the laptop hold.
  const [burst, startedMs] = [{ round: -1, count: 5_000, bytes: 4_000 }, Date.now()];
  await a.call("send", { ...burst, receivers: 2 });
  site.print(`20 MB were sent in ${Date.now() - startedMs} ms`);
  expect(await a.call("peerCount"), "the burst does not wait for the heartbeat timeout").toBe(2);
  const indexes = Array.from({ length: burst.count }, (_, index) => index);
  await expect.poll(() => b.call("arrived", burst)).toEqual({ a: indexes });
  await a.reports(/^dropped/);
  for (const member of [a, b]) await expect.poll(() => member.call("peerCount")).toBe(1);
  site.print(`state during the sleep: ${JSON.stringify(await a.call("state"))}`);
  await expectWorking([a, b]);

  await site.lan.heal(["laptop"]);
  process.kill(Number(laptop.processId), "SIGCONT");
  site.print(`rejoined: ${await meet([a, b, laptop])}`);
  await expectWorking([a, b, laptop]);
});

test("30 programs that start together on 5 hosts", async (context) => {
  const near = ["a", "b", "c", "d", "e"];
  const site = await Site.open(context, { near });
  const startedMs = Date.now();
  const members = near.flatMap((host) =>
    Array.from({ length: 6 }, (_, index) => site.launch(host, "mesh://?open", `${host}${index}`)),
  );
  await expectWorking(members, 20);
  site.print(`started and checked in ${Date.now() - startedMs} ms`);
  // On a busy machine, handshakes time out and are repeated.
  site.print(`${problemsOf(members).length} incidents`);
});
