import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { unfitBytes } from "../../test/support/counting-codec.ts";
import type { MemoryOptions } from "../../test/support/memory-ganglion.ts";
import { textNeuron } from "../../test/support/neurons.ts";
import { incidentsOf, makeLatch, microtasks } from "../../test/support/notebook.ts";
import { type Wire, Wiring } from "../../test/support/wiring.ts";
import type { Incident } from "../core/incident.ts";
import { Plexus } from "./plexus.ts";

const text = textNeuron();
const ale = new TextEncoder().encode("ale");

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

describe("a bridge of two external ganglia", () => {
  test("forwards adapted types in both directions, unchanged and undecoded", async () => {
    const [a, b] = [wire("a"), wire("b")];
    await plexus.adapt(text);
    for (const [end, name] of [
      [a.far, "a"],
      [b.far, "b"],
    ] as const) {
      end.reactRaw(text, (bytes) => void wiring.log.push(`${name} ${bytes.join()}`));
    }
    await a.far.transmitRaw(text, ale);
    await b.far.transmitRaw(text, unfitBytes);
    await microtasks();
    expect(wiring.log).toEqual([`b ${ale.join()}`, `a ${unfitBytes.join()}`]);
    expect(text.codec).toMatchObject({ encoded: 0, decoded: 0 });
    expect(incidents).toEqual([]);
  });

  test("forwards types with a reactant here, and those that were transmitted here", async () => {
    const [a, b] = [wire("a"), wire("b")];
    const other = textNeuron("Other");
    plexus.react(text, () => {});
    await plexus.transmit(other, "mine");
    wiring.hear(b.far, "b");
    wiring.hear(b.far, "b other", other);
    await microtasks();
    wiring.log.length = 0;
    await a.far.transmit(text, "ale");
    await a.far.transmit(other, "theirs");
    await microtasks();
    expect(wiring.log).toEqual(["b ale", "b other theirs"]);
  });

  test("forwards only the topics of an adapted pattern", async () => {
    const [a, b] = [wire("a"), wire("b")];
    await plexus.adapt("dev.*.Beer.>");
    b.far.reactRaw(">", (_, { topic }) => void wiring.log.push(topic));
    for (const topic of ["dev.x.Beer.json", "dev.x.Wine.json", "dev.y.Beer.text"]) {
      await a.far.transmitRaw(topic, ale);
    }
    await microtasks();
    expect(wiring.log).toEqual(["dev.x.Beer.json", "dev.y.Beer.text"]);
    expect(plexus.stats().dropped).toEqual({ unclaimed: 1 });
  });

  test("delivers unknown topics to raw reactants, and also forwards them", async () => {
    const [a, b] = [wire("a"), wire("b")];
    plexus.reactRaw("dev.>", (_, { topic }) => void wiring.log.push(`here ${topic}`));
    b.far.reactRaw(">", (_, { topic }) => void wiring.log.push(`b ${topic}`));
    await a.far.transmitRaw("dev.x.json", ale);
    await microtasks();
    expect(wiring.log).toEqual(["here dev.x.json", "b dev.x.json"]);
  });

  test("begins with the second ganglion, and ends when one leaves", async () => {
    const a = wire("a");
    await plexus.adapt(text);
    await a.far.transmit(text, "too early");
    await microtasks();
    const b = wire("b");
    wiring.hear(b.far, "b");
    await a.far.transmit(text, "ale");
    await microtasks();
    expect(wiring.log).toEqual(["b ale"]);
    await b.near.close();
    await a.far.transmit(text, "too late");
    await microtasks();
    expect(wiring.log).toEqual(["b ale"]);
    expect(plexus.stats().dropped).toEqual({ unclaimed: 2 });
  });

  test("counts messages that one side refuses, and continues", async () => {
    const [a, b] = [wire("a"), wire("b", { sendQueue: { limit: 1, policy: "error" } })];
    await plexus.adapt(text);
    b.far.cut();
    for (const each of ["a", "b", "c"]) await a.far.transmit(text, each);
    await microtasks();
    expect(b.near.stats().dropped).toEqual({ "queue-full": 2 });
    expect(a.near.receiveFailures).toEqual([]);
  });

  test("slows down a sender to the pace of a slow side with a peer", async () => {
    const [a, b] = [wire("a"), wire("b", { sendQueue: { limit: 1, policy: "block" } })];
    await plexus.adapt(text);
    const gate = makeLatch();
    const got: string[] = [];
    b.far.react(
      textNeuron(),
      async (each) => {
        await gate.opened;
        got.push(each);
      },
      { queue: { limit: 1 } },
    );
    const sent = Array.from({ length: 10 }, (_, index) => `${index}`);
    for (const each of sent) await a.far.transmit(text, each);
    await microtasks();
    expect(a.far.stats().queueDepth).toBeGreaterThan(0);
    gate.open();
    await microtasks();
    expect(got).toEqual(sent);
    expect(plexus.stats().dropped).toEqual({});
  });

  test("does not let a side without a peer stop the others", async () => {
    const [a, dead, c] = [
      wire("a"),
      wire("dead", { sendQueue: { limit: 1, policy: "block" } }),
      wire("c"),
    ];
    await plexus.adapt(text);
    wiring.hear(c.far, "c");
    dead.far.cut();
    for (const each of ["1", "2", "3", "4"]) await a.far.transmit(text, each);
    await microtasks();
    expect(wiring.log).toEqual(["c 1", "c 2", "c 3", "c 4"]);
    expect(a.far.quiet).toBe(true);
  });
});
