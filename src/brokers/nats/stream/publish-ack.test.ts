import { headers } from "@nats-io/transport-node";
import { expect, test } from "vitest";
import { type PublishResult, parsePublishAck } from "./publish-ack.ts";

const stream = { name: "S", domain: undefined };
const utf8 = new TextEncoder();

function said(text: string): PublishResult | undefined {
  return parsePublishAck({ data: utf8.encode(text) }, stream);
}

// As nats-server 2.9.10 says it, and newer ones the last two.
test.each([
  ["taken", '{"stream":"S", "seq":1}'],
  ["taken", '{"stream":"S", "seq":1,"duplicate": true}'],
  ["not-now", '{"error":{"code":503,"err_code":10077,"description":"maximum bytes exceeded"}}'],
  ["not-now", '{"error":{"code":503,"err_code":10023,"description":"insufficient resources"}}'],
  [
    "not-now",
    '{"error":{"code":400,"err_code":10002,"description":"resource limits exceeded for account"}}',
  ],
  ["not-now", '{"error":{"code":429,"err_code":10167,"description":"too many requests"}}'],
  [
    "not-now",
    '{"error":{"code":409,"err_code":10158,"description":"duplicate message id is in process"}}',
  ],
])("%s: %s", (kind, text) => {
  expect(said(text)).toMatchObject({ kind });
});

test("if no stream has the subject, the server itself answers", () => {
  const message = { data: new Uint8Array(), headers: headers(503, "No Responders") };
  expect(parsePublishAck(message, stream)).toMatchObject({ kind: "not-now" });
});

test("a permanent refusal is an error with its reason", () => {
  const description = "message size exceeds maximum allowed";
  const text = JSON.stringify({ error: { code: 400, err_code: 10_054, description } });
  expect(said(text)).toMatchObject({
    kind: "never",
    cause: {
      message: expect.stringMatching(`the stream refuses the message: ${description}; send`),
    },
  });
});

test.each([
  "",
  "ok",
  "null",
  "1",
  '{"result":1}',
  '{"stream":1}',
  '{"error":null}',
  '{"error":"no"}',
  '{"error":{"code":"E1","description":"no"}}',
  // JSON-RPC.
  '{"error":{"code":-32601,"message":"Method not found"}}',
])("no stream says %s", (text) => {
  expect(said(text)).toBeUndefined();
});
