/** Exchanges control messages with the `capnp` tool, which knows them only from plexo's schema. */
import fc from "fast-check";
import { beforeAll, expect, type TestContext, test } from "vitest";
import { channelOf } from "../../../src/protocol/consensus/messages/channel.ts";
import { ControlMessageCodec } from "../../../src/protocol/consensus/messages/message-codec.ts";
import { controlMessages } from "../../support/consensus/control-messages.ts";
import { ipv4Space, toolVectors } from "../../support/consensus/control-vectors.ts";
import { hexOf } from "../../support/envelope/vectors.ts";
import { runCapnpTool, setUpCapnpTool } from "../../support/set-up/capnp-tool.ts";
import { MissingPeer, peersArePromised } from "../../support/set-up/missing-peer.ts";
import { tries } from "../../support/tries.ts";

const schema = "docs/protocols/plexo-control.capnp";
const runCount = tries(50);
const utf8 = new TextDecoder();

let missing: string | undefined;

beforeAll(async () => {
  try {
    await setUpCapnpTool();
  } catch (error) {
    if (!(error instanceof MissingPeer) || peersArePromised()) throw error;
    missing = error.message;
  }
});

function skipWithoutTool({ skip }: TestContext): void {
  if (missing !== undefined) skip(missing);
}

test("the schema still produces the golden messages", (context) => {
  skipWithoutTool(context);
  for (const { name, channel, text, bytes } of toolVectors()) {
    const encoded = runCapnpTool(["encode", schema, structOf(channel.topic)], text);
    expect({ name, hex: hexOf(encoded) }).toEqual({ name, hex: hexOf(bytes) });
  }
});

test("the tool reads our messages, and we read them as it writes them, in several segments", (context) => {
  skipWithoutTool(context);
  const codec = new ControlMessageCodec(ipv4Space);
  fc.assert(
    fc.property(controlMessages, (message) => {
      const channel = channelOf(message.kind);
      const decoded = runCapnpTool(
        ["decode", schema, structOf(channel.topic)],
        codec.encode(message),
      );
      const text = utf8.decode(decoded);
      fc.pre(!hasQuotedBracket(text));
      const bytes = runCapnpTool(
        ["encode", "--segment-size=1", schema, structOf(channel.topic)],
        text,
      );
      expect(codec.decode(channel, bytes)).toEqual(message);
    }),
    { numRuns: runCount },
  );
});

/**
 * Whether a text between quotes contains a bracket: a type name, or the bytes of an address. The tool
 * looks for the end of its input by counting brackets, including those (capnp 0.9.2).
 */
function hasQuotedBracket(text: string): boolean {
  const quoted = text.match(/"(?:[^"\\]|\\.)*"/gs) ?? [];
  return quoted.some((part) => /[()[\]]/.test(part));
}

function structOf(topic: string): string {
  return topic.split(".")[2] ?? "";
}
