import { describe, expect, test } from "vitest";
import { AgreementUnderTest } from "../../../test/support/agreement-under-test.ts";
import {
  assignment,
  ballot,
  heartbeat,
  preparation,
  pyplexoHeartbeat,
  record,
} from "../../../test/support/consensus-messages.ts";

function starting(): AgreementUnderTest {
  const node = new AgreementUnderTest();
  node.core.start(0);
  return node;
}

const all = { firstBucket: 0, bucketCount: 256 } as const;

describe("R2: joining", () => {
  test("R2: a node that hears nobody votes after 200 ms", () => {
    const node = starting();
    node.passTo(199);
    expect(node.core.state).toBe("joining");
    node.passTo(200);
    expect([node.core.state, node.core.voters]).toEqual(["voting", [1n]]);
  });

  test("R2: among nodes without records, it votes after 60 ms without a new node", () => {
    const node = starting();
    node.passTo(10);
    node.receive(heartbeat(2n));
    node.passTo(30);
    node.receive(heartbeat(3n));
    node.passTo(89);
    expect(node.core.state).toBe("joining");
    node.passTo(90);
    expect(node.core.voters).toEqual([1n, 2n, 3n]);
  });

  test("R2: it waits for all records of the nodes it hears, in any parts", () => {
    const node = starting();
    node.passTo(10);
    node.receive(heartbeat(2n, { digest: 77n }));
    node.receive(assignment(2n, { digest: 77n, firstBucket: 0, bucketCount: 100 }));
    node.passTo(100);
    expect(node.core.state).toBe("joining");
    node.receive(assignment(2n, { digest: 77n, firstBucket: 100, bucketCount: 156 }));
    node.passTo(101);
    expect(node.core.state).toBe("voting");
  });

  test("R2: the same records from another node are enough", () => {
    const node = starting();
    node.receive(heartbeat(2n, { digest: 77n }), heartbeat(3n, { digest: 77n }));
    node.receive(assignment(3n, { digest: 77n, ...all }));
    node.passTo(60);
    expect(node.core.state).toBe("voting");
  });

  test("R2: it votes after 200 ms, even if records are missing", () => {
    const node = starting();
    node.receive(heartbeat(2n, { digest: 77n }));
    node.passTo(199);
    expect(node.core.state).toBe("joining");
    node.passTo(200);
    expect(node.core.state).toBe("voting");
  });

  test("R2: it does not wait for records of pyplexo's nodes, which have none", () => {
    const node = starting();
    node.receive(pyplexoHeartbeat(9n));
    node.passTo(60);
    expect(node.core.state).toBe("voting");
  });

  test("R3: a node outside the view of nine still gets decisions for its own types", () => {
    const node = new AgreementUnderTest({ instanceId: 99n });
    node.core.start(0);
    for (let id = 1n; id <= 30n; id += 1n) node.receive(heartbeat(id));
    node.use("dev.Tea");
    node.passTo(200);
    expect(node.core.state).toBe("voting");
    expect(node.sent("preparation")[0]).toMatchObject({ typeName: "dev.Tea" });
  });

  test("R2: a joining node neither votes nor proposes, but learns decisions", () => {
    const node = starting();
    node.use("dev.Tea");
    node.receive(
      heartbeat(2n, { digest: 77n }),
      preparation("dev.Milk", ballot(1n, 2n)),
      assignment(2n, { records: [record("dev.Tea", 99)] }),
    );
    node.passTo(150);
    expect(node.sent("promise")).toEqual([]);
    expect(node.sent("preparation")).toEqual([]);
    expect(node.core.record("dev.Tea")?.address).toBe(99);
  });

  test("R2: a new node is answered within 30 ms with a heartbeat and all records", () => {
    const node = AgreementUnderTest.voting();
    node.receive(assignment(2n, { records: [record("dev.Tea", 99), record("dev.Milk", 98)] }));
    node.pass(500);
    node.outputs.length = 0;
    node.receive(heartbeat(3n, { voter: false, hello: true }));
    node.pass(30);
    expect(node.sent("heartbeat")).toHaveLength(1);
    expect(node.sent("assignment").flatMap(({ records }) => records)).toHaveLength(2);
    expect(node.sent("assignment")).toMatchObject([all]);
  });
});
