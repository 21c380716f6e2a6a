import { PassThrough } from "node:stream";
import { avroCodec } from "plexo/avro";
import { expect, test } from "vitest";
import { readBufferedText } from "../../../test/support/buffered-text.ts";
import { EventPrinter } from "./event-printer.ts";
import { LineOutput } from "./line-output.ts";

const [whole, fraction] = [avroCodec("long"), avroCodec("double")];
const about = { timeMs: 0, topic: "dev.Flow.avro", sender: "a" };
const messageOf = (codec, value) => ({
  ...about,
  kind: "message",
  payload: codec.encode(value),
  schema: codec.schema,
});

function openPrinter() {
  const stream = new PassThrough({ encoding: "utf8" });
  const output = new LineOutput(stream);
  const notices = [];
  const notify = (line) => notices.push(line);
  const printer = new EventPrinter({ output, notify, isLive: true, printsStatuses: true });
  const lines = async () => {
    await output.finish();
    return readBufferedText(stream).trimEnd().split("\n").map(JSON.parse);
  };
  return { printer, notices, lines };
}

test("each message is decoded by its own schema, and printed as bytes without one", async () => {
  const { printer, notices, lines } = openPrinter();
  const unknown = { ...messageOf(whole, 7), schema: undefined };
  for (const event of [
    messageOf(whole, 7),
    messageOf(fraction, 7.5),
    unknown,
    messageOf(whole, 8),
  ]) {
    await printer.print(event);
  }
  const bytes = { hex: expect.stringMatching(/0e$/) };
  expect(await lines()).toMatchObject([{ value: 7 }, { value: 7.5 }, bytes, { value: 8 }]);
  expect(notices).toEqual([expect.stringContaining("does not provide the schema")]);
});

test("a superseded value is not called withdrawn", async () => {
  const { printer, lines } = openPrinter();
  const status = { ...about, kind: "status", status: "withdrawn" };
  for (const event of [status, { ...status, isSuperseded: true }]) await printer.print(event);
  expect(await lines()).toMatchObject([{ event: "withdrawn" }, { event: "superseded" }]);
});

test("a status on standard error follows the messages before it", async () => {
  const stream = new PassThrough({ encoding: "utf8" });
  const notify = (line) => stream.write(`${line}\n`);
  const printer = new EventPrinter({ output: new LineOutput(stream), notify, isLive: false });
  await printer.print(messageOf(whole, 7));
  await printer.print({ ...about, kind: "status", status: "withdrawn" });
  expect(readBufferedText(stream)).toMatch(/"value":7.*\n.*was withdrawn\n$/);
});
