/** A sender never counts a subscriber that failed to join a type's group, in any order of arrival. */
import { describe, expect, test } from "vitest";
import { AgreementUnderTest } from "../../../test/support/agreement-under-test.ts";
import { assignment, heartbeat, record } from "../../../test/support/consensus-messages.ts";
import type { AgreementLimits } from "./options.ts";

const [ale, tea, milk] = ["dev.Ale", "dev.Tea", "dev.Milk"];
const listens = { sends: false, listens: true };
const sends = { sends: true, listens: false };

function nodes(limits?: AgreementLimits) {
  const subscriber = AgreementUnderTest.voting({ instanceId: 2n, limits });
  return { sender: AgreementUnderTest.voting(), subscriber };
}

/** Gives a node records, as a third node would. */
function learn(node: AgreementUnderTest, ...typeNames: readonly string[]): void {
  const records = typeNames.map((name) => record(name, 70 + [ale, tea, milk].indexOf(name)));
  node.receive(assignment(9n, { records }));
}

describe("a record that overtakes an older heartbeat", () => {
  function overtake(isReceivable: boolean) {
    const { sender, subscriber } = nodes();
    sender.use(tea, sends);
    // With this record, the sender's digest never matches the subscriber's.
    learn(sender, milk, tea);
    learn(subscriber, ale);
    subscriber.use(tea, listens);
    subscriber.outputs.length = 0;
    subscriber.receive(heartbeat(1n));
    subscriber.pass(50);
    const older = subscriber.sent("heartbeat");
    expect(older.at(-1)?.listening).toEqual([tea]);

    learn(subscriber, tea);
    subscriber.core.setReceivable(tea, isReceivable, subscriber.nowMs);
    subscriber.outputs.length = 0;
    // A hello makes the subscriber send its records.
    subscriber.receive(heartbeat(3n, { voter: false, hello: true }));
    subscriber.pass(50);
    const assignments = subscriber.sent("assignment");
    expect(assignments.flatMap(({ records }) => records)).toContainEqual(sender.core.record(tea));
    sender.receive(...assignments, ...older);
    return { sender, subscriber };
  }

  test("does not make a subscriber count that cannot receive the type", () => {
    const { sender, subscriber } = overtake(false);
    expect(sender.core.receiverCount(tea)).toBe(0);
    sender.receive(...subscriber.sent("heartbeat"));
    expect(sender.core.receiverCount(tea)).toBe(0);
  });

  test("still spreads the records, and the subscriber counts once it has joined the group", () => {
    const { sender, subscriber } = overtake(false);
    expect(sender.core.record(ale)).toEqual(subscriber.core.record(ale));
    learn(subscriber, milk);
    subscriber.core.setReceivable(tea, true, subscriber.nowMs);
    subscriber.pass(50);
    sender.receive(...subscriber.sent("heartbeat"));
    expect(sender.core.receiverCount(tea)).toBe(1);
  });

  test("makes any other subscriber count without a matching digest", () => {
    expect(overtake(true).sender.core.receiverCount(tea)).toBe(1);
  });
});

describe("a list of names that needs several heartbeats", () => {
  /** The subscriber has acknowledged both records before it subscribes. */
  function subscribeLate() {
    const { sender, subscriber } = nodes({ namesPerHeartbeat: 1 });
    for (const node of [sender, subscriber]) learn(node, ale, tea, milk);
    subscriber.pass(1_000);
    sender.receive(...subscriber.sent("heartbeat"));
    for (const name of [ale, tea, milk]) subscriber.use(name, listens);
    subscriber.core.setReceivable(tea, false, subscriber.nowMs);
    subscriber.pass(200);
    return { sender, subscriber };
  }

  test("does not make a subscriber count between a type's name and its mark", () => {
    const { sender, subscriber } = subscribeLate();
    for (const each of subscriber.sent("heartbeat")) {
      sender.receive(each);
      expect(sender.core.receiverCount(tea)).toBe(0);
    }
    expect(sender.core.receiverCount(ale)).toBe(1);
  });

  test("keeps a subscriber counted while it repeats the list for a new node", () => {
    const { sender, subscriber } = subscribeLate();
    sender.receive(...subscriber.sent("heartbeat"));
    subscriber.outputs.length = 0;
    subscriber.receive(heartbeat(3n));
    subscriber.pass(200);
    for (const each of subscriber.sent("heartbeat")) {
      sender.receive(each);
      expect(sender.core.receiverCount(ale)).toBe(1);
    }
  });
});
