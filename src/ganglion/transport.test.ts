import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { unfitBytes, unfitText } from "../../test/support/counting-codec.ts";
import { MemoryGanglion, memoryPair } from "../../test/support/memory-ganglion.ts";
import { namespace, textNeuron } from "../../test/support/neurons.ts";
import { incidentsOf, makeLatch, microtasks, outcomeOf } from "../../test/support/notebook.ts";
import type { ImpulseId, Label } from "../core/impulse-id.ts";
import type { Incident } from "../core/incident.ts";
import { Neuron } from "../core/neuron.ts";
import { Plexus } from "../plexus/plexus.ts";
import { ClosedError, CodecError, TransportError, UsageError } from "../util/errors.ts";

const text = textNeuron();
const ale = new TextEncoder().encode("ale");

let near: MemoryGanglion;
let far: MemoryGanglion;
let incidents: Incident[];

beforeEach(() => {
  [near, far] = memoryPair("wire");
  incidents = incidentsOf(far);
  incidentsOf(near);
});

afterEach(async () => {
  await Promise.all([near.close(), far.close()]);
});

function labelOf(sequence: number, hops = 0, origin = 1): Label {
  return { originHigh: origin, originLow: 2, sequence, hops };
}

describe("a message that a transport sends", () => {
  test("is not heard by its own reactants", async () => {
    const got: string[] = [];
    near.react(text, () => void got.push("near"));
    far.react(text, () => void got.push("far"));
    await near.transmit(text, "ale");
    await microtasks();
    expect(got).toEqual(["far"]);
  });

  test("has an id with one hop, and a number that counts from 0 for each neuron", async () => {
    const other = textNeuron("Other");
    const ids: (ImpulseId | undefined)[] = [];
    for (const neuron of [text, other]) far.react(neuron, (_, { id }) => void ids.push(id));
    for (const neuron of [text, text, other]) await near.transmit(neuron, "ale");
    await microtasks();
    expect(ids.map((id) => [id?.sequence, id?.hops])).toEqual([
      [0, 1],
      [1, 1],
      [0, 1],
    ]);
    expect(new Set(ids.map((id) => id?.origin)).size).toBe(1);
  });

  test("is counted with the bytes of its payload, at both ends", async () => {
    far.react(text, () => {});
    await near.transmit(text, "ale");
    await near.transmitRaw(text, new Uint8Array(7));
    await microtasks();
    expect(near.stats()).toMatchObject({ sent: 2, bytesSent: 10, received: 0 });
    expect(far.stats()).toMatchObject({ received: 2, bytesReceived: 10, sent: 0 });
  });

  test("that does not fit its codec is refused, counted and not sent", async () => {
    await expect(near.transmit(text, unfitText)).rejects.toThrow(CodecError);
    expect(near.stats()).toMatchObject({ sent: 0, encodeErrors: 1 });
    expect(near.frames).toEqual([]);
  });

  test("waits while there is no peer, and arrives later", async () => {
    near.cut();
    const got: string[] = [];
    far.react(text, (each) => void got.push(each));
    await near.transmit(text, "ale");
    await microtasks();
    expect(got).toEqual([]);
    expect(near.stats().queueDepth).toBe(1);
    near.join(far);
    await microtasks();
    expect(got).toEqual(["ale"]);
    expect(near.stats().queueDepth).toBe(0);
  });
});

describe("a message that arrives at a transport", () => {
  test("without a reactant is counted, with a known topic or not", async () => {
    await far.adapt(text);
    await near.transmit(text, "ale");
    await near.transmitRaw("dev.unknown.json", ale);
    await microtasks();
    expect(far.stats()).toMatchObject({ received: 2, bytesReceived: 6, dropped: { unclaimed: 2 } });
    expect(
      incidents.map(({ kind, reason, topic, ganglion }) => [kind, reason, topic, ganglion]),
    ).toEqual([
      ["dropped", "unclaimed", text.name, "wire.1"],
      ["dropped", "unclaimed", "dev.unknown.json", "wire.1"],
    ]);
  });

  test("is decoded once for all its reactants, and not for raw ones", async () => {
    text.codec.decoded = 0;
    far.reactRaw(text, () => {});
    await near.transmit(text, "a");
    await microtasks();
    expect(text.codec.decoded).toBe(0);
    for (let count = 0; count < 3; count++) far.react(text, () => {});
    await near.transmit(text, "b");
    await microtasks();
    expect(text.codec.decoded).toBe(1);
  });

  test("that cannot be decoded is dropped alone, and the incident names topic, ganglion and cause", async () => {
    const got: string[] = [];
    far.react(text, (each) => void got.push(each));
    await near.transmitRaw(text, unfitBytes);
    await near.transmit(text, "ale");
    await microtasks();
    expect(got).toEqual(["ale"]);
    expect(far.stats()).toMatchObject({ decodeErrors: 1, dropped: { undecodable: 1 } });
    expect(incidents).toEqual([
      expect.objectContaining({
        kind: "dropped",
        reason: "undecodable",
        topic: text.name,
        ganglion: "wire.1",
        cause: expect.any(CodecError),
      }),
    ]);
  });

  test("with the same id as before is dropped and counted", async () => {
    const got: string[] = [];
    far.react(text, (each) => void got.push(each));
    for (const label of [labelOf(0), labelOf(1), labelOf(0, 3), labelOf(0, 0, 9)]) {
      await far.inject(text.name, ale, label);
    }
    expect(got).toHaveLength(3);
    expect(far.stats().dropped).toEqual({ duplicate: 1 });
  });

  test("without an id is delivered again if it is repeated, like a reading that has not changed", async () => {
    const got: string[] = [];
    far.react(text, (each) => void got.push(each));
    for (let times = 0; times < 5; times++) await far.inject(text.name, ale);
    expect(got).toHaveLength(5);
    expect(far.stats().dropped).toEqual({});
  });

  test("later than 4,096 others of its origin is delivered, and counted as late", async () => {
    const got: number[] = [];
    far.react(text, (_, { id }) => void got.push(id?.sequence ?? -1));
    for (const sequence of [0, 4_096, 0]) await far.inject(text.name, ale, labelOf(sequence));
    expect(got).toEqual([0, 4_096, 0]);
    expect(far.stats()).toMatchObject({ late: 1, dropped: {} });
  });

  test("that it has sent itself is dropped, because somebody has returned it", async () => {
    const got: string[] = [];
    near.react(text, (each) => void got.push(each));
    far.reactRaw(text, (bytes, { label }) => void near.inject(text.name, bytes, label));
    await near.transmit(text, "ale");
    await microtasks();
    expect(got).toEqual([]);
    expect(near.stats().dropped).toEqual({ duplicate: 1 });
  });

  test("with an invalid topic is counted, and creates no topic", async () => {
    const got: string[] = [];
    far.reactRaw(">", (_, { topic }) => void got.push(topic));
    for (const topic of ["", "a..b", "a b", "a\u0000", "a.*", "dev.Text.text"]) {
      await far.inject(topic, ale);
    }
    expect(got).toEqual(["dev.Text.text"]);
    expect(far.stats().dropped).toEqual({ malformed: 5 });
    expect(Object.keys(far.stats().topics)).toEqual(["dev.Text.text"]);
  });

  test("on a topic beyond `topicsMax` takes the place of the quietest that nobody has named", async () => {
    await using narrow = new MemoryGanglion("narrow", { topicsMax: 2 });
    const reported = incidentsOf(narrow);
    const got: string[] = [];
    for (const topic of ["dev.x", "dev.y"]) await narrow.adapt(topic);
    narrow.reactRaw("dev.>", (_, { topic }) => void got.push(topic));
    const busy = ["dev.a", "dev.a"];
    const topics = [...busy, "dev.b", "dev.c", ...busy, "dev.d", ...busy, "dev.b"];
    for (const topic of topics) await narrow.inject(topic, ale);
    expect(got).toEqual(topics);
    expect(Object.keys(narrow.stats().topics)).toEqual(["dev.x", "dev.y", "dev.a", "dev.b"]);
    expect(narrow.stats()).toMatchObject({ received: 10, delivered: 10, dropped: {} });
    expect(reported).toEqual([]);
  });

  test("on a topic that has got a reactant of its own stays known, however quiet it is", async () => {
    await using narrow = new MemoryGanglion("narrow", { topicsMax: 1 });
    const got: string[] = [];
    narrow.reactRaw("dev.>", () => {});
    await narrow.inject("dev.a", ale);
    narrow.reactRaw("dev.a", () => void got.push("by name"));
    await narrow.inject(text.name, ale);
    narrow.react(text, () => void got.push("typed"));
    for (const topic of ["dev.b", "dev.c", "dev.a", text.name]) await narrow.inject(topic, ale);
    expect(got).toEqual(["by name", "typed"]);
  });

  test("on a topic beyond `topicsMax` is dropped and counted while all others have messages waiting", async () => {
    await using narrow = new MemoryGanglion("narrow", { topicsMax: 1, lingerMs: 0 });
    incidentsOf(narrow);
    narrow.reactRaw("dev.>", () => new Promise(() => {}));
    for (const topic of ["dev.a", "dev.a", "dev.b"]) void narrow.inject(topic, ale);
    expect(narrow.stats()).toMatchObject({ received: 3, dropped: { "topic-limit": 1 } });
  });

  test("on a topic that its sender had forgotten meanwhile is no duplicate", async () => {
    await using narrow = new MemoryGanglion("narrow", { topicsMax: 1 });
    narrow.join(far);
    const got: string[] = [];
    far.reactRaw("dev.>", (_, { topic }) => void got.push(topic));
    const topics = ["dev.a", "dev.b", "dev.a", "dev.a", "dev.b"];
    for (const topic of topics) {
      await narrow.transmitRaw(topic, ale);
      await narrow.flush();
    }
    expect(got).toEqual(topics);
    expect(Object.keys(narrow.stats().topics)).toEqual(["dev.b"]);
  });

  test("on a topic that a bridge had forgotten meanwhile is forwarded, and counted where it is known", async () => {
    await using bridge = new Plexus({ topicsMax: 1, ganglia: [near, new MemoryGanglion("next")] });
    const got: string[] = [];
    bridge.reactRaw("dev.>", (_, { topic }) => void got.push(topic));
    const topics = ["dev.a", "dev.b", "dev.a"];
    for (const [index, topic] of topics.entries()) await near.inject(topic, ale, labelOf(index));
    expect(got).toEqual(topics);
    expect(bridge.stats()).toMatchObject({ received: 3, sent: 3, delivered: 3, dropped: {} });
    expect(bridge.stats().topics["dev.a"]).toMatchObject({ received: 2, delivered: 1 });
  });

  test("on a topic known to its plexus does not count for `topicsMax`", async () => {
    const narrow = new MemoryGanglion("narrow", { topicsMax: 0 });
    const plexus = new Plexus({ topicsMax: 0, ganglia: [narrow] });
    const inner = new Plexus({ ganglia: [] });
    plexus.infuse(inner);
    incidentsOf(plexus);
    const got: string[] = [];
    const note = (_: unknown, { topic }: { readonly topic: string }): void => void got.push(topic);
    for (const topic of ["dev.x", "dev.y"]) plexus.reactRaw(topic, note);
    for (const topic of ["dev.z", "dev.w"]) inner.reactRaw(topic, note);
    plexus.reactRaw("org.>", note);
    const topics = ["dev.x", "dev.y", "dev.z", "dev.w"];
    for (const topic of [...topics, "org.a"]) await narrow.inject(topic, ale);
    await microtasks();
    expect(got).toEqual(topics);
    expect(plexus.stats().dropped).toEqual({ "topic-limit": 1 });
    await plexus.close();
  });

  test("of a new type during the close is delivered, but nothing can be sent after the close", async () => {
    await using plexus = new Plexus({ ganglia: [near] });
    const got: string[] = [];
    plexus.react(text, (each) => void got.push(each));
    near.cut();
    await near.transmit(textNeuron("Other"), "ale");
    const closed = near.close({ lingerMs: 50 });
    await near.inject(text.name, ale, labelOf(0));
    expect(got).toEqual(["ale"]);
    await closed;
    await expect(near.transmit(text, "ale")).rejects.toThrow(ClosedError);
  });

  test("on a topic that the filters refuse is not delivered, pattern or not", async () => {
    const picky = new MemoryGanglion("picky", { codecs: ["json"] });
    incidentsOf(picky);
    const got: string[] = [];
    picky.reactRaw(">", (_, { topic }) => void got.push(topic));
    await picky.inject("dev.a.text", ale);
    await picky.inject("dev.a.json", ale);
    expect(got).toEqual(["dev.a.json"]);
    expect(picky.stats().dropped).toEqual({ unclaimed: 1 });
    await picky.close();
  });

  test("has no neuron if only a pattern matches the topic, until one is used", async () => {
    const neurons: unknown[] = [];
    far.reactRaw("dev.>", (_, { neuron }) => void neurons.push(neuron));
    await near.transmit(text, "a");
    await microtasks();
    await far.adapt(text);
    await near.transmit(text, "b");
    await microtasks();
    expect(neurons).toEqual([undefined, text]);
  });
});

describe("a reactant that is slower than the transport", () => {
  test("pauses the transport with the policy block, and nothing is lost", async () => {
    const gate = makeLatch();
    const got: string[] = [];
    far.react(
      text,
      async (each) => {
        await gate.opened;
        got.push(each);
      },
      { queue: { limit: 1 } },
    );
    for (const each of ["a", "b", "c", "d"]) await near.transmit(text, each);
    await microtasks();
    expect(near.stats().queueDepth).toBe(1);
    gate.open();
    await microtasks();
    expect(got).toEqual(["a", "b", "c", "d"]);
    expect(far.stats().dropped).toEqual({});
  });

  test("causes no error in the transport if it refuses a message", async () => {
    const gate = makeLatch();
    const queue = { limit: 1, policy: "error" } as const;
    far.react(text, () => gate.opened, { queue });
    for (const each of ["a", "b", "c"]) await near.transmit(text, each);
    await microtasks();
    expect(far.stats().dropped).toEqual({ "queue-full": 1 });
    expect(far.receiveFailures).toEqual([]);
    gate.open();
  });

  test("causes no error in the transport if it is unsubscribed during the wait", async () => {
    const gate = makeLatch();
    const subscription = far.react(text, () => gate.opened, { queue: { limit: 1 } });
    for (const each of ["a", "b", "c"]) await near.transmit(text, each);
    await microtasks();
    subscription.unsubscribe();
    await microtasks();
    expect(far.stats().dropped).toEqual({ closed: 2 });
    expect(far.receiveFailures).toEqual([]);
    expect(near.quiet).toBe(true);
    gate.open();
  });
});

describe("the send queue of a transport", () => {
  test("holds back, drops or refuses as its policy says", async () => {
    for (const [policy, dropped] of [
      ["drop-newest", 2],
      ["drop-oldest", 2],
      ["error", 2],
      ["block", 0],
    ] as const) {
      const alone = new MemoryGanglion("alone", { sendQueue: { limit: 2, policy }, lingerMs: 0 });
      incidentsOf(alone);
      const transmits = ["a", "b", "c", "d"].map((each) => alone.transmit(text, each));
      const outcomes = await Promise.all(transmits.map(outcomeOf));
      const last =
        policy === "block"
          ? "pending"
          : policy === "error"
            ? expect.any(TransportError)
            : "resolved";
      expect(outcomes).toEqual(["resolved", "resolved", last, last]);
      expect(alone.stats().dropped["queue-full"] ?? 0).toBe(dropped);
      await alone.close();
      const { sent, dropped: all } = alone.stats();
      expect(Object.values(all).reduce((sum, count) => sum + count, 0)).toBe(sent);
    }
  });

  test("is sent by `close` first, and the rest is counted after the linger time", async () => {
    const got: string[] = [];
    far.react(text, (each) => void got.push(each));
    const transmits = ["a", "b", "c"].map((each) => near.transmit(text, each));
    await near.close();
    await Promise.all(transmits);
    expect(got).toEqual(["a", "b", "c"]);
    const alone = new MemoryGanglion("alone", {
      lingerMs: 5,
      sendQueue: { limit: 1, policy: "block" },
    });
    incidentsOf(alone);
    const [queued, waits] = ["a", "b"].map((each) => alone.transmit(text, each));
    await alone.close();
    await queued;
    await expect(waits).rejects.toThrow(ClosedError);
    expect(alone.stats()).toMatchObject({ sent: 2, dropped: { closed: 2 } });
  });
});

describe("the readiness of a transport", () => {
  test("begins with a peer, and again with the next one", async () => {
    await near.ready(text);
    near.cut();
    const ready = near.ready(text);
    expect(await outcomeOf(ready)).toBe("pending");
    near.join(far);
    expect(await outcomeOf(ready)).toBe("resolved");
    expect(await outcomeOf(near.ready(text.name, { receivers: 1 }))).toBe("resolved");
    await expect(near.ready(text, { receivers: 2 })).rejects.toThrow(UsageError);
  });

  test("with a number of receivers is refused if the number cannot be known", async () => {
    const blind = new MemoryGanglion("blind", { knowsReceivers: false });
    await expect(blind.ready(text, { receivers: 1 })).rejects.toThrow(UsageError);
    const ready = blind.ready(text);
    expect(await outcomeOf(ready)).toBe("pending");
    const outcome = outcomeOf(ready);
    await blind.close();
    expect(await outcome).toBeInstanceOf(ClosedError);
  });

  test("can be given up by a signal, and leaves no listener on it", async () => {
    near.cut();
    const controller = new AbortController();
    const why = new Error("changed my mind");
    const ready = near.ready(text, { signal: controller.signal });
    controller.abort(why);
    await expect(ready).rejects.toBe(why);
    await expect(near.ready(text, { signal: controller.signal })).rejects.toBe(why);
  });
});

test("a topic of 245 bytes is sent, and a longer one cannot be created", async () => {
  const long = new Neuron("x".repeat(245 - "dev.brewery..text".length), namespace, text.codec);
  expect(long.name).toHaveLength(245);
  const got: string[] = [];
  far.react(long, (each) => void got.push(each));
  await near.transmit(long, "ale");
  await microtasks();
  expect(got).toEqual(["ale"]);
  await expect(near.transmitRaw(`x${long.name}`, ale)).rejects.toThrow(/246 bytes, at most 245/);
});
