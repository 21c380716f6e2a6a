import { PassThrough } from "node:stream";
import { avroCodec } from "plexo/avro";
import { afterEach, expect, test, vi } from "vitest";
import { EventPrinter } from "./event-printer.ts";
import { LineOutput } from "./line-output.ts";

const codec = avroCodec("long");
const about = { timeMs: 0, topic: "dev.Flow.avro", sender: "a" };
const message = { ...about, kind: "message", payload: codec.encode(7) };
const type = { ...about, kind: "type", schema: codec.schema };

const bytes = { hex: expect.stringMatching(/0e$/) };

afterEach(() => void vi.useRealTimers());

function openPrinter() {
  vi.useFakeTimers({ toFake: ["setTimeout"] });
  const stream = new PassThrough({ encoding: "utf8" });
  const output = new LineOutput(stream);
  const notices = [];
  const notify = (line) => notices.push(line);
  const printer = new EventPrinter({ output, notify, isLive: true, printsStatuses: true });
  const lines = async () => {
    await printer.caughtUp;
    await output.finish();
    return stream.read().trimEnd().split("\n").map(JSON.parse);
  };
  return { printer, notices, lines };
}

test("a live message waits for its schema, and later lines wait behind it", async () => {
  const { printer, notices, lines } = openPrinter();
  const status = { ...about, kind: "status", status: "withdrawn" };
  for (const event of [message, status, type]) expect(printer.print(event)).toBeUndefined();
  expect(await lines()).toMatchObject([{ value: 7 }, { event: "withdrawn" }]);
  expect(notices).toEqual([]);
});

test("a schema that comes too late decodes the later messages, until it is retracted", async () => {
  const { printer, notices, lines } = openPrinter();
  void printer.print(message);
  await vi.advanceTimersByTimeAsync(1_000);
  for (const event of [type, message]) void printer.print(event);
  await printer.caughtUp;
  for (const event of [{ ...type, schema: undefined }, message]) void printer.print(event);
  expect(await lines()).toMatchObject([bytes, { value: 7 }, bytes]);
  expect(notices).toEqual([expect.stringContaining("does not provide the schema")]);
});
