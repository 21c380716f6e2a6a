import { describe, expect, test } from "vitest";
import { AgreementUnderTest } from "../../../../test/support/agreement-under-test.ts";
import {
  ballot,
  heartbeat,
  preparation,
  promise,
  proposal,
  pyplexoHeartbeat,
  record,
} from "../../../../test/support/consensus-messages.ts";
import { AddressSpace } from "../address-space.ts";

const type = "dev.Tea.json";

/** A voter that hears one node of pyplexo, whose id is 9. */
function withPyplexo(): AgreementUnderTest {
  const node = AgreementUnderTest.voting();
  node.receive(pyplexoHeartbeat(9n));
  node.pass(50);
  return node;
}

function misdirected(typeName: string, address: number | undefined) {
  return promise(preparation(typeName, ballot(5n, 1n)), 0n, { address, misdirected: true });
}

describe("nodes of pyplexo", () => {
  test("new ones are asked once for each type in use", () => {
    const node = AgreementUnderTest.voting();
    node.use("dev.Tea");
    node.use("dev.Milk");
    node.pass(100);
    node.outputs.length = 0;
    node.receive(pyplexoHeartbeat(9n), pyplexoHeartbeat(9n));
    node.pass(1_000);
    const asked = node.sent("preparation").map(({ typeName }) => typeName);
    expect(asked.sort()).toEqual(["dev.Milk", "dev.Tea"]);
  });

  test("a node that another plexo node has asked is not asked again", () => {
    const node = AgreementUnderTest.voting();
    node.use(type);
    node.pass(100);
    node.outputs.length = 0;
    node.receive(heartbeat(2n), pyplexoHeartbeat(9n), preparation(type, ballot(80n, 2n)));
    node.pass(1_000);
    expect(node.sent("preparation")).toEqual([]);
  });

  test("R7: the address of such a node becomes the record, and never changes", () => {
    const node = withPyplexo();
    node.use(type);
    node.receive(misdirected(type, 4_000));
    node.pass(200);
    expect(node.core.record(type)).toEqual(record(type, 4_000, { pyplexo: true }));
  });

  test("their misdirected promises do not count as votes for plexo's ballots", () => {
    const node = AgreementUnderTest.voting();
    node.receive(heartbeat(2n), pyplexoHeartbeat(9n));
    node.pass(50);
    node.use(type);
    const prepared = node.sent("preparation").at(-1);
    expect(prepared).toBeDefined();
    if (prepared !== undefined) {
      node.receive(promise(prepared, 0n, { misdirected: true }), promise(prepared, 9n));
    }
    node.pass(200);
    expect(node.sent("proposal")).toEqual([]);
  });

  test("the address that one proposes is kept for it", () => {
    const node = withPyplexo();
    node.receive(proposal(type, ballot(512n, 9n), 4_000));
    expect(node.core.record(type)).toEqual(record(type, 4_000, { pyplexo: true }));
  });

  test("one that asks before its first heartbeat is recognised by its proposal id", () => {
    const node = AgreementUnderTest.voting();
    node.receive(preparation(type, ballot(511n, 8n)));
    expect(node.core.hasPyplexoNodes).toBe(false);
    node.receive(preparation(type, ballot(512n, 9n)));
    expect(node.core.hasPyplexoNodes).toBe(true);
  });

  test("if two hold different addresses for one type, both are used, and it is reported", () => {
    const node = withPyplexo();
    node.use(type);
    node.receive(misdirected(type, 4_000), misdirected(type, 4_001));
    const routes = node.outputs.filter((output) => output.kind === "route");
    expect(routes.at(-1)?.send.toSorted()).toEqual([4_000, 4_001]);
    expect(routes.at(-1)?.listen.toSorted()).toEqual([4_000, 4_001]);
    expect(node.outputs).toContainEqual(expect.objectContaining({ reason: "pyplexo-split" }));
  });

  test("L2: made-up promises for made-up types take no more room than there are addresses", () => {
    const node = AgreementUnderTest.voting({ space: new AddressSpace("239.255.0.0/26") });
    for (let index = 0; index < 200; index += 1) {
      node.receive(misdirected(`dev.Type${index}`, 32 + (index % 32)));
    }
    expect(node.core.sizes).toMatchObject({ records: 32, pyplexoTypes: 32 });
  });
});
