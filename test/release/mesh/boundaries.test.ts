// @module-tag long
/** Whom a member of a mesh does not reach, and what it reports. Needs Linux and root. */
import { expect, test } from "vitest";
import { expectJoined, expectWorking, meet } from "./checks.ts";
import { Site } from "./site.ts";

test("two members that cannot reach each other are both named", async (context) => {
  const site = await Site.open(context, { near: ["a", "b"], far: ["c"] });
  const rules = "ip saddr 10.77.0.2 drop; ip daddr 10.77.0.2 drop;";
  const chain = `chain c { type filter hook forward priority 0; ${rules} }`;
  await site.lan.host("relay").nft(`table inet apart { ${chain}; }`);
  const url = "mesh://?open&peers=10.77.0.1";
  const [a, b, c] = [await site.start("a", url), await site.start("b"), await site.start("c", url)];
  const ids = [];
  for (const [member, other] of [
    [b, "10.77.1.1:5600"],
    [c, "10.77.0.2:5600"],
  ] as const) {
    const incident = await member.reports(/cannot reach each other/);
    expect(incident).toContain(other);
    ids.push(incident?.match(/\b[0-9a-f]{16}\b/g));
    expect(await member.call("state")).toMatchObject({ isComplete: false });
    expect(await member.call("askAll")).toEqual(["a", member.name]);
  }
  expect(new Set(ids[0]).size).toBe(2);
  expect(ids[1]?.toReversed()).toEqual(ids[0]);
  await site.lan.host("relay").nft("delete table inet apart");
  site.print(`connected: ${await meet([a, b, c])}`);
  await expectWorking([a, b, c]);
});

test("only a mesh with a key uses public addresses", async (context) => {
  const site = await Site.open(context, { near: ["a", "b"] });
  for (const [index, name] of ["a", "b"].entries())
    await site.sh(
      name,
      `ip -4 address flush dev eth0; ip address add 203.0.113.${index + 1}/24 dev eth0`,
    );
  const key = `key=${site.makeKey()}`;
  const a = await site.start("a");
  const b = await site.start("b", "mesh://?open&peers=203.0.113.1,203.0.113.1:5600");
  await b.reports(/203\.0\.113\.1:5600 is not contacted: .* without a key uses only private/);
  // A program with a key does dial.
  const caller = await site.start("b", `mesh://?peers=203.0.113.1:5600&${key}`, "caller");
  await a.reports(/from 203\.0\.113\.2 was dropped.* without a key uses only private/);
  for (const member of [a, b]) {
    expect(await member.call("peerCount")).toBe(0);
    expect(member.incidents.filter((each) => each.startsWith("unprotected"))).toEqual([]);
  }
  for (const member of [a, b, caller]) await member.finish();

  const members = [
    await site.start("a", `mesh://?${key}`),
    await site.start("b", `mesh://?${key}`),
  ];
  await expectJoined(members);
  expect(members.flatMap(({ incidents }) => incidents)).toEqual([]);
});

// A datagram to the host reaches only one of its programs: on Linux, the last to start.
test("a seed host with programs of two meshes", async (context) => {
  const site = await Site.open(context, { near: ["a"], far: ["b"] });
  const seeds = [await site.start("a", "mesh://red?open", "red")];
  // As in the five seconds between two beacons of red. Byte 18 of a datagram begins the name.
  const rule = "ip saddr != 10.77.1.1 udp dport 5599 @th,208,8 0x72 drop";
  const chain = `chain c { type filter hook input priority 0; ${rule}; }`;
  await site.lan.host("a").nft(`table inet pause { ${chain}; }`);
  seeds.push(await site.start("a", "mesh://blue?open", "blue"));
  for (const seed of seeds) {
    const url = `mesh://${seed.name}?open&peers=10.77.0.1`;
    await expectJoined([seed, await site.start("b", url, `far-${seed.name}`)]);
  }
});
