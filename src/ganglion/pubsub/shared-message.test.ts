import { expect, test } from "vitest";
import { someId } from "../../../test/support/envelope/ids.ts";
import { bytesOf, hexOf } from "../../../test/support/zmtp/recorder.ts";
import { Impulse } from "../../core/impulse.ts";
import { DuplicateWindowPool } from "../../core/impulse-id.ts";
import { CompactTopic } from "../../protocol/compact/topic.ts";
import { SharedMessage } from "./shared-message.ts";
import { PubSubSynapse } from "./synapse.ts";

const owner = {
  name: "the owner of its synapses",
  repeatWindows: new DuplicateWindowPool(),
  report: () => {},
};
const synapse = new PubSubSynapse("a", undefined, owner);

function impulseOf(hex: string): Impulse {
  return Impulse.ofBytes(synapse.topic, bytesOf(hex));
}

test("each message has its own bytes, with any length compared to the last one", () => {
  const shared = new SharedMessage();
  const payloads = ["bb", "bbccdd", "", "ee", "ff", "aabbccdd"];
  const written = payloads.map((hex) => hexOf(shared.bytesOf(synapse, impulseOf(hex))));
  expect(written).toEqual(payloads.map((hex) => `010161000${hex.length / 2}${hex}`));
});

test("a message is written once, until it is forgotten", () => {
  const shared = new SharedMessage();
  const impulse = impulseOf("bb");
  const next = (): string => hexOf(shared.bytesOf(synapse, impulse));
  const first = next();
  // Seen only by who reads the payload anew.
  impulse.bytes[0] = 0xcc;
  expect([first, next()]).toEqual(["0101610001bb", "0101610001bb"]);
  shared.forget();
  expect(next()).toBe("0101610001cc");
});

test("who knows the topic by its number gets 3 bytes more than the payload, and a frame's head", () => {
  const shared = new SharedMessage();
  const home = { ...someId, sequence: 5, hops: 0 };
  const topic = new CompactTopic(synapse.topicBytes, 1, home);
  const impulse = Impulse.ofBytes("a", bytesOf("bbcc"), undefined, home);
  // The frame's flags and size; flags, number and sequence of the compact form; the payload.
  for (let count = 0; count < 2; count++) {
    expect(hexOf(shared.numberedBytesOf(topic, impulse))).toBe("0005020105bbcc");
  }
});
