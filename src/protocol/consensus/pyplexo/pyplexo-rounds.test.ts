import { describe, expect, test } from "vitest";
import { AgreementUnderTest } from "../../../../test/support/agreement-under-test.ts";
import {
  approval,
  assignment,
  ballot,
  heartbeat,
  preparation,
  promise,
  proposal,
  pyplexoHeartbeat,
  record,
} from "../../../../test/support/consensus-messages.ts";
import { AddressSpace } from "../address-space.ts";
import { probe } from "../probe-sequence.ts";

const type = "dev.Tea.json";
const space = new AddressSpace("239.255.0.0/16");
/** The address that ours choose for the type. */
const own = probe(type, 0, space.size);

/** What one of theirs asks for, and another's promise to it, which goes astray. */
const asked = preparation(type, ballot(512n, 9n));
const astray = promise(asked, 0n, { misdirected: true });

/** A voter that hears these nodes of pyplexo. */
function withPyplexo(...instanceIds: readonly bigint[]): AgreementUnderTest {
  const node = AgreementUnderTest.voting();
  node.receive(...instanceIds.map(pyplexoHeartbeat));
  node.pass(50);
  return node;
}

describe("a node of pyplexo asks for promises", () => {
  test("it gets one for each node that it hears, including itself, at once", () => {
    const node = withPyplexo(9n);
    node.receive(heartbeat(2n), asked);
    node.pass(0);
    expect(node.sent("promise")).toHaveLength(3);
    expect(node.sent("promise")).toContainEqual({
      ...promise(asked, 0n, { accepted: ballot(511n, 1n) }),
      address: own,
    });
  });

  test("it is told the decided address", () => {
    const node = withPyplexo(9n);
    node.receive(assignment(2n, { records: [record(type, 77)] }), asked);
    node.pass(0);
    expect(node.sent("promise")).toMatchObject([{ address: 77 }, { address: 77 }]);
  });

  test("a node with proposal id 0 is also answered, although no ballot is lower", () => {
    const node = withPyplexo(9n);
    node.receive(preparation(type, ballot(0n, 9n)));
    node.pass(0);
    expect(node.sent("promise")[0]).toMatchObject({ address: own, accepted: ballot(0n, 0n) });
  });

  test("it is answered when all other nodes of pyplexo have told their addresses, or after 100 ms", () => {
    const node = withPyplexo(7n, 8n, 9n);
    node.receive(asked, astray);
    node.pass(99);
    expect(node.sent("promise")).toEqual([]);
    node.pass(1);
    expect(node.sent("promise")).toHaveLength(4);

    const other = withPyplexo(7n, 8n, 9n);
    other.receive(asked, astray, { ...astray, address: 4_000 });
    other.pass(0);
    expect(other.sent("promise").map(({ address }) => address)).toEqual(Array(4).fill(4_000));
  });

  test("after a rejection, a repeated request does not extend this wait", () => {
    const node = withPyplexo(7n, 8n, 9n);
    node.receive(asked);
    node.pass(60);
    node.receive(preparation(type, ballot(1_024n, 9n)));
    node.pass(40);
    expect(node.sent("promise")[0]).toMatchObject({ ballot: ballot(1_024n, 9n) });
  });

  test("simultaneous requests for a type get the same address, and those for other types another one", () => {
    const small = new AddressSpace("239.255.0.0/26");
    const node = AgreementUnderTest.voting({ space: small });
    node.receive(pyplexoHeartbeat(8n), pyplexoHeartbeat(9n));
    node.pass(50);
    const types = Array.from({ length: 16 }, (_, index) => `dev.Type${index}`);
    for (const typeName of types) {
      for (const proposer of [8n, 9n]) {
        const each = preparation(typeName, ballot(512n, proposer));
        node.receive(each, promise(each, 0n, { misdirected: true }));
      }
    }
    node.pass(30);
    const told = node.sent("promise").map(({ typeName, address }) => `${typeName} ${address}`);
    expect(new Set(told).size).toBe(types.length);
    expect(new Set(node.sent("promise").map(({ address }) => address)).size).toBe(types.length);
  });

  test("it is answered repeatedly while it proposes nothing, but not for ever", () => {
    const node = withPyplexo(9n);
    node.receive(asked);
    node.pass(39);
    expect(node.sent("promise")).toHaveLength(2);
    node.pass(1);
    expect(node.sent("promise")).toHaveLength(4);
    node.pass(10_000);
    expect(node.sent("promise")).toHaveLength(12);
    expect(node.core.deadlineMs).toBeGreaterThan(node.nowMs);
  });

  test("a node that does not vote yet answers as soon as it does", () => {
    const node = new AgreementUnderTest();
    node.core.start(0);
    node.receive(pyplexoHeartbeat(9n), asked);
    node.passTo(50);
    expect(node.sent("promise")).toEqual([]);
    node.passTo(200);
    expect(node.sent("promise")[0]).toMatchObject({ ballot: ballot(512n, 9n), address: own });
  });
});

describe("a node of pyplexo asks for approvals", () => {
  const proposed = proposal(type, ballot(512n, 9n), 4_000);

  test("it gets one more than half of the approvals it may wait for at once, and further ones later", () => {
    const node = withPyplexo(7n, 8n, 9n);
    node.receive(proposed);
    node.pass(0);
    expect(node.sent("approval")).toEqual(Array(3).fill(approval(proposed, 1n)));
    node.pass(40);
    expect(node.sent("approval")).toHaveLength(4);
    node.pass(10_000);
    expect(node.sent("approval")).toHaveLength(6);
  });
});

describe("one plexo node answers for all", () => {
  test("the voter with the lowest id answers, or else the next one, but never the fourth", () => {
    const node = AgreementUnderTest.voting({ instanceId: 5n });
    node.receive(heartbeat(2n), pyplexoHeartbeat(9n));
    node.pass(50);
    node.receive(asked);
    node.pass(9);
    expect(node.sent("promise")).toEqual([]);
    node.pass(1);
    expect(node.sent("promise")).toHaveLength(3);

    const fourth = AgreementUnderTest.voting({ instanceId: 5n });
    fourth.receive(heartbeat(2n), heartbeat(3n), heartbeat(4n), pyplexoHeartbeat(9n));
    fourth.pass(50);
    fourth.receive(asked);
    fourth.pass(1_000);
    expect(fourth.sent("promise")).toEqual([]);
  });

  test("a node that hears another node's answer does not answer", () => {
    const node = AgreementUnderTest.voting({ instanceId: 5n });
    node.receive(heartbeat(2n), pyplexoHeartbeat(9n));
    node.pass(50);
    const proposed = proposal(type, ballot(512n, 9n), 4_000);
    node.receive(asked, promise(asked, 0n), proposed, approval(proposed, 2n));
    node.pass(1_000);
    expect([...node.sent("promise"), ...node.sent("approval")]).toEqual([]);
  });

  test("promises that arrive after the request for approvals do not count as an answer", () => {
    const node = withPyplexo(9n);
    node.receive(proposal(type, ballot(512n, 9n), 4_000), promise(asked, 0n));
    node.pass(0);
    expect(node.sent("approval")).toHaveLength(2);
  });

  test("its own answers do not stop it if it hears itself", () => {
    const node = withPyplexo(9n);
    node.receive(asked);
    node.pass(0);
    node.receive(...node.sent("promise"));
    node.pass(40);
    expect(node.sent("promise")).toHaveLength(4);
  });
});

test("L2: there are at most 32 answers at a time for any requests, with a pause in between", () => {
  const node = withPyplexo(...Array.from({ length: 100 }, (_, index) => BigInt(index + 10)));
  for (let index = 0; index < 1_000; index += 1) {
    node.receive(preparation(`dev.Type${index}`, ballot(512n, 10n)));
  }
  const before = node.sent("promise").length;
  node.pass(110);
  const { length } = node.sent("promise");
  expect(length - before).toBeGreaterThan(0);
  expect(length - before).toBeLessThanOrEqual(3 * 32);
});
