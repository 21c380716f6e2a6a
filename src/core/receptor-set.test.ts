import { beforeEach, describe, expect, test, vi } from "vitest";
import { CountingCodec, unfitBytes, unfitText } from "../../test/support/counting-codec.ts";
import { makeLatch, outcomeOf } from "../../test/support/notebook.ts";
import { Impulse } from "./impulse.ts";
import { DuplicateWindowPool } from "./impulse-id.ts";
import type { Incident } from "./incident.ts";
import { Namespace } from "./namespace.ts";
import { Neuron } from "./neuron.ts";
import { Receptor } from "./receptor.ts";
import { Synapse } from "./synapse.ts";

const codec = new CountingCodec();
const neuron = new Neuron("Text", new Namespace("dev"), codec);

let incidents: Incident[];
let synapse: Synapse;
let log: string[];

beforeEach(() => {
  incidents = [];
  log = [];
  codec.encoded = 0;
  codec.decoded = 0;
  synapse = new Synapse(neuron.name, neuron, {
    name: "test",
    repeatWindows: new DuplicateWindowPool(),
    report: (incident) => incidents.push(incident) > 0,
  });
});

function typed(name: string, of: Neuron<string> = neuron): Receptor {
  return new Receptor(of, (text: string) => void log.push(`${name} ${text}`), {});
}

function raw(name: string): Receptor {
  return new Receptor(
    undefined,
    (bytes: Uint8Array) => void log.push(`${name} ${bytes.join()}`),
    {},
  );
}

function arrived(...bytes: number[]): Impulse<string> {
  return Impulse.ofBytes(neuron, Uint8Array.from(bytes));
}

describe("a receptor set", () => {
  test("calls its receptors in the order in which they were added", () => {
    for (const name of ["a", "b", "c"]) synapse.connect(typed(name));
    expect(synapse.transduce(Impulse.ofValue(neuron, "x"))).toBeUndefined();
    expect(log).toEqual(["a x", "b x", "c x"]);
    expect(synapse.receptorCount).toBe(3);
  });

  test("calls none that was removed", () => {
    const [first, second] = [typed("a"), typed("b")];
    synapse.connect(first);
    synapse.connect(second);
    synapse.disconnect(first);
    synapse.disconnect(first);
    void synapse.transduce(Impulse.ofValue(neuron, "x"));
    expect(log).toEqual(["b x"]);
    expect(synapse.receptors).toEqual([second]);
  });

  test("calls a receptor that was added during a message from the next one on", () => {
    const late = typed("late");
    synapse.connect(
      new Receptor(
        neuron,
        (text: string) => {
          log.push(`first ${text}`);
          if (!synapse.receptors.includes(late)) synapse.connect(late);
        },
        {},
      ),
    );
    void synapse.transduce(Impulse.ofValue(neuron, "x"));
    void synapse.transduce(Impulse.ofValue(neuron, "y"));
    expect(log).toEqual(["first x", "first y", "late y"]);
  });

  test("delivers a local value without encoding or decoding it", () => {
    synapse.connect(typed("a"));
    synapse.connect(typed("b", new Neuron("Text", new Namespace("dev"), new CountingCodec())));
    void synapse.transduce(Impulse.ofValue(neuron, "x"));
    expect(log).toEqual(["a x", "b x"]);
    expect(codec).toMatchObject({ encoded: 0, decoded: 0 });
  });

  test("encodes a value once for all receptors of bytes", () => {
    for (const receptor of [raw("a"), typed("b"), raw("c")]) synapse.connect(receptor);
    void synapse.transduce(Impulse.ofValue(neuron, "x"));
    expect(log).toEqual(["a 120", "b x", "c 120"]);
    expect(codec).toMatchObject({ encoded: 1, decoded: 0 });
  });

  test("decodes bytes once for all receptors of values, and not for those of bytes", () => {
    synapse.connect(raw("a"));
    void synapse.transduce(arrived(120));
    expect(codec.decoded).toBe(0);
    synapse.connect(typed("b"));
    synapse.connect(typed("c"));
    void synapse.transduce(arrived(121));
    expect(log).toEqual(["a 120", "a 121", "b y", "c y"]);
    expect(codec.decoded).toBe(1);
  });

  test("delivers bytes that cannot be decoded to the receptors of bytes, and reports it once", () => {
    for (const receptor of [typed("a"), raw("b"), typed("c")]) synapse.connect(receptor);
    void synapse.transduce(arrived(...unfitBytes));
    expect(log).toEqual(["b 255"]);
    expect(incidents).toHaveLength(1);
    expect(codec.decoded).toBe(1);
  });

  test("delivers a value that cannot be encoded to the receptors of values, and reports it once", () => {
    for (const receptor of [raw("a"), typed("b"), raw("c")]) synapse.connect(receptor);
    void synapse.transduce(Impulse.ofValue(neuron, unfitText));
    expect(log).toEqual([`b ${unfitText}`]);
    expect(incidents).toEqual([expect.objectContaining({ kind: "transmit-failed" })]);
    expect(synapse.rare.encodeErrors).toBe(1);
    expect(codec.encoded).toBe(1);
  });

  test("waits only for receptors that make the sender wait", async () => {
    const gates = [makeLatch(), makeLatch()];
    for (const gate of gates) {
      const queue = { limit: 1 };
      synapse.connect(new Receptor(neuron, () => gate.opened, { queue }));
    }
    synapse.connect(typed("quick"));
    expect(synapse.transduce(Impulse.ofValue(neuron, "1"))).toBeUndefined();
    expect(synapse.transduce(Impulse.ofValue(neuron, "2"))).toBeUndefined();
    const wait = synapse.transduce(Impulse.ofValue(neuron, "3")) as Promise<void>;
    expect(log).toEqual(["quick 1", "quick 2", "quick 3"]);
    // Two in the queues, and two of senders that wait.
    expect(synapse.queueDepth).toBe(4);
    gates[0]?.open();
    expect(await outcomeOf(wait)).toBe("pending");
    gates[1]?.open();
    expect(await outcomeOf(wait)).toBe("resolved");
  });
});

test("20,000 reactants come and go without a copy of all for each of them", () => {
  const receptors = Array.from({ length: 20_000 }, () => new Receptor(neuron, () => {}, {}));
  const copied = vi.spyOn(Set.prototype, Symbol.iterator);
  for (const receptor of receptors) synapse.connect(receptor);
  for (const receptor of receptors) synapse.disconnect(receptor);
  // When there is one only, that one is looked up.
  expect(copied).toHaveBeenCalledTimes(1);
  copied.mockRestore();
  expect(synapse.hasReceptors).toBe(false);
});
