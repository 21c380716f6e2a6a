import { describe, expect, test } from "vitest";
import { outcomeOf } from "../../../test/support/notebook.ts";
import { Impulse } from "../../core/impulse.ts";
import { DuplicateWindowPool } from "../../core/impulse-id.ts";
import type { Incident } from "../../core/incident.ts";
import type { QueueOptions } from "../../core/queue.ts";
import { ClosedError, TransportError, UsageError } from "../../util/errors.ts";
import { WireSynapse } from "../transport.ts";
import { Outbox } from "./outbox.ts";

/** Takes as many as there is room for, as a connection does. */
class Sack {
  readonly contents: string[] = [];
  room: number;

  constructor(room: number) {
    this.room = room;
  }

  readonly messageBytesMax = 10;

  get isWritable(): boolean {
    return this.contents.length < this.room;
  }

  sizeErrorFor(_synapse: WireSynapse, byteCount: number): UsageError | undefined {
    return byteCount > this.messageBytesMax ? new UsageError("too long for a sack") : undefined;
  }

  carry({ topic }: WireSynapse, { bytes }: Impulse): void {
    this.contents.push(`${topic} ${bytes[0]}`);
  }
}

function made(
  options?: QueueOptions,
  bytesMax = Number.POSITIVE_INFINITY,
): {
  readonly outbox: Outbox<WireSynapse>;
  readonly incidents: Incident[];
  readonly synapse: (topic: string) => WireSynapse;
} {
  const incidents: Incident[] = [];
  const report = (incident: Incident): void => void incidents.push(incident);
  const owner = { name: "test", repeatWindows: new DuplicateWindowPool(), report };
  const outbox = new Outbox<WireSynapse>("send queue of a test", options, bytesMax);
  return { outbox, incidents, synapse: (topic) => new WireSynapse(topic, undefined, owner) };
}

function message(synapse: WireSynapse, number: number): Impulse {
  return Impulse.ofBytes(synapse.topic, Uint8Array.of(number));
}

describe("with a carrier", () => {
  test("messages that it takes are sent at once, and none counts as waiting", () => {
    const { outbox, synapse } = made();
    const sack = new Sack(2);
    const a = synapse("a");
    outbox.connect(sack);
    expect(outbox.offer(a, message(a, 1), undefined)).toBeUndefined();
    expect([sack.contents, a.queueDepth]).toEqual([["a 1"], 0]);
  });

  test("a message that is too long for the peer is dropped alone, whether or not it had to wait", () => {
    const { outbox, incidents, synapse } = made();
    const sack = new Sack(1);
    const a = synapse("a");
    outbox.connect(sack);
    const long = Impulse.ofBytes("a", new Uint8Array(11));
    for (const impulse of [long, message(a, 1), long, message(a, 2)]) {
      expect(outbox.offer(a, impulse, undefined)).toBeUndefined();
    }
    sack.room = 2;
    outbox.flush();
    expect([sack.contents, a.queueDepth]).toEqual([["a 1", "a 2"], 0]);
    expect(a.snapshot().dropped).toEqual({ unsendable: 2 });
    expect(incidents.map(({ message: text }) => text)).toEqual(
      Array(2).fill("a message was dropped as unsendable: too long for a sack"),
    );
  });

  test("messages that it does not take wait, and are sent first later, in order", () => {
    const { outbox, synapse } = made();
    const sack = new Sack(1);
    const [a, b] = [synapse("a"), synapse("b")];
    outbox.connect(sack);
    for (const number of [1, 2]) void outbox.offer(a, message(a, number), undefined);
    void outbox.offer(b, message(b, 3), undefined);
    expect([sack.contents, a.queueDepth, b.queueDepth]).toEqual([["a 1"], 1, 1]);
    sack.room = 2;
    void outbox.offer(a, message(a, 4), undefined);
    expect(sack.contents).toEqual(["a 1"]);
    outbox.flush();
    expect([sack.contents, a.queueDepth]).toEqual([["a 1", "a 2"], 1]);
    sack.room = 9;
    outbox.flush();
    expect(sack.contents).toEqual(["a 1", "a 2", "b 3", "a 4"]);
    expect([a.queueDepth, b.queueDepth]).toEqual([0, 0]);
  });
});

describe("without a carrier", () => {
  test("messages wait for a carrier, and for the next one if it leaves", () => {
    const { outbox, synapse } = made();
    const a = synapse("a");
    const [first, second] = [new Sack(1), new Sack(9)];
    for (const number of [1, 2, 3]) void outbox.offer(a, message(a, number), undefined);
    outbox.connect(first);
    outbox.connect(undefined);
    void outbox.offer(a, message(a, 4), undefined);
    outbox.flush();
    expect([first.contents, a.queueDepth]).toEqual([["a 1"], 3]);
    outbox.connect(second);
    expect(second.contents).toEqual(["a 2", "a 3", "a 4"]);
  });
});

describe("at its limit", () => {
  test.each([
    ["drop-newest", ["a 1", "a 2"], { "queue-full": 2 }],
    ["drop-oldest", ["a 3", "a 4"], { "queue-full": 2 }],
  ] as const)("%s", (policy, left, dropped) => {
    const { outbox, incidents, synapse } = made({ limit: 2, policy });
    const a = synapse("a");
    for (const number of [1, 2, 3, 4]) {
      expect(outbox.offer(a, message(a, number), undefined)).toBeUndefined();
    }
    expect(a.snapshot()).toMatchObject({ queueDepth: 2, dropped });
    expect(incidents.map(({ reason, topic }) => [reason, topic])).toEqual([
      ["queue-full", "a"],
      ["queue-full", "a"],
    ]);
    const sack = new Sack(9);
    outbox.connect(sack);
    expect([sack.contents, a.queueDepth]).toEqual([left, 0]);
  });

  test("error: the sender gets an error", async () => {
    const { outbox, synapse } = made({ limit: 1, policy: "error" });
    const a = synapse("a");
    void outbox.offer(a, message(a, 1), undefined);
    await expect(outbox.offer(a, message(a, 2), undefined)).rejects.toThrow(TransportError);
    expect(a.snapshot()).toMatchObject({ queueDepth: 1, dropped: { "queue-full": 1 } });
  });

  test("block makes the sender wait, whose message counts as waiting", async () => {
    const { outbox, incidents, synapse } = made({ limit: 2, policy: "block" });
    const a = synapse("a");
    for (const number of [1, 2]) void outbox.offer(a, message(a, number), undefined);
    const waits = [3, 4].map((number) => outbox.offer(a, message(a, number), { timeoutMs: 1 }));
    expect(a.queueDepth).toBe(4);
    const sack = new Sack(1);
    outbox.connect(sack);
    await waits[0];
    await expect(waits[1]).rejects.toThrow(TransportError);
    expect([sack.contents, a.queueDepth]).toEqual([["a 1"], 2]);
    expect(incidents.map(({ reason }) => reason)).toEqual(["timed-out"]);
  });

  test("a limit of bytes works like one of messages, but a single message may be longer", () => {
    const { outbox, synapse } = made({ policy: "drop-newest" }, 2);
    const [a, b] = [synapse("a"), synapse("b")];
    const long = Impulse.ofBytes("b", Uint8Array.of(9, 9, 9));
    void outbox.offer(b, long, undefined);
    void outbox.offer(a, message(a, 1), undefined);
    const sack = new Sack(1);
    outbox.connect(sack);
    for (const number of [2, 3, 4]) void outbox.offer(a, message(a, number), undefined);
    expect(a.snapshot()).toMatchObject({ queueDepth: 2, dropped: { "queue-full": 2 } });
    sack.room = 9;
    outbox.flush();
    expect(sack.contents).toEqual(["b 9", "a 2", "a 3"]);
  });

  test("an invalid limit or policy is refused", () => {
    expect(() => made({ limit: 0 })).toThrow(UsageError);
    expect(() => made({ policy: "wait" as "block" })).toThrow(UsageError);
  });
});

describe("passed", () => {
  test("resolves when the messages waiting at the call have been sent, even if others follow", async () => {
    const { outbox, synapse } = made();
    const a = synapse("a");
    void outbox.offer(a, message(a, 1), undefined);
    const passed = outbox.passed();
    void outbox.offer(a, message(a, 2), undefined);
    expect(await outcomeOf(passed)).toBe("pending");
    const sack = new Sack(1);
    outbox.connect(sack);
    await passed;
    expect([sack.contents, outbox.isEmpty]).toEqual([["a 1"], false]);
  });
});

describe("empty", () => {
  test("resolves when nothing waits any more, sent or dropped", async () => {
    const { outbox, synapse } = made();
    const a = synapse("a");
    await outbox.empty();
    void outbox.offer(a, message(a, 1), undefined);
    const sent = [outbox.empty(), outbox.empty()];
    expect(await outcomeOf(Promise.all(sent))).toBe("pending");
    outbox.connect(new Sack(1));
    await Promise.all(sent);
    void outbox.offer(a, message(a, 2), undefined);
    const closed = outbox.empty();
    outbox.close();
    await closed;
  });
});

describe("close", () => {
  test("drops and counts waiting messages, with one incident for each topic", () => {
    const { outbox, incidents, synapse } = made();
    const [a, b] = [synapse("a"), synapse("b")];
    for (const number of [1, 2]) void outbox.offer(a, message(a, number), undefined);
    void outbox.offer(b, message(b, 3), undefined);
    outbox.close();
    expect(incidents.map(({ reason, topic, count }) => [reason, topic, count])).toEqual([
      ["closed", "a", 2],
      ["closed", "b", 1],
    ]);
    expect(a.snapshot()).toMatchObject({ queueDepth: 0, dropped: { closed: 2 } });
  });

  test("ends the wait of senders, with or without an error", async () => {
    for (const why of [new ClosedError("closed by its owner"), undefined]) {
      const { outbox, synapse } = made({ limit: 1 });
      const a = synapse("a");
      void outbox.offer(a, message(a, 1), undefined);
      const waits = outbox.offer(a, message(a, 2), undefined);
      outbox.close(why);
      const outcome = await outcomeOf(waits ?? Promise.resolve());
      expect(outcome).toBe(why ?? "resolved");
      expect(a.snapshot()).toMatchObject({ queueDepth: 0, dropped: { closed: 2 } });
    }
  });
});
