import { expect, test } from "vitest";
import { decodeKeptMessage, encodeKeptMessage } from "../../protocol/kept/control-codec.ts";
import { answersTopic } from "../../protocol/requests/control-priority.ts";
import { ControlGuard } from "./control-guard.ts";

test.for([
  { client: "a trusted", ids: undefined, learns: true },
  { client: "an untrusted", ids: {}, learns: false },
])("$client client learns which keys a requester seeks: $learns", ({ ids, learns }) => {
  const grant = { requests: { list: [">"], has: () => true } };
  const sought = { topic: "a.json", keyHashes: [7] };
  const head = { kind: "follow", topic: answersTopic, from: "0011223344556677", hops: 0 };
  const follow = encodeKeptMessage({ ...head, number: 1, leaseMs: 1, isNew: false, sought });

  const passed = decodeKeptMessage(new ControlGuard({ grant, ids }).outgoing(follow));

  expect(passed).toMatchObject(head);
  expect(passed.sought).toEqual(learns ? sought : undefined);
});
