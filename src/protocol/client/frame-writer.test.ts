import fc from "fast-check";
import { expect, test } from "vitest";
import { PeerError } from "../../util/errors.ts";
import { Flow } from "./flow.ts";
import { FrameWriter } from "./frame-writer.ts";
import { asText, lineOf, readLines } from "./lines.ts";
import { Parts } from "./parts.ts";

/** Sends the payloads through a paced flow, and returns the frames and what arrives. */
function transfer(payloads, isBinary: boolean) {
  const [writer, parts, frames, arrived] = [new FrameWriter(), new Parts(), [], []];
  const formOf = isBinary ? (line) => line : asText;
  const flush = () => void frames.push(writer.take());
  const flow = new Flow({ append: (line) => writer.add(line), flush, nowMs: () => 0 });
  flow.setPaced(true);
  for (const payload of payloads)
    flow.write(formOf(lineOf({ op: "message", id: 1, key: "}\t7" }, payload)));
  while (flow.heldLength > 0) flow.confirm();
  flush();
  for (const frame of frames) {
    readLines(frame, ({ op, isBase64 }, last) => {
      if (op === "part") parts.add(last);
      if (op !== "message") return;
      const whole = last === undefined ? last : parts.end(last);
      arrived.push(isBase64 ? Buffer.from(whole, "base64") : whole);
    });
  }
  return { frames, arrived };
}

const lengths = fc.oneof(fc.nat(3), fc.nat(40_000), fc.constant(300_000));
const payloads = fc.array(
  fc.oneof(
    fc.constant(undefined),
    lengths.map((length) => "🍺\t}1".repeat(length / 5)),
    lengths.map((length) => new Uint8Array(length).map((_, at) => at % 251)),
  ),
  { maxLength: 4 },
);
const comparable = (payload) =>
  payload instanceof Uint8Array ? [Buffer.from(payload).toString("hex")] : payload;

test.each([true, false])(
  "payloads of any kind and length arrive in order (binary: %s)",
  (isBinary) => {
    fc.assert(
      fc.property(payloads, (sent) => {
        const { frames, arrived } = transfer(sent, isBinary);
        expect(arrived.map(comparable)).toEqual(sent.map(comparable));
        const hasBytes = sent.some((each) => each instanceof Uint8Array);
        expect(frames.some((frame) => typeof frame !== "string")).toBe(isBinary && hasBytes);
      }),
      { numRuns: 30 },
    );
  },
);

test("a binary frame has the documented form, and a short payload does not hold on to it", () => {
  const writer = new FrameWriter();
  writer.add(lineOf({ op: "message", id: 2 }, Uint8Array.of(10, 255)));
  const frame = writer.take();
  expect(Buffer.from(frame).toString("latin1")).toBe('\0\0\0\x18{"op":"message","id":2}2\n\xff');
  const bufferLengths = [];
  readLines(frame, (_, payload) => bufferLengths.push(payload.buffer.byteLength));
  expect(bufferLengths).toEqual([2]);
});

test.each([
  "",
  "\0\0",
  "\0\0\0\x09{}",
  "\0\0\0\x03{}2a",
  "\0\0\0\x04{}-1",
  "\0\0\0\x05{}1e0a",
  "\0\0\0\x01\xff",
])("the malformed binary frame %j is refused", (text) => {
  expect(() => readLines(Buffer.from(text, "latin1"), () => {})).toThrow(PeerError);
});
