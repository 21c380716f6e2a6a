import { describe, expect, test } from "vitest";
import { AgreementUnderTest } from "../../../test/support/agreement-under-test.ts";
import {
  approval,
  assignment,
  ballot,
  heartbeat,
  preparation,
  promise,
  pyplexoHeartbeat,
  record,
  rejection,
} from "../../../test/support/consensus-messages.ts";
import { AddressSpace } from "./address-space.ts";
import { proposalIdMax } from "./ballot.ts";

const type = "dev.Tea.json";

/** A voter that hears others vote, and has begun a ballot. */
function withBallot(...others: readonly bigint[]): AgreementUnderTest {
  const node = AgreementUnderTest.voting();
  node.receive(...others.map((id) => heartbeat(id)));
  node.pass(50);
  node.use(type);
  return node;
}

/** The last preparation that the node has sent. */
function lastPreparation(node: AgreementUnderTest) {
  const last = node.sent("preparation").at(-1);
  expect(last).toBeDefined();
  return last ?? preparation(type, ballot(0n, 0n));
}

function lastProposal(node: AgreementUnderTest) {
  return node.sent("proposal").at(-1);
}

describe("L1: a ballot comes to its end", () => {
  test("a lone voter decides at once", () => {
    const node = withBallot();
    expect(node.core.record(type)?.epoch).toBe(0n);
  });

  test("L1: a ballot that some refuse and others never answer is followed by a higher one", () => {
    // Of five, two are deaf and one has promised to somebody who is gone.
    const node = withBallot(2n, 3n, 4n, 5n);
    const first = lastPreparation(node);
    node.receive(promise(first, 2n), rejection(first, 3n, ballot(70n, 9n)));
    node.pass(500);
    const second = lastPreparation(node);
    expect(second.ballot.proposalId).toBe(71n);
    node.receive(promise(second, 2n), promise(second, 3n));
    const proposed = lastProposal(node);
    expect(proposed?.ballot).toEqual(second.ballot);
    if (proposed !== undefined) node.receive(approval(proposed, 2n), approval(proposed, 3n));
    expect(node.core.record(type)?.address).toBe(proposed?.address);
  });

  test("L1: unanswered messages are repeated, less and less often", () => {
    const node = withBallot(2n);
    for (let second = 0; second < 10; second += 1) {
      node.receive(heartbeat(2n));
      node.pass(1_000);
    }
    const count = node.sent("preparation").length;
    expect(count).toBeGreaterThan(10);
    expect(count).toBeLessThan(20);
    expect(new Set(node.sent("preparation").map((sent) => sent.ballot.proposalId)).size).toBe(1);
  });

  test("L1: a voter that is heard, but never answers, is reported once", () => {
    const node = withBallot(2n);
    for (let second = 0; second < 60; second += 1) {
      node.receive(heartbeat(2n));
      node.pass(1_000);
    }
    const incidents = node.outputs.filter((output) => output.kind === "incident");
    expect(incidents).toMatchObject([{ reason: "one-way", instanceId: 2n }]);
  });
});

describe("R3: a ballot and its view", () => {
  test("R3: a quorum is more than half of the view, by distinct voters in it", () => {
    const node = withBallot(2n, 3n, 4n);
    const prepared = lastPreparation(node);
    node.receive(promise(prepared, 2n), promise(prepared, 2n), promise(prepared, 99n));
    expect(node.sent("proposal")).toEqual([]);
    node.receive(promise(prepared, 3n));
    expect(node.sent("proposal")).toHaveLength(1);
  });

  test("R3: a ballot is given up when its view changes, and its late votes do not count", () => {
    const node = withBallot(2n);
    const first = lastPreparation(node);
    node.receive(heartbeat(3n), promise(first, 2n), promise(first, 3n));
    expect(node.sent("proposal")).toEqual([]);
    node.pass(50);
    expect(lastPreparation(node).ballot.proposalId).toBe(first.ballot.proposalId + 1n);
  });
});

describe("R4: proposal ids", () => {
  test("R4: a new ballot is one higher than the highest seen for the type", () => {
    const node = AgreementUnderTest.voting();
    node.receive(heartbeat(2n), preparation(type, ballot(41n, 2n)));
    node.use(type);
    node.pass(100);
    expect(lastPreparation(node).ballot).toEqual(ballot(42n, 1n));
  });

  test("R4: if there is no higher one, the type is given up, with an incident", () => {
    const node = AgreementUnderTest.voting();
    node.receive(heartbeat(2n), preparation(type, ballot(proposalIdMax, 2n)));
    node.use(type);
    node.pass(100);
    expect(node.sent("preparation")).toEqual([]);
    expect(node.outputs).toContainEqual(
      expect.objectContaining({ kind: "incident", reason: "proposals-exhausted" }),
    );
  });
});

describe("R11: more types than addresses", () => {
  test("R11: a type too many gets no address, is reported once, and tried again less and less often", () => {
    // 32 of its 64 addresses are reserved.
    const node = AgreementUnderTest.voting({ space: new AddressSpace("239.255.0.0/26") });
    for (let index = 0; index < 33; index += 1) node.use(`dev.Type${index}`);
    node.pass(9_000);
    expect([...node.core.records()]).toHaveLength(32);
    const tries = () =>
      node.outputs.filter((each) => each.kind === "ballot" && each.step === "given-up");
    expect(tries()).toHaveLength(1);
    node.pass(2_000);
    expect(tries()).toHaveLength(2);
    node.pass(15_000);
    expect(tries()).toHaveLength(2);
    const incidents = node.outputs.filter((each) => each.kind === "incident");
    expect(incidents).toEqual([expect.objectContaining({ reason: "addresses-exhausted" })]);
  });
});

describe("R6, R9: decisions in the meantime", () => {
  test("R6: a record of the same epoch ends the ballot", () => {
    const node = withBallot(2n);
    node.receive(assignment(2n, { records: [record(type, 77)] }));
    node.pass(3_000);
    expect(node.sent("preparation")).toHaveLength(1);
    expect(node.outputs).toContainEqual(expect.objectContaining({ step: "given-up" }));
  });

  test("R9: a ballot for a decided epoch is replaced by one for the next epoch", () => {
    const node = AgreementUnderTest.voting();
    node.receive(heartbeat(2n));
    node.use(type);
    // Others that hold an address already cannot give way, whatever the hash of their names.
    node.receive(
      assignment(2n, { records: [record(type, 77), record("dev.Old", 77, { pyplexo: true })] }),
    );
    node.pass(100);
    expect(lastPreparation(node).epoch).toBe(1n);
    node.receive(
      assignment(2n, {
        records: [record("dev.Elder", 78, { pyplexo: true }), record(type, 78, { epoch: 1n })],
      }),
    );
    node.pass(100);
    expect(lastPreparation(node).epoch).toBe(2n);
  });
});

describe("rivals", () => {
  /** A node that is about to move a type. It is the last of 31 voters, so that it votes on no ballot. */
  function withMove(): AgreementUnderTest {
    const node = AgreementUnderTest.voting({ instanceId: 99n });
    for (let id = 1n; id <= 30n; id += 1n) node.receive(heartbeat(id));
    node.use(type);
    node.receive(
      assignment(2n, { records: [record(type, 77), record("dev.Old", 77, { pyplexo: true })] }),
    );
    return node;
  }

  test("R9: the listener with the lowest id moves a type, or the next one an interval later", () => {
    const listening = { listening: [type], listeningCount: 1, listeningDigest: 1n };
    // One that does not listen leaves it to those who do.
    const others = [heartbeat(1n), heartbeat(3n, listening), heartbeat(5n, listening)];
    const begunMs = [2n, 4n, 6n].map((instanceId) => {
      const node = AgreementUnderTest.voting({ instanceId });
      node.receive(...others);
      node.use(type);
      node.receive(
        assignment(3n, { records: [record(type, 77), record("dev.Old", 77, { pyplexo: true })] }),
      );
      const startMs = node.nowMs;
      const hasBegun = (): boolean => node.sent("preparation").some(({ epoch }) => epoch === 1n);
      while (!hasBegun() && node.nowMs < startMs + 10_000) {
        node.receive(...others);
        node.pass(25);
      }
      return node.nowMs - startMs;
    });
    expect(begunMs).toEqual([25, 1_500, 2_500]);
  });

  test("a node that hears a rival first lets it continue, even if it does not vote on its ballot", () => {
    const node = withMove();
    const before = node.sent("preparation").length;
    node.receive(preparation(type, ballot(5n, 3n), { epoch: 1n }));
    node.pass(40);
    expect(node.sent("preparation")).toHaveLength(before);
    expect(node.sent("promise")).toEqual([]);
    node.pass(10);
    expect(lastPreparation(node).epoch).toBe(1n);
  });

  test("it does so at most three times, so that a rival without a result cannot stop it", () => {
    const node = withMove();
    const before = node.sent("preparation").length;
    for (let count = 0; count < 20; count += 1) {
      node.receive(preparation(type, ballot(5n, 3n), { epoch: 1n }));
      node.pass(10);
    }
    expect(node.sent("preparation").length).toBeGreaterThan(before);
  });

  test("it lets each of many rivals continue", () => {
    const node = withMove();
    const before = node.sent("preparation").length;
    for (let rival = 1n; rival <= 30n; rival += 1n) {
      node.receive(preparation(type, ballot(5n + rival, rival), { epoch: 1n }));
      node.pass(10);
    }
    expect(node.sent("preparation")).toHaveLength(before);
  });
});

test("R4: a proposer refused by one voter, and not answered by the others in time, waits longer", () => {
  const node = AgreementUnderTest.voting();
  node.receive(heartbeat(2n), heartbeat(3n), heartbeat(4n), heartbeat(5n));
  node.pass(50);
  node.use(type);
  const sendings: number[] = [];
  for (let passedMs = 0; passedMs < 3_000; passedMs += 10) {
    const last = lastPreparation(node);
    const { length } = node.sent("preparation");
    if (sendings.length < length) {
      sendings.push(node.nowMs);
      node.receive(rejection(last, 2n, ballot(last.ballot.proposalId + 1n, 2n)));
    }
    node.pass(10);
  }
  const waits = sendings.slice(1).map((atMs, index) => atMs - (sendings[index] ?? 0));
  expect(Math.min(...waits.slice(3))).toBeGreaterThan(4 * (waits[0] ?? 0));
});

test("R4: with slow answers, a refused proposer gives its rival enough time to finish", () => {
  const node = AgreementUnderTest.voting();
  node.receive(heartbeat(2n));
  node.pass(50);
  node.use(type);
  const first = lastPreparation(node);
  node.pass(150);
  const refusedMs = node.nowMs;
  node.receive(rejection(first, 2n, ballot(first.ballot.proposalId + 5n, 2n)));
  node.passTo(refusedMs + 300);
  expect(lastPreparation(node)).toEqual(first);
  node.passTo(refusedMs + 1_000);
  expect(lastPreparation(node).ballot.proposalId).toBeGreaterThan(first.ballot.proposalId);
});

describe("R7: the address that is proposed", () => {
  test("R7: it is the address accepted in the highest ballot, reported by any voter", () => {
    const node = withBallot(2n, 3n, 4n, 5n);
    const prepared = lastPreparation(node);
    node.receive(
      promise(prepared, 2n, { accepted: ballot(3n, 8n), address: 101 }),
      promise(prepared, 3n, { accepted: ballot(3n, 9n), address: 102 }),
    );
    expect(lastProposal(node)?.address).toBe(102);
  });

  test("R7: a ballot waits for the answer of a pyplexo node, but at most 100 ms", () => {
    const node = AgreementUnderTest.voting();
    node.receive(heartbeat(2n), pyplexoHeartbeat(9n));
    node.pass(50);
    node.use(type);
    const beganMs = node.nowMs;
    node.receive(promise(lastPreparation(node), 2n));
    node.passTo(beganMs + 99);
    expect(node.sent("proposal")).toEqual([]);
    node.passTo(beganMs + 100);
    expect(node.sent("proposal")).toHaveLength(1);
  });

  test("R7: this wait does not start again after a refused ballot", () => {
    const node = AgreementUnderTest.voting();
    node.receive(heartbeat(2n), pyplexoHeartbeat(9n));
    node.pass(50);
    node.use(type);
    const beganMs = node.nowMs;
    const first = lastPreparation(node);
    node.receive(promise(first, 2n));
    node.passTo(beganMs + 20);
    node.receive(rejection(first, 2n, ballot(first.ballot.proposalId + 5n, 2n)));
    node.passTo(beganMs + 90);
    const second = lastPreparation(node);
    expect(second.ballot.proposalId).toBeGreaterThan(first.ballot.proposalId);
    node.receive(promise(second, 2n));
    node.passTo(beganMs + 100);
    expect(node.sent("proposal")).toHaveLength(1);
  });

  test("R7: this wait ends when each node of pyplexo has answered", () => {
    const node = AgreementUnderTest.voting();
    node.receive(heartbeat(2n), pyplexoHeartbeat(8n), pyplexoHeartbeat(9n));
    node.pass(50);
    node.use(type);
    const prepared = lastPreparation(node);
    const hint = promise(prepared, 0n, { misdirected: true });
    node.receive(promise(prepared, 2n), hint);
    expect(node.sent("proposal")).toEqual([]);
    node.receive(hint);
    expect(node.sent("proposal")).toHaveLength(1);
  });
});
