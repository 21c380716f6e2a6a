import { expect, test } from "vitest";
import { described, message } from "../../../test/support/exports.ts";
import { EventQueue } from "./event-queue.ts";
import { MessageSchemas } from "./message-schemas.ts";
import { TopicTable } from "./topic-table.ts";

const schema = { notation: "json-schema", text: '{"type":"number","unit":"bar"}' };

test.for([
  ["gets the schema that follows", schema],
  ["has no schema if the sender now has none", undefined],
] as const)("a snapshot without a schema id after an outage %s", async ([, later]) => {
  const received: unknown[] = [];
  const queue = new EventQueue(
    (event) => event.kind === "message" && received.push(schemas.complete(event).schema),
    (cause) => received.push(cause),
  );
  let isDescribed = false;
  const programs = () => ({ isDescribed: () => isDescribed });
  const schemas = new MessageSchemas({ queue, topics: new TopicTable([">"]), programs } as never);
  for (const announced of [schema, later]) {
    isDescribed = false;
    schemas.reportType(described(0, undefined));
    schemas.reportMessage(message(0, 31, { role: "snapshot" }));
    schemas.reportType(described(0, announced));
    isDescribed = true;
    schemas.endWaits();
    await queue.idle();
  }
  expect(received).toEqual([schema, later]);
});
