import { checkHeader, Refusal } from "../../../src/protocol/client/check-header.ts";
import { FrameWriter } from "../../../src/protocol/client/frame-writer.ts";
import {
  asText,
  lineOf,
  linePayloadOf,
  payloadBytes,
  readLines,
} from "../../../src/protocol/client/lines.ts";
import { PeerError } from "../../../src/util/errors.ts";
import { bytesOfBase64 } from "../../../src/util/text/base64.ts";
import { messageTarget } from "../message-target.ts";
import { asciiTokens, Finding, type FuzzTarget } from "../target.ts";

const dictionary = asciiTokens(
  "\n",
  "\t",
  "\r",
  "=",
  '"isBase64":true,',
  '"keys":[""],',
  '"schema":{},',
  '"__proto__":',
  '"constructor"',
  "[]",
  "null",
  "-1",
  "1e999",
);

/** The `op` of a header that the server accepts, or else the code and the field of its error. */
function verdictOf(header: Readonly<Record<string, unknown>>): string {
  try {
    return checkHeader(header).op;
  } catch (error) {
    if (error instanceof Refusal && error.field !== undefined)
      return `${error.code} ${error.field}`;
    throw error;
  }
}

function linesOf(sent: string | Uint8Array): { verdict: string; payload: Uint8Array }[] {
  const lines: ReturnType<typeof linesOf> = [];
  readLines(sent, (header, text = "") => {
    const isBase64 = header["isBase64"] === true && typeof text === "string";
    const bytes = isBase64 ? bytesOfBase64(text) : payloadBytes(text);
    if (bytes === undefined) throw new PeerError("a payload is not padded base64");
    lines.push({ verdict: verdictOf(header), payload: bytes });
  });
  return lines;
}

/** One frame of the client protocol. */
export const frame: FuzzTarget = messageTarget({
  dictionary,
  decode: (bytes) =>
    // A binary frame begins with its length.
    linesOf(bytes[0] === 0 ? bytes : new TextDecoder().decode(bytes)),
});

/** Whatever a publisher calls JSON, it reaches a client unchanged, and adds no line to the frame. */
export const payload: FuzzTarget = {
  dictionary,
  check(input) {
    const written = lineOf({ op: "message", id: 1 }, linePayloadOf(input, true));
    for (const form of [written, asText(written)]) {
      const writer = new FrameWriter();
      writer.add(form);
      const sent = writer.take();
      const [line, ...more] = linesOf(sent);
      if (line === undefined || more.length > 0 || Buffer.compare(line.payload, input) !== 0)
        throw new Finding("what is encoded again is the input", `it is sent as ${String(sent)}`);
    }
  },
};
