/** What `why` says about programs that a mesh or a multicast network does not connect. */
import { expect, test } from "vitest";
import { pretendInterfaces } from "../../../../test/support/host-interfaces.ts";
import { examineInterface } from "../../../cli/commands/doctor/multicast-checks.ts";
import { incidentOf } from "../../../ganglion/mesh/problems.ts";
import { pathFinding } from "./path-finding.ts";
import { reachFindings } from "./reach-findings.ts";
import type { TopicSnapshot } from "./topic-snapshot.ts";

/** @param members For each name, the members that it is connected to. */
function snapshotOf(members: Record<string, string[]>, trouble?: object): TopicSnapshot {
  const nodes = Object.entries(members).map(([id, hears]) => {
    return [id, { id, name: id, transports: ["mesh://"], links: [{ id, hears }] }] as const;
  });
  return {
    nodes: new Map(nodes),
    to: ["office"],
    network: { troubles: () => [{ node: "office", ...trouble }] },
    forwards: () => false,
    traffic: () => ({ latest: { withheldFrom: [] } }),
  } as unknown as TopicSnapshot;
}

test("two members that reach only a third are both named", () => {
  const snapshot = snapshotOf({ cellar: ["hall"], office: ["hall"], hall: ["cellar", "office"] });
  expect(pathFinding("cellar", "office", snapshot)).toMatchObject({
    state: "wrong",
    text: "office receives nothing from cellar: they cannot reach each other",
  });
  expect(pathFinding("hall", "office", snapshot)).toBeUndefined();
});

test("a member that the command cannot reach either is named, until it connects", () => {
  const id = "0a".repeat(8);
  const trouble = incidentOf({ code: "unreachable", id, at: [] }, `${"0b".repeat(8)} on port 5600`);
  const findings = (office: string[]) => reachFindings("sender", snapshotOf({ office }, trouble));
  expect(findings([])[0]?.text).toContain(`office and the mesh member ${id},`);
  expect(findings([id])).toEqual([]);
});

test("a listener that has lost all other machines points to the network", () => {
  const [finding] = reachFindings("sender", snapshotOf({ office: [] }, { code: "peers-silent" }));
  expect(finding?.remedy).toMatch(/IGMP snooping.*mesh:\/\//);
});

test("an unused interface is a note, unless the user has chosen", () => {
  pretendInterfaces({ lo: "127.0.0.1/8", eth0: "10.1.0.3/24", wg0: "100.64.0.3/24" });
  const vpn = { name: "wg0", address: "100.64.0.3", family: "IPv4", internal: false } as const;
  const remedy = expect.stringMatching(/\?interface=eth0; or mesh:\/\//);
  expect(examineInterface(vpn, false)).toMatchObject([{ state: "note", remedy }]);
  expect(examineInterface(vpn, true)).toMatchObject([{ state: "ok" }]);
});
