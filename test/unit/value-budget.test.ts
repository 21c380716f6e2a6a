/** The parts that parse JSON without a codec have the default budget. */
import { Buffer } from "node:buffer";
import { expect, test } from "vitest";
import { loadDecoder } from "../../src/inspect/schemas/payload-decoder.ts";
import { readObject } from "../../src/plexus/control/json-object.ts";
import { keyInPayload } from "../../src/plexus/requests/request-key.ts";
import { readLines } from "../../src/protocol/client/lines.ts";
import { readJson } from "../../src/protocol/websocket/handshake.ts";
import { sharedDecoderOf } from "../../src/server/catalog/shared-decoding.ts";
import { parseBody } from "../../src/server/http/body.ts";
import { PeerError } from "../../src/util/errors.ts";

const topic = "dev.Batch.json";
const text = `{"tank":"A","rows":[${"{},".repeat(1_250_000)}{}]}`;
const bytes = Buffer.from(text);
const refusal = "more than 5000000 values";

test("the gateway refuses a body as too large", () => {
  expect(() => parseBody(bytes, "application/json", undefined, topic)).toThrow(
    expect.objectContaining({ status: 413, message: expect.stringContaining(refusal) }),
  );
});

test("the decoders of the command and the console refuse a payload", async () => {
  const { toJson, toValue, toExactValue } = await loadDecoder(topic);
  for (const decode of [toJson, toValue, toExactValue, sharedDecoderOf(topic).toValue]) {
    expect(() => decode(bytes)).toThrow(refusal);
  }
});

test("a client's header and a WebSocket handshake are refused", () => {
  expect(() => readLines(text, () => undefined)).toThrow(PeerError);
  expect(() => readJson(text, {})).toThrow(PeerError);
});

test("a control message and a request's key are not read", () => {
  expect(readObject(bytes)).toBeUndefined();
  expect(keyInPayload({ topic, bytes }, "tank")).toBeUndefined();
});
