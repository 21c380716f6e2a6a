import { describe, expect, test } from "vitest";
import { jsonCodec } from "../codec/json.ts";
import type { Incident } from "../core/incident.ts";
import { Namespace } from "../core/namespace.ts";
import { Neuron } from "../core/neuron.ts";
import { EnvelopeTopic } from "../protocol/envelope.ts";
import { turn, until } from "../testing/until.ts";
import { ClosedError } from "../util/errors.ts";
import { CustomGanglion, type Medium } from "./custom.ts";

const count = new Neuron("Count", new Namespace("dev.plexo.test"), jsonCodec<number>());

function open(medium: Medium, limit = 1_000): { ganglion: CustomGanglion; incidents: Incident[] } {
  const ganglion = new CustomGanglion(medium, { queue: { limit }, lingerMs: 10 });
  const incidents: Incident[] = [];
  ganglion.on("incident", (incident) => incidents.push(incident));
  return { ganglion, incidents };
}

describe("CustomGanglion", () => {
  test("sends the next message when `send` has finished with the last; flush waits for all", async () => {
    const sent: (() => void)[] = [];
    await using ganglion = open({ send: () => new Promise((done) => sent.push(done)) }).ganglion;
    for (const value of [1, 2]) await ganglion.transmit(count, value);
    let isFlushed = false;
    const flushed = ganglion.flush().then(() => {
      isFlushed = true;
    });
    expect(sent).toHaveLength(1);
    sent[0]?.();
    await until("the second is sent", () => sent.length === 2);
    expect(isFlushed).toBe(false);
    sent[1]?.();
    await flushed;
  });

  test("a receiver that waits makes the sender wait, where the medium passes it on", async () => {
    const { ganglion: receiver } = open({ send() {} });
    const medium = { send: async (message: Uint8Array) => receiver.receive(message) };
    const { ganglion: sender } = open(medium, 1);
    let openGate = (): void => {};
    const gate = new Promise<void>((resolve) => {
      openGate = resolve;
    });
    const got: number[] = [];
    receiver.react(
      count,
      async (value) => {
        await gate;
        got.push(value);
      },
      { queue: { limit: 1 } },
    );
    // With the reactant, in its queue, waiting for a place in it, in the queue of the sender.
    for (const value of [0, 1, 2, 3]) {
      await sender.transmit(count, value);
      await turn();
    }
    let isTaken = false;
    const last = sender.transmit(count, 4).then(() => {
      isTaken = true;
    });
    await turn();
    expect(isTaken).toBe(false);
    openGate();
    await last;
    await until("all have arrived", () => got.length === 5);
    expect(got).toEqual([0, 1, 2, 3, 4]);
    await Promise.all([sender.close(), receiver.close()]);
  });

  test("drops a message whose optional fields are malformed, and counts it", async () => {
    const { ganglion, incidents } = open({ send() {} });
    const got: number[] = [];
    ganglion.react(count, (value) => void got.push(value));
    const envelopes = new EnvelopeTopic(new TextEncoder().encode(count.name));
    const payload = count.codec.encode(1);
    void ganglion.receive(envelopes.encode(payload, undefined, Uint8Array.of(9, 9)));
    void ganglion.receive(envelopes.encode(payload, undefined, Uint8Array.of(0)));
    expect(got).toEqual([1]);
    expect(ganglion.stats().dropped).toEqual({ malformed: 1 });
    expect(incidents).toMatchObject([{ reason: "malformed" }]);
    await ganglion.close();
  });

  test.each<[string, () => Promise<void>]>([
    [
      "throws",
      () => {
        throw new Error("no way");
      },
    ],
    ["rejects", () => Promise.reject(new Error("no way"))],
  ])("counts what is not sent because `send` %s, and goes on", async (_, send) => {
    const { ganglion, incidents } = open({ send });
    for (const value of [1, 2]) await ganglion.transmit(count, value);
    await ganglion.flush();
    await ganglion.close();
    expect(ganglion.stats().dropped).toEqual({ unsendable: 2 });
    expect(incidents.map(({ message }) => message)).toEqual(
      Array(2).fill("a message was dropped as unsendable: no way"),
    );
  });

  test("drops invalid messages, and accepts the next valid one", async () => {
    let message: Uint8Array = new Uint8Array();
    const { ganglion: sender } = open({
      send: (bytes) => {
        message = bytes;
      },
    });
    await sender.transmit(count, 7);
    const { ganglion, incidents } = open({ send() {} });
    const got: number[] = [];
    ganglion.react(count, (value) => void got.push(value));
    for (const bytes of [new Uint8Array(), Uint8Array.of(1, 2, 3), message.subarray(8)]) {
      void ganglion.receive(bytes);
    }
    void ganglion.receive(message);
    expect(got).toEqual([7]);
    expect(ganglion.stats().dropped).toEqual({ malformed: 3 });
    expect(incidents.map((incident) => incident.reason)).toEqual(Array(3).fill("malformed"));
    await Promise.all([sender.close(), ganglion.close()]);
    void ganglion.receive(message);
    expect(got).toEqual([7]);
  });

  test("accepts an ArrayBuffer, and any view of a part of one", async () => {
    const { ganglion: receiver } = open({ send() {} });
    const got: number[] = [];
    receiver.react(count, (value) => void got.push(value));
    const padded = (message: Uint8Array) => Uint8Array.of(9, ...message, 9).buffer;
    const forms = [
      (message: Uint8Array) => message.slice().buffer,
      (message: Uint8Array) => new DataView(padded(message), 1, message.length),
      (message: Uint8Array) => new Int8Array(padded(message), 1, message.length),
    ];
    for (const [index, form] of forms.entries()) {
      const { ganglion: sender } = open({ send: (message) => receiver.receive(form(message)) });
      await sender.transmit(count, index);
      await sender.close();
    }
    expect(got).toEqual([0, 1, 2]);
    await receiver.close();
  });

  test("drops what is not bytes, which another end of the carrier may send, and says what it was", async () => {
    const { ganglion, incidents } = open({ send() {} });
    const transferred = new Uint8Array(8);
    structuredClone(transferred, { transfer: [transferred.buffer] });
    const strays: unknown[] = ["hello", undefined, new ArrayBuffer(8), transferred];
    for (const stray of strays) {
      // "as": a carrier may bring anything, whatever the type says.
      expect(ganglion.receive(stray as Uint8Array)).toBeUndefined();
    }
    expect(ganglion.stats()).toMatchObject({ received: 4, dropped: { malformed: 4 } });
    expect(incidents[0]?.message).toBe(
      'a message was dropped as malformed: the message given to receive is "hello"; give a Uint8Array or an ArrayBuffer (on a WebSocket, set binaryType to "arraybuffer")',
    );
    await ganglion.close();
  });

  test("waits for a medium that does not finish closing no longer than the linger time", async () => {
    const { ganglion } = open({ send: () => {}, close: () => new Promise(() => {}) });
    await ganglion.close();
    await expect(ganglion.transmit(count, 1)).rejects.toThrow(ClosedError);
  });

  test("closes its medium once, when the waiting messages are sent or the linger time is over", async () => {
    let closings = 0;
    const { ganglion } = open({
      send: () => new Promise(() => {}),
      close: () => {
        closings += 1;
      },
    });
    for (const value of [1, 2, 3]) await ganglion.transmit(count, value);
    await ganglion.close();
    await ganglion.close();
    expect(closings).toBe(1);
    expect(ganglion.stats().dropped).toEqual({ closed: 2, unconfirmed: 1 });
  });

  test.each([[[1]], [[1, 2]]])(
    "a flush ends with the ganglion, and says so, if `send` never does: %j",
    async (values) => {
      const { ganglion } = open({ send: () => new Promise(() => {}) });
      for (const value of values) await ganglion.transmit(count, value);
      const flushed = ganglion.flush().catch((cause: unknown) => cause);
      await ganglion.close();
      expect(await flushed).toBeInstanceOf(ClosedError);
      await expect(ganglion.flush()).resolves.toBeUndefined();
    },
  );

  test("waits for promises of other classes", async () => {
    const settle: ((cause?: Error) => void)[] = [];
    const send = (): Promise<void> => {
      const promise = new Promise<void>((resolve, reject) => {
        settle.push((cause) => (cause === undefined ? resolve() : reject(cause)));
      });
      // As of another realm or library: no instance of Promise.
      // oxlint-disable-next-line unicorn/no-thenable
      return { then: promise.then.bind(promise) } as Promise<void>;
    };
    const { ganglion, incidents } = open({ send });
    for (const value of [1, 2]) await ganglion.transmit(count, value);
    expect(settle).toHaveLength(1);
    settle[0]?.(new Error("no way"));
    await until("the second is sent", () => settle.length === 2);
    settle[1]?.();
    await ganglion.flush();
    expect(incidents.map(({ reason }) => reason)).toEqual(["unsendable"]);
    await ganglion.close();
  });

  test("messages transmitted by `send` itself are sent after it has finished, however many", async () => {
    const last = 20_000;
    let begun = 0;
    let underWay = 0;
    let underWayMax = 0;
    const { ganglion } = open({
      send: () => {
        underWay += 1;
        underWayMax = Math.max(underWayMax, underWay);
        if (++begun < last) void ganglion.transmit(count, begun);
        underWay -= 1;
      },
    });
    await ganglion.transmit(count, 0);
    expect([begun, underWayMax]).toEqual([last, 1]);
    expect(ganglion.stats().dropped).toEqual({});
    await ganglion.close();
  });

  test("a message that `send` transmits before it returns a promise waits for that promise", async () => {
    const sent: (() => void)[] = [];
    const { ganglion } = open({
      send: () => {
        if (sent.length === 0) void ganglion.transmit(count, 2);
        return new Promise((done) => sent.push(done));
      },
    });
    await ganglion.transmit(count, 1);
    expect(sent).toHaveLength(1);
    sent[0]?.();
    await until("the second is sent", () => sent.length === 2);
    sent[1]?.();
    await ganglion.flush();
    await ganglion.close();
  });

  test("refuses wrong arguments of programs without types", () => {
    expect(() => new CustomGanglion({})).toThrow(/give an object with a function send$/);
  });
});
