import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { afterEach, beforeEach, describe, expect, onTestFinished, test } from "vitest";
import { textNeuron } from "../../test/support/neurons.ts";
import { incidentsOf, makeLatch, microtasks, outcomeOf } from "../../test/support/notebook.ts";
import { NotedReceipt } from "../../test/support/noted-receipt.ts";
import { Wiring } from "../../test/support/wiring.ts";
import type { Incident } from "../core/incident.ts";
import { InprocGanglion } from "../ganglion/inproc.ts";
import { ClosedError, UsageError } from "../util/errors.ts";
import { Plexus } from "./plexus.ts";

const text = textNeuron();
const ale = new TextEncoder().encode("ale");

let outer: Plexus;
let inner: Plexus;
let outerIncidents: Incident[];
let wiring: Wiring;

beforeEach(() => {
  inner = new Plexus({ name: "inner", lingerMs: 5 });
  outer = new Plexus({ name: "outer", lingerMs: 5, ganglia: [inner] });
  outerIncidents = incidentsOf(outer);
  wiring = new Wiring(outer);
});

afterEach(() => wiring.close());

describe("a plexus in a plexus", () => {
  test("hears what is transmitted outside, and is heard", async () => {
    outer.react(text, wiring.logTo("outer"));
    inner.react(text, wiring.logTo("inner"));
    await outer.transmit(text, "1");
    await inner.transmit(text, "2");
    expect(wiring.log.sort()).toEqual(["inner 1", "inner 2", "outer 1", "outer 2"]);
    expect(text.codec).toMatchObject({ encoded: 0, decoded: 0 });
    expect(outerIncidents).toEqual([]);
  });

  test("delivers messages from its transports to reactants outside", async () => {
    const { far } = wiring.wire(inner, "a");
    outer.react(text, wiring.logTo("outer"));
    await far.transmit(text, "ale");
    await microtasks();
    expect(wiring.log).toEqual(["outer ale"]);
  });

  test("delivers messages that match a pattern outside", async () => {
    const { far } = wiring.wire(inner, "a");
    const subscription = outer.reactRaw("dev.>", (_, { topic }) => void wiring.log.push(topic));
    await far.transmit(text, "ale");
    await microtasks();
    expect(wiring.log).toEqual([text.name]);
    subscription.unsubscribe();
    await far.transmit(text, "ale");
    await microtasks();
    expect(wiring.log).toEqual([text.name]);
  });

  test("hears messages from the transports outside", async () => {
    const { far } = wiring.wire(outer, "a");
    inner.react(text, wiring.logTo("inner"));
    await far.transmit(text, "ale");
    await microtasks();
    expect(wiring.log).toEqual(["inner ale"]);
  });

  test("still hears its own transports when a reactant outside ends", async () => {
    const { far } = wiring.wire(inner, "a");
    inner.react(text, wiring.logTo("inner"));
    const subscription = outer.react(text, wiring.logTo("outer"));
    subscription.unsubscribe();
    await far.transmit(text, "ale");
    await microtasks();
    expect(wiring.log).toEqual(["inner ale"]);
  });

  test("that is added later delivers types wanted outside, even if it no longer wants them itself", async () => {
    const late = new Plexus({ lingerMs: 5 });
    const { far } = wiring.wire(late, "a");
    outer.react(text, wiring.logTo("outer"));
    const subscription = late.react(text, wiring.logTo("late"));
    outer.infuse(late);
    subscription.unsubscribe();
    await far.transmit(text, "ale");
    await microtasks();
    expect(wiring.log).toEqual(["outer ale"]);
  });

  test("sends messages from outside on its transports, and the other way round", async () => {
    const [inside, outside] = [wiring.wire(inner, "inside"), wiring.wire(outer, "outside")];
    inside.far.react(textNeuron(), wiring.logTo("beyond inner"));
    outside.far.react(textNeuron(), wiring.logTo("beyond outer"));
    await outer.transmit(text, "1");
    await inner.transmit(text, "2");
    await microtasks();
    expect(wiring.log.sort()).toEqual([
      "beyond inner 1",
      "beyond inner 2",
      "beyond outer 1",
      "beyond outer 2",
    ]);
  });

  test("sends messages of new types on the transports outside", async () => {
    const { far } = wiring.wire(outer, "outside");
    const inproc = new InprocGanglion();
    outer.infuse(inproc);
    far.reactRaw("dev.>", (_, { topic }) => void wiring.log.push(topic));
    await inproc.transmit(textNeuron("Ale"), "1");
    await inner.transmit(textNeuron("Stout"), "2");
    await microtasks();
    expect(wiring.log).toEqual(["dev.brewery.Ale.text", "dev.brewery.Stout.text"]);
    expect(outerIncidents).toEqual([]);
  });

  test("acknowledges a message that it has sent, even if nobody outside wants it", async () => {
    const [stream, lan] = [wiring.wire(inner, "stream"), wiring.wire(inner, "lan")];
    await outer.adapt(text);
    wiring.hear(lan.far, "lan");
    const receipt = new NotedReceipt();
    await inner.transmit(text, "1");
    await stream.near.inject(text.name, ale, undefined, { receipt });
    await microtasks();
    expect(wiring.log).toEqual(["lan 1", "lan ale"]);
    expect(receipt.failures).toEqual([]);
    expect(outer.stats().dropped).toEqual({});
  });

  test("bridges to transports outside, with a hop for each wire only", async () => {
    const [inside, outside] = [wiring.wire(inner, "inside"), wiring.wire(outer, "outside")];
    await outer.adapt(text);
    const hops: unknown[] = [];
    outside.far.react(textNeuron(), (_, { id }) => void hops.push(id?.hops));
    await inside.far.transmit(text, "ale");
    await microtasks();
    expect(hops).toEqual([2]);
  });

  test("does not forward what has crossed 16 wires, but those outside are in this process", async () => {
    const { near } = wiring.wire(inner, "a");
    outer.react(text, wiring.logTo("outer"));
    inner.react(text, wiring.logTo("inner"));
    await near.inject(text.name, ale, { originHigh: 1, originLow: 2, sequence: 0, hops: 15 });
    expect(wiring.log.sort()).toEqual(["inner ale", "outer ale"]);
  });

  test("drops a repeat once, on any route of the copies", async () => {
    const [inside, outside] = [wiring.wire(inner, "inside"), wiring.wire(outer, "outside")];
    outer.react(text, wiring.logTo("outer"));
    const label = { originHigh: 1, originLow: 2, sequence: 0, hops: 0 };
    await inside.near.inject(text.name, ale, label);
    await outside.near.inject(text.name, ale, label);
    expect(wiring.log).toEqual(["outer ale"]);
  });

  test("hears a message once that arrives both on an inner and an outer transport, in any order", async () => {
    const [inside, outside] = [wiring.wire(inner, "inside"), wiring.wire(outer, "outside")];
    inner.react(text, wiring.logTo("inner"));
    outer.react(text, wiring.logTo("outer"));
    const labels = [0, 1].map((sequence) => ({ originHigh: 1, originLow: 2, sequence, hops: 0 }));
    await inside.near.inject(text.name, ale, labels[0]);
    await outside.near.inject(text.name, ale, labels[0]);
    await outside.near.inject(text.name, ale, labels[1]);
    await inside.near.inject(text.name, ale, labels[1]);
    expect(wiring.log.sort()).toEqual(["inner ale", "inner ale", "outer ale", "outer ale"]);
  });

  test("limits messages that circulate between an inner and an outer transport without ids", async () => {
    const options = { carriesIds: false, framesMax: 10_000 };
    const [inside, outside] = [
      wiring.wire(inner, "inside", options),
      wiring.wire(outer, "outside", options),
    ];
    wiring.wire(inner, "other", options);
    outer.react(text, wiring.logTo("outer"));
    inside.far.reactRaw(text, (bytes) => void outside.far.transmitRaw(text, bytes));
    outside.far.reactRaw(text, (bytes) => void inside.far.transmitRaw(text, bytes));
    await outer.transmit(text, "ale");
    await microtasks();
    expect(wiring.log.length).toBeLessThan(100);
    const paused = outerIncidents.find(({ kind }) => kind === "forwarding-paused");
    expect(paused?.message).toMatch(/between .*(inner and outside|outside\.0 and inner)/);
  });

  test("is external if one of its ganglia is", () => {
    expect(outer.external).toBe(false);
    wiring.wire(inner, "a");
    expect(outer.external).toBe(true);
  });

  test("counts the receivers of its transports", async () => {
    const { near, far } = wiring.wire(inner, "a");
    await outer.ready(text, { receivers: 1 });
    far.cut();
    const ready = outer.ready(text);
    expect(await outcomeOf(ready)).toBe("pending");
    near.join(far);
    expect(await outcomeOf(ready)).toBe("resolved");
  });
});

test("a subscription anywhere inside is ready when it is in effect on all transports", async () => {
  const [beside, inproc] = [new Plexus({ lingerMs: 5 }), new InprocGanglion()];
  outer.infuse(beside);
  inner.infuse(inproc);
  const gates = [outer, inner, beside].map((plexus) => {
    const gate = makeLatch();
    Object.assign(wiring.wire(plexus, plexus.name).near, { inEffect: () => gate.opened });
    return gate;
  });
  const all = [outer, inner, inproc].map((ganglion) => ganglion.react(text, () => {}).ready);
  for (const gate of gates) {
    expect(await Promise.all(all.map(outcomeOf))).toEqual(["pending", "pending", "pending"]);
    gate.open();
  }
  await Promise.all(all);
});

describe("what can be joined", () => {
  test("no ganglion twice, and no plexus to itself or to one inside it", () => {
    const innermost = new Plexus();
    inner.infuse(innermost);
    expect(() => outer.infuse(inner)).toThrow(UsageError);
    expect(() => new Plexus({ ganglia: [inner] })).toThrow(UsageError);
    expect(() => outer.infuse(outer)).toThrow(UsageError);
    expect(() => inner.infuse(outer)).toThrow(UsageError);
    expect(() => innermost.infuse(outer)).toThrow(UsageError);
  });

  test("neither a closed ganglion, nor anything to a closed plexus", async () => {
    const closed = new InprocGanglion();
    await closed.close();
    expect(() => outer.infuse(closed)).toThrow(ClosedError);
    await outer.close();
    const open = new InprocGanglion();
    expect(() => outer.infuse(open)).toThrow(ClosedError);
    // It is still free for another plexus.
    const around = new Plexus({ ganglia: [open] });
    onTestFinished(() => around.close());
  });
});

describe("an incident inside", () => {
  const unheard: unknown[] = [];
  const listener = (message: unknown): void => void unheard.push(message);

  beforeEach(() => {
    unheard.length = 0;
    subscribe("plexo:incident", listener);
  });
  afterEach(() => {
    unsubscribe("plexo:incident", listener);
  });

  test("is reported here and in each outer plexus, but not as a process warning", async () => {
    const { near, far } = wiring.wire(inner, "a");
    const seen = [incidentsOf(near), incidentsOf(inner), outerIncidents];
    near.react(text, () => {
      throw new Error("on purpose");
    });
    await far.transmit(text, "ale");
    await microtasks();
    for (const incidents of seen) {
      expect(incidents).toEqual([
        expect.objectContaining({ kind: "reactant-failed", ganglion: "a.0", topic: text.name }),
      ]);
    }
    expect(unheard).toEqual([]);
  });

  test("with a listener here does not become a process warning", async () => {
    const alone = new Plexus({ lingerMs: 5 });
    onTestFinished(() => alone.close());
    const { near, far } = wiring.wire(alone, "a");
    const here = incidentsOf(near);
    await far.transmit(text, "ale");
    await microtasks();
    expect(here).toHaveLength(1);
    expect(unheard).toEqual([]);
  });

  test("without any listener becomes one process warning", async () => {
    const around = new Plexus({ lingerMs: 5, ganglia: [new Plexus({ lingerMs: 5 })] });
    onTestFinished(() => around.close());
    const { far } = wiring.wire(around, "a");
    await far.transmit(text, "ale");
    await microtasks();
    expect(unheard).toHaveLength(1);
  });
});
