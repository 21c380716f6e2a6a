import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { unfitText } from "../../test/support/counting-codec.ts";
import type { MemoryOptions } from "../../test/support/memory-ganglion.ts";
import { textNeuron } from "../../test/support/neurons.ts";
import { incidentsOf, makeLatch, microtasks, outcomeOf } from "../../test/support/notebook.ts";
import { type Wire, Wiring } from "../../test/support/wiring.ts";
import type { Impulse } from "../core/impulse.ts";
import type { Incident } from "../core/incident.ts";
import { InprocGanglion } from "../ganglion/inproc.ts";
import { CodecError, TransportError, UsageError } from "../util/errors.ts";
import { Plexus } from "./plexus.ts";

// Every side has a codec of its own, so that each one's work can be counted.
const text = textNeuron();

let plexus: Plexus;
let incidents: Incident[];
let wiring: Wiring;

beforeEach(() => {
  plexus = new Plexus();
  incidents = incidentsOf(plexus);
  wiring = new Wiring(plexus);
  text.codec.encoded = 0;
  text.codec.decoded = 0;
});

afterEach(() => wiring.close());

function wire(name: string, options?: MemoryOptions): Wire {
  return wiring.wire(plexus, name, options);
}

describe("a message transmitted on a plexus", () => {
  test("goes to its reactants and to every ganglion in it", async () => {
    const [a, b] = [wire("a"), wire("b")];
    const inproc = new InprocGanglion();
    plexus.infuse(inproc);
    wiring.hear(a.far, "a");
    wiring.hear(b.far, "b");
    inproc.react(text, wiring.logTo("inproc"));
    plexus.react(text, wiring.logTo("plexus"));
    await plexus.transmit(text, "ale");
    await microtasks();
    expect(wiring.log.sort()).toEqual(["a ale", "b ale", "inproc ale", "plexus ale"]);
    expect(incidents).toEqual([]);
  });

  test("is encoded once for all external ganglia, and decoded by nobody here", async () => {
    const wires = [wire("a"), wire("b"), wire("c")];
    for (const { far } of wires) far.reactRaw(text, () => {});
    plexus.react(text, () => {});
    await plexus.transmit(text, "ale");
    await microtasks();
    expect(text.codec).toMatchObject({ encoded: 1, decoded: 0 });
    expect(wires.map(({ near }) => near.frames.length)).toEqual([1, 1, 1]);
  });

  test("is not encoded if it stays in the process", async () => {
    plexus.infuse(new InprocGanglion());
    plexus.react(text, () => {});
    await plexus.transmit(text, unfitText);
    expect(text.codec.encoded).toBe(0);
  });

  test("that does not fit its codec reaches nobody if it would leave the process", async () => {
    const { near, far } = wire("a");
    wiring.hear(far, "far");
    plexus.react(text, wiring.logTo("here"));
    await expect(plexus.transmit(text, unfitText)).rejects.toThrow(CodecError);
    await microtasks();
    expect(wiring.log).toEqual([]);
    expect(near.frames).toEqual([]);
    expect(plexus.stats()).toMatchObject({ sent: 0, encodeErrors: 1 });
    expect(incidents).toEqual([]);
  });

  test("has an id only if it leaves the process", async () => {
    const ids: (number | undefined)[] = [];
    plexus.infuse(new InprocGanglion());
    plexus.react(text, (_, { id }) => void ids.push(id?.sequence));
    await plexus.transmit(text, "ale");
    expect(ids).toEqual([undefined]);
    const { far } = wire("a");
    far.react(text, (_, { id }) => void ids.push(id?.sequence));
    await plexus.transmit(text, "ale");
    await plexus.transmit(text, "ale");
    await microtasks();
    expect(ids.slice(1)).toEqual([0, 0, 1, 1]);
  });

  test("in-process gets to all reactants even if it does not fit its codec", async () => {
    const inproc = new InprocGanglion();
    plexus.infuse(inproc);
    wire("a", { echoGuardMs: 60_000 });
    inproc.react(text, wiring.logTo("inproc"));
    plexus.react(text, wiring.logTo("here"));
    await inproc.transmit(text, unfitText).catch(() => {});
    expect(wiring.log.toSorted()).toEqual([`here ${unfitText}`, `inproc ${unfitText}`]);
  });

  test("reaches other processes before what a reactant to it transmits at once", async () => {
    const inproc = new InprocGanglion();
    plexus.infuse(inproc);
    const { far } = wire("a");
    wiring.hear(far, "far");
    for (const place of [plexus, inproc]) {
      const answering = place.react(text, (beer) => {
        if (beer === "ale") void place.transmit(text, "stout");
      });
      await place.transmit(text, "ale");
      await microtasks();
      answering.unsubscribe();
    }
    expect(wiring.log).toEqual(["far ale", "far stout", "far ale", "far stout"]);
  });

  test("is counted as unclaimed if nobody takes it", async () => {
    await plexus.transmit(text, "ale");
    expect(plexus.stats().dropped).toEqual({ unclaimed: 1 });
    plexus.infuse(new InprocGanglion());
    await plexus.transmit(text, "ale");
    expect(plexus.stats().dropped).toEqual({ unclaimed: 2 });
    expect(incidents).toHaveLength(2);
  });

  test("is refused if no ganglion takes the neuron, and nobody here reacts", async () => {
    const { near } = wire("a", { codecs: ["json"] });
    await expect(plexus.transmit(text, "ale")).rejects.toThrow(UsageError);
    plexus.react(text, wiring.logTo("here"));
    await plexus.transmit(text, "ale");
    expect(wiring.log).toEqual(["here ale"]);
    expect(near.frames).toEqual([]);
  });

  test("counts where it is sent, as long as the plexus lives and when it is closed", async () => {
    const { far } = wire("a");
    wiring.hear(far, "a");
    await plexus.transmit(text, "ale");
    await microtasks();
    expect(plexus.stats()).toMatchObject({ sent: 1, bytesSent: 3 });
    expect(plexus.stats().topics[text.name]).toMatchObject({ sent: 1 });
    await plexus.close();
    expect(plexus.stats()).toMatchObject({ sent: 1, bytesSent: 3 });
  });
});

describe("an incapable ganglion", () => {
  test("is silently ignored, but takes the types it is capable of", async () => {
    const other = textNeuron("Other");
    const picky = wire("picky", { ignored: [text] });
    const { far } = wire("b");
    for (const [end, name] of [
      [picky.far, "picky"],
      [far, "b"],
    ] as const) {
      end.reactRaw("dev.>", (_, { topic }) => void wiring.log.push(`${name} ${topic}`));
    }
    await plexus.transmit(text, "ale");
    await plexus.transmit(other, "ale");
    await microtasks();
    expect(wiring.log.sort()).toEqual(
      [`b ${other.name}`, `b ${text.name}`, `picky ${other.name}`].sort(),
    );
    expect(incidents).toEqual([]);
  });

  test("makes adapt reject only if no external ganglion is capable", async () => {
    await plexus.adapt(text);
    wire("picky", { codecs: ["json"] });
    await expect(plexus.adapt(text)).rejects.toThrow(
      /no external ganglion .* carries dev\.brewery/,
    );
    await expect(plexus.adapt(text)).rejects.toThrow(UsageError);
    wire("b");
    await plexus.adapt(text);
  });

  test("does not make adapt reject a pattern of which it takes a part", async () => {
    wire("picky", { codecs: ["json"] });
    expect(await outcomeOf(plexus.adapt("dev.>"))).toBe("resolved");
    wire("narrow", { relevant: ["dev.brewery.Beer.json"] });
    expect(await outcomeOf(plexus.adapt("dev.*.Beer.json"))).toBe("resolved");
  });

  test("of a plexus with filters of its own is the plexus", async () => {
    const picky = new Plexus({ ignored: [text] });
    onTestFinished(() => picky.close());
    incidentsOf(picky);
    expect(() => picky.react(text, () => {})).toThrow(UsageError);
    await expect(picky.transmit(text, "ale")).rejects.toThrow(UsageError);
    await expect(picky.adapt(text)).rejects.toThrow(UsageError);
  });
});

describe("a message that arrives at a plexus", () => {
  test("reaches its reactants, in the order sent", async () => {
    const { far } = wire("a");
    plexus.react(text, wiring.logTo("here"));
    for (const each of ["a", "b", "c"]) await far.transmit(text, each);
    await microtasks();
    expect(wiring.log).toEqual(["here a", "here b", "here c"]);
    expect(plexus.stats()).toMatchObject({ received: 3, bytesReceived: 3, delivered: 3 });
  });

  test("is not sent back to where it came from", async () => {
    const { near, far } = wire("a");
    plexus.react(text, wiring.logTo("here"));
    await far.transmit(text, "ale");
    await microtasks();
    expect(wiring.log).toEqual(["here ale"]);
    expect(near.frames).toEqual([]);
  });

  test("is decoded once, however many react here and in its ganglia, and names its source", async () => {
    const { near, far } = wire("a");
    const sources: unknown[] = [];
    const inproc = new InprocGanglion();
    plexus.infuse(inproc);
    const react = (impulse: Impulse<string>): void => void sources.push(impulse.source);
    plexus.react(text, (_, impulse) => react(impulse));
    plexus.react(text, (_, impulse) => react(impulse));
    inproc.react(text, (_, impulse) => react(impulse));
    near.react(text, (_, impulse) => react(impulse));
    await far.transmit(textNeuron(), "ale");
    await microtasks();
    expect(sources).toEqual([near, near, near, near]);
    expect(text.codec.decoded).toBe(1);
  });

  test("on an unknown topic is counted once", async () => {
    const { far } = wire("a");
    await far.transmit(text, "ale");
    await microtasks();
    expect(plexus.stats()).toMatchObject({ received: 1, dropped: { unclaimed: 1 } });
    expect(incidents).toHaveLength(1);
  });

  test("without a remaining reactant is counted, too", async () => {
    const { far } = wire("a");
    const subscription = plexus.react(text, () => {});
    subscription.unsubscribe();
    await far.transmit(text, "ale");
    await microtasks();
    expect(plexus.stats().dropped).toEqual({ unclaimed: 1 });
  });

  test("reaches a reactant after an earlier pattern was removed", async () => {
    const { far } = wire("a");
    const all = plexus.reactRaw("dev.>", () => void wiring.log.push("pattern"));
    await far.transmit(text, "1");
    await microtasks();
    plexus.react(text, wiring.logTo("typed"));
    all.unsubscribe();
    await far.transmit(text, "2");
    await microtasks();
    expect(wiring.log).toEqual(["pattern", "typed 2"]);
  });

  test("reaches a pattern after an equal one was removed", async () => {
    const { far } = wire("a");
    const first = plexus.reactRaw("dev.>", () => void wiring.log.push("first"));
    plexus.reactRaw("dev.>", () => void wiring.log.push("second"));
    first.unsubscribe();
    await far.transmit(text, "ale");
    await microtasks();
    expect(wiring.log).toEqual(["second"]);
  });
});

describe("a ganglion that is slow to take messages", () => {
  test("delays nobody but the sender", async () => {
    const [slow, quick] = [
      wire("slow", { sendQueue: { limit: 1, policy: "block" } }),
      wire("quick"),
    ];
    slow.far.cut();
    wiring.hear(quick.far, "quick");
    plexus.react(text, wiring.logTo("here"));
    await plexus.transmit(text, "1");
    const waits = plexus.transmit(text, "2");
    expect(await outcomeOf(waits)).toBe("pending");
    expect(wiring.log.sort()).toEqual(["here 1", "here 2", "quick 1", "quick 2"]);
    slow.near.join(slow.far);
    expect(await outcomeOf(waits)).toBe("resolved");
  });

  test("makes transmit reject after the time limit, and the others get the message", async () => {
    vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
    const [slow, quick] = [
      wire("slow", { sendQueue: { limit: 1, policy: "block" } }),
      wire("quick"),
    ];
    slow.far.cut();
    wiring.hear(quick.far, "quick");
    await plexus.transmit(text, "1");
    const transmitted = plexus.transmit(text, "2", { timeoutMs: 50 });
    await vi.advanceTimersByTimeAsync(50);
    vi.useRealTimers();
    await expect(transmitted).rejects.toThrow(TransportError);
    await microtasks();
    expect(wiring.log).toEqual(["quick 1", "quick 2"]);
    expect(slow.near.stats().dropped).toEqual({ "timed-out": 1 });
  });

  test("and refuses one makes transmit reject, and the others get the message", async () => {
    const [full, quick] = [
      wire("full", { sendQueue: { limit: 1, policy: "error" } }),
      wire("quick"),
    ];
    full.far.cut();
    wiring.hear(quick.far, "quick");
    await plexus.transmit(text, "1");
    await expect(plexus.transmit(text, "2")).rejects.toThrow(TransportError);
    await microtasks();
    expect(wiring.log).toEqual(["quick 1", "quick 2"]);
  });
});

describe("a plexus of in-process ganglia", () => {
  let one: InprocGanglion;
  let other: InprocGanglion;

  beforeEach(() => {
    one = new InprocGanglion({ name: "one" });
    other = new InprocGanglion({ name: "other" });
    plexus.infuse(one);
    plexus.infuse(other);
  });

  test("delivers a message from one to the reactants of all, once", async () => {
    await plexus.adapt(text);
    one.react(text, wiring.logTo("one"));
    other.react(text, wiring.logTo("other"));
    plexus.react(text, wiring.logTo("plexus"));
    await one.transmit(text, "ale");
    expect(wiring.log.sort()).toEqual(["one ale", "other ale", "plexus ale"]);
    wiring.log.length = 0;
    await plexus.transmit(text, "ale");
    expect(wiring.log.sort()).toEqual(["one ale", "other ale", "plexus ale"]);
    expect(text.codec).toMatchObject({ encoded: 0, decoded: 0 });
  });

  test("needs no call of adapt, because a reactant is enough", async () => {
    other.react(text, wiring.logTo("other"));
    await one.transmit(text, "ale");
    expect(wiring.log).toEqual(["other ale"]);
    expect(incidents).toEqual([]);
  });

  test("does not count a message as unclaimed if a reactant of one of them got it", async () => {
    one.react(text, wiring.logTo("one"));
    await one.transmit(text, "1");
    await plexus.transmit(text, "2");
    expect(wiring.log).toEqual(["one 1", "one 2"]);
    expect(incidents).toEqual([]);
  });

  test("passes on the value itself, and waits for the reactants of all", async () => {
    const gate = makeLatch();
    other.react(text, () => gate.opened, { queue: { limit: 1 } });
    await plexus.adapt(text);
    await one.transmit(text, "1");
    await one.transmit(text, "2");
    const waits = one.transmit(text, "3");
    expect(await outcomeOf(waits)).toBe("pending");
    gate.open();
    expect(await outcomeOf(waits)).toBe("resolved");
  });

  test("delivers messages from outside to them", async () => {
    const { far } = wire("a");
    one.react(text, wiring.logTo("one"));
    await plexus.adapt(text);
    await far.transmit(text, "ale");
    await microtasks();
    expect(wiring.log).toEqual(["one ale"]);
  });

  test("sends messages from them to outside", async () => {
    const { far } = wire("a");
    wiring.hear(far, "far");
    await plexus.adapt(text);
    await one.transmit(text, "ale");
    await microtasks();
    expect(wiring.log).toEqual(["far ale"]);
  });
});
