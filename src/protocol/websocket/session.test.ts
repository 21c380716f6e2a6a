import assert from "node:assert/strict";
import { describe, expect, test } from "vitest";
import { tries } from "../../../test/support/tries.ts";
import { Random } from "../../testing/random.ts";
import { PeerError } from "../../util/errors.ts";
import { callKinds } from "../requests/call-kinds.ts";
import { Session, type SessionMessage, windowBytes } from "./session.ts";

const payloadBytesMax = 200_000;
const zeros = new Uint8Array(payloadBytesMax);

/** One end. Its messages are numbered by `sequence`. */
class End {
  readonly delivered: SessionMessage[] = [];
  readonly others: unknown[] = [];
  /** The frames that are on their way to the peer. */
  frames: Uint8Array[] = [];
  sentCount = 0;
  pausesNext = false;
  readonly session = new Session({
    wrote: () => this.session.isFrameFull && this.sendFrame(),
    deliver: (message) => {
      if (this.session.isPaused) throw new Error("a delivery during a pause");
      this.delivered.push(message);
      return !this.pausesNext;
    },
    deliverControl: (message) => this.others.push([...message]) > 0,
    noticeReceived: (text) => void this.others.push(text),
    acknowledged: () => {},
  });

  sendFrame(): void {
    const frame = this.session.takeFrame();
    if (frame !== undefined) this.frames.push(frame);
  }
}

function connectedEnd(): End {
  const end = new End();
  end.session.connect(0, payloadBytesMax);
  return end;
}

function messageOf(sequence: number, byteCount: number, hops = 0): SessionMessage {
  return {
    topic: `topic${sequence % 5}`,
    label: { originHigh: -1 - (sequence % 3), originLow: 2, sequence, hops },
    fields: sequence % 4 === 0 ? Uint8Array.of(sequence) : undefined,
    payload: zeros.subarray(0, byteCount),
  };
}

const hexOf = (bytes?: Uint8Array): string => Buffer.from(bytes ?? []).toString("hex");
const bytesOf = (hex: string): Uint8Array => Uint8Array.from(Buffer.from(hex, "hex"));

describe("the format", () => {
  const label = { originHigh: 1, originLow: 300, sequence: 5, hops: 0 };
  const first = { topic: "a.b", label, fields: undefined, payload: bytesOf("6869") };
  const second = { ...first, label: { ...label, sequence: 6 }, fields: bytesOf("09") };
  const golden = [
    "0303612e62", // topic 0 is a.b
    "0501ac0200", // origin 1, 300, with 0 hops
    "060005026869", // message
    "0700060109026869", // message with fields
    "08020102", // control
    "09027b7d", // notice
    "02", // ping
  ].join("");

  test("is written as these bytes", () => {
    const { session } = connectedEnd();
    session.send(first);
    session.send(second);
    session.sendControl(bytesOf("01"), bytesOf("02"));
    session.sendNotice("{}");
    session.ping();
    expect(hexOf(session.takeFrame())).toBe(golden);
  });

  test("is read from them, and the ping is answered with the counts of messages and bytes", () => {
    const { session, delivered, others } = connectedEnd();
    session.receive(bytesOf(golden));
    expect(delivered).toEqual(
      [first, second].map((each) => ({ ...each, label: { ...each.label, hops: 1 } })),
    );
    expect(others).toEqual([[1, 2], "{}"]);
    expect(hexOf(session.takeFrame())).toBe("010221");
  });

  test.each([
    ["an unknown kind", "0c"],
    ["a topic that was not announced", "06000000"],
    ["a topic that was cleared", "0301610406000000"],
    ["a record that is cut off", "0301610600000268"],
    ["an acknowledgement of more than was sent", "010100"],
  ])("rejects %s", (_, hex) => {
    expect(() => connectedEnd().session.receive(bytesOf(hex))).toThrow(PeerError);
  });

  test("has room for any number of topics", () => {
    const [sender, receiver] = [connectedEnd(), connectedEnd()];
    const topics = Array.from({ length: 10_000 }, (_, index) => `topic${index % 4_500}`);
    for (const topic of topics) sender.session.send({ ...first, topic });
    sender.sendFrame();
    for (const frame of sender.frames) receiver.session.receive(frame);
    expect(receiver.delivered.map(({ topic }) => topic)).toEqual(topics);
  });
});

/** Two sessions, whose connection breaks at any frame, and whose deliveries pause at any message. */
class Simulation {
  readonly #random: Random;
  readonly #ends = [connectedEnd(), connectedEnd()] as const;
  /** By sender: the size of each message, and the messages that a reset reported as unconfirmed. */
  readonly #sent = new Map(
    this.#ends.map((end) => [end, { sizes: [] as number[], unconfirmed: new Set<number>() }]),
  );

  constructor(seed: number) {
    this.#random = new Random(seed);
  }

  run(): void {
    const mayReset = this.#below(2) === 0;
    for (let step = 0; step < 300; step++) {
      const [one, other] = this.#ends;
      if (this.#below(2) === 0) this.#step(one, other, mayReset);
      else this.#step(other, one, mayReset);
    }
    // Without pings, acknowledgements alone must keep a sender going.
    for (let round = 0; round < 3; round++) {
      this.#drain();
      for (const end of this.#ends) {
        assert.ok(end.session.hasRoom, "a deadlock");
        this.#send(end, 20);
      }
    }
    this.#drain();
    for (const { session } of this.#ends) session.ping();
    this.#drain();
    this.#check(this.#ends[0], this.#ends[1]);
    this.#check(this.#ends[1], this.#ends[0]);
  }

  #below(bound: number): number {
    return this.#random.below(bound);
  }

  #step(end: End, peer: End, mayReset: boolean): void {
    const choice = this.#below(100);
    if (choice < 30) this.#send(end, 1 + this.#below(10));
    else if (choice < 45) end.sendFrame();
    else if (choice < 75)
      for (const frame of end.frames.splice(0, 1 + this.#below(6))) peer.session.receive(frame);
    else if (choice < 83) end.pausesNext = !end.pausesNext;
    else if (choice < 92) end.session.resume();
    else if (choice < 95) end.session.ping();
    else this.#reconnect(end, peer, mayReset && choice === 99);
  }

  #send(end: End, count: number): void {
    const { sizes = [] } = this.#sent.get(end) ?? {};
    for (let index = 0; index < count && end.session.hasRoom; index++) {
      sizes.push(this.#below(this.#below(3) === 0 ? payloadBytesMax : 20));
      end.session.send(messageOf(end.sentCount++, sizes.at(-1) ?? 0));
    }
    const { sentCount, ackedCount } = end.session;
    const held = sizes.slice(sizes.length - (sentCount - ackedCount));
    const heldBytes = held.reduce((sum, each) => sum + each, 0);
    assert.ok(heldBytes < windowBytes + payloadBytesMax, `${heldBytes} bytes are held`);
  }

  #reconnect(end: End, peer: End, isReset: boolean): void {
    const [frame] = end.frames;
    try {
      // A rate limit, too, ends a connection in the middle of a frame.
      if (frame !== undefined) peer.session.receive(frame.subarray(0, this.#below(frame.length)));
    } catch (error) {
      if (!(error instanceof PeerError)) throw error;
    }
    for (const each of this.#ends) {
      each.session.disconnect();
      each.frames = [];
      const unconfirmed = isReset ? each.session.reset() : [];
      for (const { label } of unconfirmed)
        this.#sent.get(each)?.unconfirmed.add(label?.sequence ?? -1);
    }
    for (const [one, other] of [
      [end, peer],
      [peer, end],
    ] as const) {
      assert.ok(one.session.canResumeAt(other.session.receivedCount));
      one.session.connect(other.session.receivedCount, payloadBytesMax);
    }
  }

  #drain(): void {
    const [one, other] = this.#ends;
    do {
      for (const [end, peer] of [
        [one, other],
        [other, one],
      ] as const) {
        for (const frame of end.frames.splice(0)) peer.session.receive(frame);
        peer.pausesNext = false;
        peer.session.resume();
        peer.sendFrame();
      }
    } while (one.frames.length + other.frames.length > 0);
  }

  #check(sender: End, { delivered }: End): void {
    const { sizes = [], unconfirmed } = this.#sent.get(sender) ?? {};
    const arrived = new Set(delivered.map(({ label }) => label?.sequence));
    const expected = sizes.flatMap((byteCount, sequence) =>
      unconfirmed?.has(sequence) && !arrived.has(sequence) ? [] : messageOf(sequence, byteCount, 1),
    );
    const summaryOf = ({ payload, fields, ...rest }: SessionMessage): string =>
      JSON.stringify([rest, hexOf(fields), payload.length]);
    assert.deepEqual(delivered.map(summaryOf), expected.map(summaryOf));
    assert.equal(sender.session.ackedCount, sender.session.sentCount);
  }
}

test.each(Array.from({ length: tries(30) }, (_, seed) => seed))(
  "seed %i: each message arrives once and in order, unless a reset reports it",
  (seed) => expect(() => new Simulation(seed).run()).not.toThrow(),
);

test("a paused session rejects a peer that ignores the window", () => {
  const [sender, receiver] = [connectedEnd(), connectedEnd()];
  receiver.pausesNext = true;
  for (let count = 0; count < 40; count++) sender.session.send(messageOf(count, payloadBytesMax));
  expect(() => {
    for (const frame of sender.frames) receiver.session.receive(frame);
  }).toThrow("more messages than the window allows");
});

test("acknowledged messages free the whole window", () => {
  const [sender, receiver] = [connectedEnd(), connectedEnd()];
  const fillWindow = () => {
    let count = 0;
    for (; sender.session.hasRoom; count++) sender.session.send(messageOf(0, 100));
    sender.sendFrame();
    for (const frame of sender.frames.splice(0)) receiver.session.receive(frame);
    receiver.session.acknowledge();
    receiver.sendFrame();
    for (const frame of receiver.frames.splice(0)) sender.session.receive(frame);
    return count;
  };
  expect(fillWindow()).toBe(fillWindow());
});

test("a drained backlog holds as many requests as before", () => {
  const sender = connectedEnd().session;
  let deliveredCount = 0;
  const receiver = new Session({
    wrote() {},
    deliver: () => false,
    deliverControl: () => ++deliveredCount > 0,
  });
  receiver.connect(0, payloadBytesMax);
  const request = new Uint8Array(700).fill(callKinds.request);
  const sentCount = 3_000;
  const heldCounts = [0, 1].map((sequence) => {
    // The message pauses the receiver.
    sender.send(messageOf(sequence, 1));
    for (let count = 0; count < sentCount; count++) {
      sender.sendControl(request);
      receiver.receive(sender.takeFrame());
    }
    deliveredCount = 0;
    receiver.resume();
    return deliveredCount;
  });
  expect(heldCounts[0]).toBeGreaterThan(0);
  expect(heldCounts[0]).toBeLessThan(sentCount);
  expect(heldCounts[1]).toBe(heldCounts[0]);
});
