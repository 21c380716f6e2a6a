import { expect, test } from "vitest";
import { described, message } from "../../../test/support/exports.ts";
import { EventQueue } from "./event-queue.ts";
import { MessageSchemas } from "./message-schemas.ts";
import { Programs } from "./programs.ts";
import { TopicTable } from "./topic-table.ts";

const schema = { notation: "json-schema", text: '{"type":"number","unit":"bar"}' };

test.for([
  ["confirms it", schema],
  ["retracts it", undefined],
] as const)("after an outage, a schema holds until a whole description %s", async ([, later]) => {
  const received: unknown[] = [];
  const queue = new EventQueue(
    (event) => event.kind === "message" && received.push(schemas.complete(event).schema),
    (cause) => received.push(cause),
  );
  const programs = new Programs(queue, () => false);
  const schemas = new MessageSchemas({
    queue,
    topics: new TopicTable([">"]),
    programs: () => programs,
  });
  const sendAfter = async (node) => {
    const event = message(0, 31);
    const nodes = node ? [{ sender: event.sender, value: { kind: "node", ...node } }] : [];
    programs.compare({ all: () => nodes });
    schemas.endWaits();
    schemas.reportMessage(event);
    await queue.idle();
  };
  schemas.reportType(described(0, schema));

  schemas.reportType(described(0, undefined));
  await sendAfter(undefined);
  await sendAfter({ isPartial: true });
  if (later) schemas.reportType(described(0, later));
  await sendAfter({});
  expect(received).toEqual([schema, schema, later]);
});
