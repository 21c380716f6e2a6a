/** How a message's schema id travels, and how a subscriber finds the schema. */
import { AnswerError } from "plexo";
import { describe, expect, onTestFinished, test } from "vitest";
import { z } from "zod";
import { jsonCodec } from "../../../src/codec/json.ts";
import { Impulse } from "../../../src/core/impulse.ts";
import { Namespace } from "../../../src/core/namespace.ts";
import { Neuron } from "../../../src/core/neuron.ts";
import { Question } from "../../../src/core/question.ts";
import { identityOf } from "../../../src/core/schema-identity.ts";
import { InprocGanglion } from "../../../src/ganglion/inproc.ts";
import { schemaIdIn } from "../../../src/protocol/compact/fields.ts";
import { ValueTable } from "../../../src/store/value-table.ts";
import { openPair } from "../../support/joined.ts";
import { memoryStore } from "../../support/memory-store.ts";
import { ignoreSchemasInMessages } from "../../support/missing-schemas.ts";
import { incidentsOf } from "../../support/pairs.ts";
import { quietPlexus, untilStatus, wire } from "../../support/wired.ts";

const brewery = new Namespace("dev.brewery");

function temperatureIn(unit, options = {}, more = {}) {
  const schema = z.object({ tank: z.string(), degrees: z.number().meta({ unit }), ...more });
  return new Neuron("Temperature", brewery, jsonCodec(schema), { keep: "tank", ...options });
}

const lenient = { mismatch: "refuse" };
const withNote = (options) => temperatureIn("°C", options, { note: z.string().optional() });
const reading = (degrees, tank = "A") => ({ tank, degrees });

/** Lists the degrees that a handler gets. */
function handled(plexus, neuron, options) {
  const got = [];
  const note = ({ degrees }) => void got.push(degrees);
  plexus.react(neuron, note, options);
  return got;
}

function programs(senderOptions) {
  const [sender, panel] = [quietPlexus({ name: "probe", ...senderOptions }), quietPlexus()];
  const incidents = [];
  panel.on("incident", (incident) => incidents.push(incident));
  const kinds = () => incidents.map(({ kind }) => kind).filter((kind) => kind.startsWith("schema"));
  return { sender, panel, incidents, kinds };
}

describe.each(["pair", "pubsub"] as const)("over %s", (transport) => {
  test("another unit is reported once, and reaches no handler and no state", async () => {
    const { sender, panel, incidents } = programs();
    const [Celsius, Fahrenheit] = [temperatureIn("°C"), temperatureIn("°F")];
    const [got, state, statuses] = [handled(panel, Celsius), panel.state(Celsius), new Set()];
    state.on("change", ({ stale }) => statuses.add(stale?.reason));
    await wire(sender, panel, transport);
    await sender.ready(Fahrenheit);
    for (const degrees of [68, 69]) await sender.transmit(Fahrenheit, reading(degrees));
    await expect.poll(() => panel.stats().dropped.undecodable).toBeGreaterThanOrEqual(2);
    expect([got, state.size, [...statuses]]).toEqual([[], 0, []]);
    const reports = incidents.filter(({ kind }) => kind !== "dropped");
    expect(reports).toMatchObject([{ kind: "schema-mismatch", topic: Celsius.name }]);
    expect(reports[0].message).toMatch(/probe.*\/degrees.*°F/);
  });

  test("a refused message is reported once, although a handler and a state miss it", async () => {
    const { sender, panel, incidents } = programs();
    const [Celsius, Fahrenheit] = [
      temperatureIn("°C", { mismatch: "refuse" }),
      temperatureIn("°F"),
    ];
    const got = handled(panel, Celsius);
    await panel.state(Celsius).ready;
    await wire(sender, panel, transport);
    await sender.ready(Fahrenheit);
    for (const degrees of [68, 69]) await sender.transmit(Fahrenheit, reading(degrees));
    await sender.transmit(Celsius, reading(20));
    await expect.poll(() => got).toEqual([20]);
    expect(incidents.filter(({ kind }) => kind === "dropped")).toHaveLength(2);
  });

  test("a burst of two versions from one program arrives whole and in order", async () => {
    const { sender, panel, incidents } = programs();
    const versions = ["C", "°C"].map((unit) => temperatureIn(unit, { keep: false }));
    const got = handled(panel, withNote({ keep: false }));
    await wire(sender, panel, transport);
    await sender.ready(versions[0]);
    const numbers = Array.from({ length: 5_000 }, (_, index) => index);
    for (const each of numbers) await sender.transmit(versions[each % 2], reading(each));
    await expect.poll(() => got.length).toBe(numbers.length);
    expect(got).toEqual(numbers);
    expect(incidents).toEqual([]);
  });

  test("a sender that closes after one message is still compared", async () => {
    const { sender, panel, kinds } = programs({ lingerMs: 60_000 });
    const got = handled(panel, temperatureIn("°C", { keep: false }));
    const Fahrenheit = temperatureIn("°F", { keep: false });
    await wire(sender, panel, transport);
    await sender.ready(Fahrenheit);
    await sender.transmit(Fahrenheit, reading(68));
    await sender.close();
    await expect.poll(kinds).toEqual(["schema-mismatch"]);
    expect(got).toEqual([]);
  });
});

test.each([
  [undefined, [], "none", ["schema-mismatch"]],
  ["refuse", [], "none", ["schema-mismatch"]],
  ["accept", [68], undefined, []],
])("a late subscriber with mismatch: %s", async (mismatch, expected, reason, incidentKinds) => {
  const { sender, panel, kinds } = programs();
  await sender.transmit(temperatureIn("°F"), reading(68));
  await wire(sender, panel);
  const Celsius = temperatureIn("°C", { mismatch });
  const [got, state] = [handled(panel, Celsius, { kept: true }), panel.state(Celsius)];
  await state.ready;
  expect(state.size === 0 ? "none" : state.entry("A").stale?.reason).toBe(reason);
  await expect.poll(() => got).toEqual(expected);
  expect(kinds()).toEqual(incidentKinds);
});

test("the subscriber follows the descriptions only until it has the schema", async () => {
  ignoreSchemasInMessages();
  const { sender, panel, incidents } = programs();
  await sender.transmit(withNote(), reading(20));
  await wire(sender, panel);
  const state = panel.state(temperatureIn("°C"));
  expect(await state.ready).toMatchObject({ isComplete: true });
  expect([state.entry("A").isStale, incidents]).toEqual([false, []]);
  await expect.poll(() => sender.internals.control.services.isObserved).toBe(false);
});

test("a missing schema costs a lenient reader one wait and one incident, and a later one corrects the state", async () => {
  ignoreSchemasInMessages();
  const { sender, panel, kinds } = programs({ visibility: "no-schemas" });
  const [Celsius, Fahrenheit] = [temperatureIn("°C", lenient), temperatureIn("°F")];
  const [got, state] = [handled(panel, Celsius), panel.state(Celsius)];
  await wire(sender, panel);
  await sender.ready(Fahrenheit);
  for (const degrees of [68, 69]) await sender.transmit(Fahrenheit, reading(degrees));
  await expect.poll(() => got).toEqual([68, 69]);
  expect([state.entry("A").isStale, kinds()]).toEqual([false, ["schema-unchecked"]]);
  const { id, schema } = identityOf(Fahrenheit.codec);
  panel.schemas.add(id, schema);
  await untilStatus(state, "A", "mismatch");
  expect(kinds()).toEqual(["schema-unchecked", "schema-mismatch"]);
});

describe("a schema that is late", () => {
  /** Sends a value, and stalls the link before the subscriber can request the schema. */
  async function stalledAfter(sent, read) {
    const { sender, panel, kinds } = programs();
    ignoreSchemasInMessages();
    panel.internals.control.obtain();
    const link = await wire(sender, panel);
    const stalled = new Promise((resolve) => panel.reactRaw(read, () => resolve(link.stall())));
    const [got, state, statuses] = [handled(panel, read), panel.state(read), []];
    state.on("change", ({ stale }) => statuses.push(stale?.reason ?? "fresh"));
    await state.ready;
    await sender.ready(sent);
    await sender.transmit(sent, reading(68));
    await stalled;
    const waitEnded = async () => {
      await expect.poll(kinds).toEqual(["schema-unchecked"]);
    };
    return { panel, link, got, state, statuses, waitEnded };
  }

  test("is awaited for more than a second by a default neuron, which gets a harmless value", async () => {
    const Celsius = temperatureIn("°C");
    const { link, got, state, waitEnded } = await stalledAfter(withNote(), Celsius);
    await waitEnded();
    expect([got, state.size]).toEqual([[], 0]);
    link.resume();
    await untilStatus(state, "A", "fresh");
    await expect.poll(() => got).toEqual([68]);
  });

  test.each([
    ["mismatch", temperatureIn("°F")],
    ["fresh", withNote()],
  ])(
    "leaves the value of a lenient state stale until its arrival, and then: %s",
    async (status, sent) => {
      const Celsius = temperatureIn("°C", lenient);
      const { panel, link, state, statuses } = await stalledAfter(sent, Celsius);
      await expect.poll(() => state.size).toBe(1);
      expect(new Set(statuses)).toEqual(new Set(["delayed"]));
      const replayed = handled(panel, Celsius, { kept: true });
      link.resume();
      await untilStatus(state, "A", status);
      await expect.poll(() => replayed).toEqual(status === "fresh" ? [68] : []);
      expect(statuses.includes("fresh")).toBe(status === "fresh");
    },
  );

  test("holds up a handler that refuses mismatches, which then gets no wrong value", async () => {
    const Celsius = temperatureIn("°C", { mismatch: "refuse" });
    const { panel, link, got, state, statuses } = await stalledAfter(temperatureIn("°F"), Celsius);
    await untilStatus(state, "A", "delayed");
    const replayed = handled(panel, Celsius, { kept: true });
    link.resume();
    await untilStatus(state, "A", "mismatch");
    await expect.poll(() => panel.stats().dropped.undecodable).toBeGreaterThan(0);
    expect([got, replayed, statuses.includes("fresh")]).toEqual([[], [], false]);
  });

  test("is not read by a neuron that refuses mismatches when the plexus closes", async () => {
    const Celsius = temperatureIn("°C", { mismatch: "refuse" });
    const { panel, got, statuses, waitEnded } = await stalledAfter(temperatureIn("°F"), Celsius);
    await waitEnded();
    await panel.close();
    expect([got, statuses]).toEqual([[], ["delayed"]]);
    expect(panel.stats().dropped.closed).toBeGreaterThan(0);
  });

  test("counts as unavailable after the search, and a lenient reader loses no value", async () => {
    ignoreSchemasInMessages();
    const { sender, panel } = programs({ visibility: "hidden" });
    const state = panel.state(temperatureIn("°C", lenient));
    const got = handled(panel, temperatureIn("°C", { mismatch: "refuse" }));
    await wire(sender, panel);
    await sender.ready(withNote());
    await sender.transmit(withNote(), reading(20));
    await untilStatus(state, "A", "delayed");
    await sender.transmit(withNote(), reading(21));
    expect(got).toEqual([]);
    await untilStatus(state, "A", "fresh");
    await expect.poll(() => got).toEqual([20, 21]);
  });
});

test("a newer value with another unit makes the older one of another sender stale", async () => {
  const { sender, panel } = programs();
  const Celsius = temperatureIn("°C");
  const state = panel.state(Celsius);
  await panel.transmit(Celsius, reading(20));
  await wire(sender, panel);
  await sender.ready(Celsius);
  await sender.transmit(temperatureIn("°F"), reading(50));
  await untilStatus(state, "A", "unreadable");
  expect(state.all("A").map(({ value }) => value)).toEqual([reading(20)]);
});

test("a bridge passes on the id, the schema, and fields that it does not know", async () => {
  const { sender, panel } = programs();
  const [bridge, Noted] = [quietPlexus(), withNote({ keep: false })];
  await bridge.adapt(">");
  await wire(sender, bridge);
  await wire(bridge, panel);
  const [got, unknown] = [handled(panel, temperatureIn("°C", { keep: false })), []];
  panel.reactRaw(Noted, (_, { unknownFields }) => void unknown.push([...unknownFields]));
  await Promise.all([sender.ready(Noted), bridge.ready(Noted, { receivers: 2 })]);
  const impulse = Impulse.ofValue(Noted, reading(68));
  impulse.mark({ unknownFields: Uint8Array.of(40, 2, 7, 8) });
  const { host } = sender.internals;
  await host.transmit(host.synapseOf(Noted), impulse);
  await expect.poll(() => [got, unknown]).toEqual([[68], [[40, 2, 7, 8]]]);
});

test.each(["plexus", "ganglion"])("two versions in one process, sent on a %s", async (where) => {
  const ganglion = new InprocGanglion();
  const plexus = quietPlexus({ ganglia: [ganglion] });
  const Celsius = temperatureIn("°C");
  const [got, state] = [handled(plexus, Celsius), plexus.state(Celsius)];
  await state.ready;
  await (where === "plexus" ? plexus : ganglion).transmit(temperatureIn("°F"), reading(68));
  await (where === "plexus" ? plexus : ganglion).transmit(withNote(), reading(20, "B"));
  expect([got, [...state.keys()]]).toEqual([[20], ["B"]]);
});

test.each([
  [undefined, [], []],
  ["refuse", [], []],
])(
  "a value that the plexus has sent with another unit is never fresh, with mismatch: %s",
  async (mismatch, expected, expectedStatuses) => {
    const [plexus, Fahrenheit] = [quietPlexus(), temperatureIn("°F")];
    await plexus.transmit(Fahrenheit, reading(68));
    const Celsius = temperatureIn("°C", { mismatch });
    const [state, statuses] = [plexus.state(Celsius), []];
    state.on("change", ({ stale }) => statuses.push(stale?.reason ?? "fresh"));
    const got = handled(plexus, Celsius, { kept: true });
    await state.ready;
    expect(state.all("A").map(({ stale }) => stale?.reason)).toEqual(expectedStatuses);
    await expect.poll(() => [got, statuses]).toEqual([expected, expectedStatuses]);
  },
);

test("a new state gets a message that waits for its schema", async () => {
  const { sender, panel, incidents } = programs();
  const [Celsius, NotKept] = [temperatureIn("°C"), withNote({ keep: false })];
  let state;
  panel.reactRaw(Celsius, () => void (state ??= panel.state(Celsius)));
  await wire(sender, panel);
  await sender.ready(NotKept);
  await Promise.all(
    "A B C D E F".split(" ").map((tank) => sender.transmit(NotKept, reading(20, tank))),
  );
  // The first message has created the state.
  await expect.poll(() => state?.size).toBe(5);
  expect(incidents).toEqual([]);
});

test("an own value that is withdrawn during the comparison does not return", async () => {
  const plexus = quietPlexus();
  for (const tank of ["A", "B"]) await plexus.transmit(withNote(), reading(20, tank));
  const { kept } = plexus.internals.control.obtain();
  const source = kept.sourceOf(temperatureIn("°C"));
  plexus.withdraw(withNote(), "A");
  await source.ready;
  expect([[...source.keys], source.current("B").isStale]).toEqual([["B"], false]);
});

test.each([
  [undefined, "begun", [], 1],
  ["refuse", "begun", [], 1],
  ["refuse", "not begun", [], 1],
])(
  "closing ends the wait for a schema, with mismatch: %s, if the search has %s",
  async (mismatch, search, expected, droppedCount) => {
    ignoreSchemasInMessages();
    const { sender, panel } = programs({ visibility: "no-schemas" });
    const got = handled(panel, temperatureIn("°C", { keep: false, mismatch }));
    const Fahrenheit = temperatureIn("°F", { keep: false });
    await wire(sender, panel);
    await sender.ready(Fahrenheit);
    // By its name, because the neuron would give the panel the schema.
    const closed = new Promise((resolve) =>
      panel.reactRaw(Fahrenheit.name, () => {
        if (search === "begun") setImmediate(() => resolve(panel.close()));
        else resolve(panel.close());
      }),
    );
    await sender.transmit(Fahrenheit, reading(68));
    await closed;
    expect([got, panel.stats().dropped.closed]).toEqual([expected, droppedCount]);
  },
);

test("ganglia without a plexus compare their schemas", async () => {
  const [near, far] = await openPair();
  onTestFinished(async () => void (await Promise.all([near.close(), far.close()])));
  const [got, incidents] = [handled(far, temperatureIn("°C")), incidentsOf(far)];
  await near.ready(temperatureIn("°F"));
  await near.transmit(temperatureIn("°F"), reading(68));
  await near.transmit(withNote(), reading(20));
  await incidents.next("schema-mismatch");
  await expect.poll(() => got).toEqual([20]);
});

test("the table refuses a schema that does not have the id, or is too large", async () => {
  const { schemas } = quietPlexus().internals.control.obtain();
  const [celsius, fahrenheit] = ["°C", "°F"].map((unit) => identityOf(temperatureIn(unit).codec));
  const large = { name: "text", schema: { notation: "text", text: "x".repeat(70_000) } };
  expect(schemas.add(fahrenheit.id, celsius.schema)).toBeUndefined();
  expect(schemas.add(identityOf(large).id, large.schema)).toBeUndefined();
  expect(schemas.add(fahrenheit.id, fahrenheit.schema)).toEqual(fahrenheit.schema);
});

describe("requests", () => {
  const volumeIn = (name, unit) => new Neuron(name, brewery, jsonCodec(z.number().meta({ unit })));
  const dosingIn = (asked, answered) =>
    new Question(volumeIn("Dose", asked), volumeIn("Dosed", answered));

  async function dosing(handler) {
    const [panel, pump] = [quietPlexus(), quietPlexus()];
    pump.answer(dosingIn("l", "l"), handler);
    await (await wire(panel, pump)).connected();
    return panel;
  }

  test("one with another unit fails before its handler", async () => {
    const doses = [];
    const panel = await dosing((litres) => doses.push(litres));
    await expect(panel.ask(dosingIn("ml", "l"), 500)).rejects.toMatchObject({ status: 400 });
    expect(doses).toEqual([]);
  });

  test("one whose neuron refuses mismatches waits for a late schema", async () => {
    ignoreSchemasInMessages();
    const { sender, panel: pump, kinds } = programs({ visibility: "hidden" });
    const { asked, answered } = dosingIn("l", "l");
    const Dose = new Neuron("Dose", brewery, asked.codec, { mismatch: "refuse" });
    const doses = [];
    pump.answer(new Question(Dose, answered), (litres) => doses.push(litres));
    await (await wire(sender, pump)).connected();
    const outcome = sender.ask(dosingIn("ml", "l"), 500, { timeoutMs: 60_000 }).catch((it) => it);
    await expect.poll(kinds).toEqual(["schema-unchecked"]);
    const other = quietPlexus();
    other.react(volumeIn("Dose", "ml"), () => {});
    await wire(other, pump);
    expect([await outcome, doses]).toMatchObject([{ status: 400 }, []]);
  });

  test("one that times out while it waits for a schema frees its slot", async () => {
    ignoreSchemasInMessages();
    const { sender, panel: pump } = programs({ visibility: "hidden" });
    const { asked, answered } = dosingIn("l", "l");
    const Dose = new Neuron("Dose", brewery, asked.codec, { mismatch: "refuse" });
    pump.answer(new Question(Dose, answered), (litres) => litres, { concurrency: 1 });
    await (await wire(sender, pump)).connected();
    expect(await sender.ask(dosingIn("l", "l"), 1)).toBe(1);
    await expect(sender.ask(dosingIn("ml", "l"), 500, { timeoutMs: 500 })).rejects.toThrow(
      /has not answered in time/,
    );
    expect(await sender.ask(dosingIn("l", "l"), 2, { timeoutMs: 5_000 })).toBe(2);
  });

  test("ask rejects a reply with another unit", async () => {
    const panel = await dosing((litres) => litres);
    await expect(panel.ask(dosingIn("l", "ml"), 2)).rejects.toThrow(/another schema/);
  });

  test("the parts of a reply and its error stay in order while the schema is fetched", async () => {
    const panel = await dosing(async function* () {
      yield* [1, 2, 3];
      throw new AnswerError("empty");
    });
    const parts = [];
    for await (const { value, error } of panel.askAll(dosingIn("l", "L"), 2)) {
      parts.push(value ?? error.message.includes("empty"));
    }
    expect(parts).toEqual([1, 2, 3, true]);
  });
});

describe("a store", () => {
  const durable = { durable: true };

  async function stored(neuron, table = new ValueTable()) {
    const plexus = quietPlexus({ store: memoryStore(table) });
    await plexus.transmit(neuron, reading(50));
    await plexus.close();
    return table;
  }

  test("refuses a value with another unit, and serves it as it was meant to an old program", async () => {
    const table = await stored(temperatureIn("°F", durable));
    const controller = quietPlexus({ store: memoryStore(table) });
    const incidents = incidentsOf(controller);
    const state = controller.state(temperatureIn("°C", durable));
    expect(state.size).toBe(0);
    await state.ready;
    expect(state.size).toBe(0);
    expect(incidents.of("schema-mismatch")).toHaveLength(1);
    const panel = quietPlexus();
    await wire(controller, panel);
    const remote = panel.state(temperatureIn("°C", durable));
    await remote.ready;
    expect(remote.size).toBe(0);
    await controller.close();
    const older = quietPlexus({ store: memoryStore(table) }).state(temperatureIn("°F", durable));
    expect(older.entry("A")).toMatchObject({ value: reading(50), isStale: false });
  });

  test("has a value of a compatible schema at once, without an incident", async () => {
    const table = await stored(temperatureIn("°C", durable));
    const controller = quietPlexus({ store: memoryStore(table) });
    const incidents = [];
    controller.on("incident", (incident) => incidents.push(incident));
    const state = controller.state(withNote(durable));
    expect(state.entry("A")).toMatchObject({ value: reading(50), isStale: false });
    await state.ready;
    expect([state.entry("A").isStale, incidents]).toEqual([false, []]);
  });

  test("gives a value without an id the present one, so that the next change shows", async () => {
    const table = await stored(temperatureIn("°F", durable));
    const untyped = new Neuron("Temperature", brewery, jsonCodec(), { keep: "tank", ...durable });
    await stored(untyped, table);
    const idOnDisk = () => schemaIdIn(table.get(untyped.name, "A").fields);
    expect(idOnDisk()).toBeUndefined();
    for (const [unit, value] of [
      ["K", reading(50)],
      ["°C", undefined],
    ]) {
      await using plexus = quietPlexus({ store: memoryStore(table) });
      expect(plexus.state(temperatureIn(unit, durable)).fresh("A")).toEqual(value);
      expect(idOnDisk()).toBe(identityOf(temperatureIn("K").codec).id);
    }
  });
});
