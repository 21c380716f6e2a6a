/** A fresh value is current, a refused one is nowhere, and each neuron's options count. */
import { describe, expect, test, vi } from "vitest";
import { z } from "zod";
import { jsonCodec } from "../../../src/codec/json.ts";
import { msgpackCodec } from "../../../src/codec/msgpack.ts";
import { Namespace } from "../../../src/core/namespace.ts";
import { durableNeurons, Neuron } from "../../../src/core/neuron.ts";
import { CustomGanglion } from "../../../src/ganglion/custom.ts";
import { PairGanglion } from "../../../src/ganglion/pair/index.ts";
import { PubSubGanglion } from "../../../src/ganglion/pubsub/index.ts";
import { Network } from "../../../src/inspect/network/network.ts";
import { systemClock } from "../../../src/io/clock.ts";
import { TransportError, UsageError } from "../../../src/util/errors.ts";
import { memoryStore } from "../../../test/support/memory-store.ts";
import { addressOf, anyPort } from "../../../test/support/pubsub-nodes.ts";
import { sleep, useSimulatedHost } from "../../../test/support/simulated/host.ts";
import { quietPlexus, wire } from "../../../test/support/wired.ts";

useSimulatedHost();

const brewery = new Namespace("dev.brewery");
const valve = (options = {}, codec = jsonCodec()) =>
  new Neuron("Valve", brewery, codec, { keep: "name", ...options });
const oldSchema = z.object({ name: z.string(), state: z.enum(["open", "closed"]) });
const bytesOf = (value) => new TextEncoder().encode(JSON.stringify(value));

function shown(state) {
  return [...state.entries()]
    .map(({ key, value, stale }) => `${key} ${value.state} ${stale?.reason ?? "fresh"}`)
    .sort();
}

function incidentsOf(plexus) {
  const messages = [];
  plexus.on("incident", ({ message }) => messages.push(message));
  return messages;
}

async function stateAt(sender, neuron) {
  const plexus = quietPlexus();
  await wire(sender, plexus);
  await sleep(100);
  const state = plexus.state(neuron);
  await state.ready;
  return state;
}

async function send(plexus, neuron, name, state) {
  await plexus.transmit(neuron, { name, state });
  await sleep(100);
}

describe("an update that cannot be read", () => {
  const [Old, New] = [valve({}, jsonCodec(oldSchema)), valve()];

  test("makes its key stale until the next value, and goes with its withdrawal", async () => {
    const cellar = quietPlexus();
    const state = await stateAt(cellar, Old);
    for (const name of ["drain", "inlet"]) await send(cellar, New, name, "open");
    const reasons = [];
    state.on("change", ({ stale }) => reasons.push(stale?.reason));
    await send(cellar, New, "drain", "jammed");
    expect([shown(state), reasons]).toEqual([
      ["drain open unreadable", "inlet open fresh"],
      ["unreadable"],
    ]);
    expect(await (await stateAt(cellar, Old)).ready).toEqual({
      isComplete: false,
      missingCount: 0,
    });
    await send(cellar, New, "drain", "closed");
    await send(cellar, New, "inlet", "jammed");
    cellar.withdraw(New, "inlet");
    await sleep(100);
    expect(shown(state)).toEqual(["drain closed fresh"]);
  });

  test.each([false, true])(
    "leaves another sender's value fresh once it is withdrawn (after a readable one: %s)",
    async (hasSent) => {
      const [first, second] = [quietPlexus(), quietPlexus()];
      await wire(first, second);
      const state = await stateAt(first, Old);
      if (hasSent) await send(second, New, "drain", "closed");
      await send(first, New, "drain", "open");
      await send(second, New, "drain", "jammed");
      await sleep(3_000);
      expect(shown(state)).toEqual(["drain open unreadable"]);
      second.withdraw(New, "drain");
      await sleep(4_000);
      expect(shown(state)).toEqual(["drain open fresh"]);
    },
  );

  test("leaves later values fresh, even if the clock of its sender is fast", async () => {
    const [first, second] = [quietPlexus(), quietPlexus()];
    await wire(first, second);
    const state = await stateAt(first, Old);
    vi.setSystemTime(Date.now() + 3_600_000);
    await send(second, New, "drain", "jammed");
    vi.setSystemTime(Date.now() - 3_600_000);
    await sleep(3_000);
    await send(first, New, "drain", "open");
    await sleep(3_000);
    expect(shown(state)).toEqual(["drain open fresh"]);
  });

  test.each([
    ["known", {}],
    ["unknown", { isSecret: true }],
  ])("has a lower version than the next value, if its key is %s", async (_, secrecy) => {
    const [first, second] = [quietPlexus(), quietPlexus()];
    await wire(first, second);
    const Own = valve({}, msgpackCodec(oldSchema));
    first.state(Own);
    await sleep(100);
    // Too little for the ages to overrule the versions.
    vi.setSystemTime(Date.now() + 400);
    const Other = valve({}, { ...msgpackCodec(), ...secrecy });
    await send(second, Other, "drain", "jammed");
    vi.setSystemTime(Date.now() - 400);
    await send(first, Own, "drain", "open");
    const state = await stateAt(second, Other);
    await sleep(3_000);
    expect(shown(state)).toEqual(["drain open fresh"]);
  });

  test("makes another sender's older value stale, in whichever order they arrive", async () => {
    const [first, second, late] = [quietPlexus(), quietPlexus(), quietPlexus()];
    await wire(first, second);
    const early = await stateAt(first, Old);
    await send(first, New, "drain", "open");
    await send(second, New, "drain", "jammed");
    await wire(second, late);
    const state = late.state(Old);
    await sleep(3_000);
    expect([shown(early), shown(state)]).toEqual([
      ["drain open unreadable"],
      ["drain open unreadable"],
    ]);
  });

  test("does not bring back the value that its sender had replaced, if its key is unknown", async () => {
    const [first, second] = [quietPlexus(), quietPlexus()];
    await wire(first, second);
    const Secret = valve({}, { ...msgpackCodec(), isSecret: true });
    const state = await stateAt(first, valve({}, msgpackCodec(oldSchema)));
    await send(first, Secret, "drain", "open");
    await send(second, Secret, "drain", "closed");
    await send(second, Secret, "drain", "jammed");
    expect(shown(state)).toEqual(["drain closed unreadable"]);
    await send(first, Secret, "drain", "open");
    expect(shown(state)).toEqual(["drain open fresh"]);
  });

  test("does not leave a message fresh that it has overtaken, if its key is unknown", async () => {
    const [cellar, office] = [quietPlexus(), quietPlexus()];
    let held;
    const near = new CustomGanglion({
      send: (bytes) => {
        if (held === undefined && Buffer.from(bytes).includes("closed")) held = bytes.slice();
        else void far.receive(bytes);
      },
    });
    const far = new CustomGanglion({ send: (bytes) => near.receive(bytes) });
    cellar.infuse(near);
    office.infuse(far);
    const state = office.state(valve({}, msgpackCodec(oldSchema)));
    await sleep(5_000);
    const Secret = valve({}, { ...msgpackCodec(), isSecret: true });
    for (const each of ["open", "closed", "jammed"]) await send(cellar, Secret, "drain", each);
    await far.receive(held);
    await sleep(10_000);
    expect(shown(state)).toEqual(["drain open unreadable"]);
  });

  test.each([
    ["JSON that shows it", jsonCodec, "fresh"],
    ["other bytes", msgpackCodec, "unreadable"],
  ])("that comes without its key, in %s", async (_, codecOf, otherStatus) => {
    const cellar = quietPlexus();
    const Secret = valve({}, { ...codecOf(), isSecret: true });
    const state = await stateAt(cellar, valve({}, codecOf(oldSchema)));
    for (const name of ["drain", "inlet"]) await send(cellar, Secret, name, "open");
    await send(cellar, Secret, "drain", "jammed");
    expect(shown(state)).toEqual(["drain open unreadable", `inlet open ${otherStatus}`]);
  });
});

test("an update that never arrives makes the values before it stale, until it is replaced", async () => {
  const Valve = valve();
  const narrowTo = (index) =>
    new CustomGanglion({
      send: (bytes) => void (bytes.length < 2_000 && ends[index].receive(bytes)),
    });
  const ends = [narrowTo(1), narrowTo(0)];
  const [cellar, office] = ends.map((ganglion) => quietPlexus({ ganglia: [ganglion] }));
  const state = office.state(Valve);
  await sleep(1_000);
  await send(cellar, Valve, "drain", "open");
  await send(cellar, Valve, "drain", "x".repeat(5_000));
  await send(cellar, Valve, "inlet", "open");
  await sleep(7_000);
  expect(shown(state)).toEqual(["drain open missed", "inlet open fresh"]);
  await send(cellar, Valve, "drain", "closed");
  await sleep(3_000);
  expect(shown(state)).toEqual(["drain closed fresh", "inlet open fresh"]);
});

test("a value that is too large for a subscriber makes the previous one stale", async () => {
  const [Valve, publisher] = [valve(), new PubSubGanglion({ bind: anyPort })];
  const cellar = quietPlexus({ ganglia: [publisher] });
  await publisher.opened;
  const narrowState = () => {
    const ganglion = new PubSubGanglion({ peers: [addressOf(publisher)], messageBytesMax: 5_000 });
    return quietPlexus({ ganglia: [ganglion] }).state(Valve);
  };
  const early = narrowState();
  await early.ready;
  for (const name of ["drain", "inlet"]) await send(cellar, Valve, name, "open");
  await send(cellar, Valve, "drain", "x".repeat(2_000_000));
  await sleep(5_000);
  expect(shown(early)).toEqual(["drain open missed", "inlet open fresh"]);
  expect(await narrowState().ready).toEqual({ isComplete: false, missingCount: 0 });
  await send(cellar, Valve, "drain", "closed");
  expect(shown(early)).toEqual(["drain closed fresh", "inlet open fresh"]);
});

test("a durable value is replaced also by one that its sender cannot read", async () => {
  const [Old, New] = [valve({ durable: true }, jsonCodec(oldSchema)), valve({ durable: true })];
  const [first, second] = [0, 1].map(() => quietPlexus({ store: memoryStore() }));
  await wire(first, second);
  await first.state(Old).ready;
  await send(first, Old, "drain", "open");
  await send(second, New, "drain", "jammed");
  await second.close();
  expect(shown(await stateAt(first, New))).toEqual(["drain open replaced"]);
});

test("a value that arrives after its subscriber was paused is no older for that", async () => {
  const [Valve, cellar] = [valve({ staleAfterMs: 3_000 }), quietPlexus()];
  const state = await stateAt(cellar, Valve);
  await send(cellar, Valve, "drain", "open");
  const nowMs = systemClock.nowMs.bind(systemClock);
  vi.spyOn(systemClock, "nowMs").mockImplementation(() => nowMs() + 60_000);
  await sleep(5_000);
  for (const name of ["drain", "inlet"]) {
    await send(cellar, Valve, name, "closed");
    await sleep(2_000);
  }
  expect(shown(state)).toEqual(["drain closed expired", "inlet closed fresh"]);
});

describe("transmit", () => {
  test.each(["its own", "a nested plexus's", "its parent's"])(
    "keeps, stores and delivers nothing that is too large for %s transport",
    async (whose) => {
      const [Valve, store] = [valve({ durable: true }), memoryStore()];
      const [cellar, other] = [quietPlexus({ store }), quietPlexus()];
      if (whose === "a nested plexus's") cellar.infuse(other);
      if (whose === "its parent's") other.infuse(cellar);
      const narrow = new PubSubGanglion({ bind: anyPort, messageBytesMax: 2_000 });
      (whose === "its own" ? cellar : other).infuse(narrow);
      const states = [cellar.state(Valve), await stateAt(cellar, Valve)];
      await send(cellar, Valve, "drain", "open");
      await expect(send(cellar, Valve, "drain", "x".repeat(5_000))).rejects.toThrow(UsageError);
      await sleep(5_000);
      states.push(quietPlexus({ store: store.copy() }).state(Valve));
      expect(states.flatMap(shown)).toEqual(states.map(() => "drain open fresh"));
    },
  );

  test("keeps nothing if no transport has opened, and resolves if another has", async () => {
    const [Valve, taken] = [valve(), new PubSubGanglion({ bind: anyPort })];
    quietPlexus({ ganglia: [taken] });
    await taken.opened;
    const failed = new PubSubGanglion({ bind: addressOf(taken) });
    const cellar = quietPlexus({ ganglia: [failed] });
    await expect(failed.opened).rejects.toThrow(TransportError);
    await expect(send(cellar, Valve, "drain", "open")).rejects.toThrow(TransportError);
    const [state, incidents] = [await stateAt(cellar, Valve), incidentsOf(cellar)];
    await send(cellar, Valve, "inlet", "open");
    expect(shown(state)).toEqual(["inlet open fresh"]);
    expect(incidents).toContainEqual(expect.stringContaining("dropped"));
  });

  test("resolves if a full queue drops the message, since states still get the value", async () => {
    const Valve = valve();
    const pair = new PairGanglion({ bind: anyPort, queue: { limit: 1, policy: "error" } });
    const cellar = quietPlexus({ ganglia: [pair] });
    await pair.opened;
    for (const state of ["open", "closed"]) await send(cellar, Valve, "drain", state);
    expect(cellar.stats().dropped).toEqual({ "queue-full": 1 });
    const office = quietPlexus({ ganglia: [new PairGanglion({ connect: addressOf(pair) })] });
    const state = office.state(Valve);
    await sleep(3_000);
    expect(shown(state)).toEqual(["drain closed fresh"]);
  });
});

describe("a restored value", () => {
  /** A store from an earlier process, whose neurons are gone. */
  async function storeWith(state, options = {}) {
    const store = memoryStore();
    const old = quietPlexus({ store });
    await send(old, valve({ durable: true, ...options }), "drain", state);
    await old.close();
    durableNeurons.clear();
    return store;
  }

  test("is checked by a neuron that the program has created, but not used yet", async () => {
    const store = await storeWith("jammed");
    valve({ durable: true }, jsonCodec(oldSchema));
    const cellar = quietPlexus({ store });
    const incidents = incidentsOf(cellar);
    expect(shown(await stateAt(cellar, valve()))).toEqual([]);
    await sleep(5_000);
    expect(incidents).toEqual([expect.stringContaining("does not fit its neuron")]);
  });

  test.each([0, 10_000])("is checked by a neuron that is created after %i ms", async (delayMs) => {
    const cellar = quietPlexus({ store: await storeWith("jammed") });
    const incidents = incidentsOf(cellar);
    await sleep(delayMs);
    valve({ durable: true }, jsonCodec(oldSchema));
    await sleep(0);
    expect(incidents.at(-1)).toContain("does not fit its neuron");
    expect(shown(await stateAt(cellar, valve()))).toEqual([]);
  });

  test("is not checked once its plexus closes", async () => {
    const cellar = quietPlexus({ store: await storeWith("jammed") });
    const incidents = incidentsOf(cellar);
    valve({ durable: true }, jsonCodec(oldSchema));
    await cellar.close();
    expect(incidents).toEqual([]);
  });

  test("that its schema refuses keeps an older value stale until a new one is sent", async () => {
    const [Wide, Narrow] = [jsonCodec(), jsonCodec(oldSchema)].map((codec) =>
      valve({ durable: true }, codec),
    );
    const [panelStore, cellarStore] = [memoryStore(), memoryStore()];
    const office = quietPlexus({ store: memoryStore() });
    const state = office.state(Wide);
    const start = async (store, neuron) => {
      const plexus = quietPlexus({ store });
      await plexus.adapt(neuron);
      await wire(plexus, office);
      await sleep(5_000);
      return plexus;
    };
    const panel = await start(panelStore, Wide);
    await send(panel, Wide, "drain", "open");
    const cellar = await start(cellarStore, Wide);
    await send(cellar, Wide, "drain", "jammed");
    await cellar.close();
    await start(cellarStore, Narrow);
    expect(shown(state)).toEqual(["drain open replaced"]);

    await panel.close();
    await start(panelStore, Wide);
    expect(shown(state)).toEqual(["drain open replaced"]);

    await send(office, Wide, "drain", "closed");
    expect(shown(state)).toEqual(["drain closed fresh"]);
  });

  test.for([
    ["newer", jsonCodec()],
    ["refused", jsonCodec(oldSchema)],
  ])("is fresh if the subscriber has missed the withdrawal of a %s one", async ([, codec]) => {
    const Valve = valve({ durable: true });
    const [panelStore, cellarStore] = [await storeWith("open"), memoryStore()];
    const office = quietPlexus();
    const state = office.state(Valve);
    const cellar = quietPlexus({ store: cellarStore });
    await wire(cellar, office);
    await send(cellar, Valve, "drain", "jammed");
    await sleep(5_000);
    await cellar.close();

    const successor = quietPlexus({ store: cellarStore });
    const Later = valve({ durable: true }, codec);
    await successor.adapt(Later);
    successor.withdraw(Later, "drain");
    await wire(successor, office);
    await sleep(5_000);
    expect(shown(state)).toEqual([]);

    const panel = quietPlexus({ store: panelStore });
    await panel.adapt(Valve);
    await wire(panel, office);
    await sleep(5_000);
    expect(shown(state)).toEqual(["drain open fresh"]);
  });

  test.for([
    ["listed", "fresh", {}, "inlet"],
    ["secret", "replaced", { isSecret: true }, "inlet"],
    ["derived otherwise", "replaced", {}, "INLET"],
    ["too long", "replaced", {}, "X".repeat(300)],
  ] as const)(
    "after a missed withdrawal, beside a refused key that is %s, is %s",
    async ([, status, secrecy, refused]) => {
      const [Wide, Narrow] = [jsonCodec(), jsonCodec(oldSchema)].map((codec) =>
        valve({ durable: true }, { ...codec, ...secrecy }),
      );
      const store = memoryStore();
      const [panel, cellar] = [quietPlexus({ store: memoryStore() }), quietPlexus({ store })];
      const office = quietPlexus();
      const state = office.state(valve({ keep: ({ name }) => name.toLowerCase() }, Wide.codec));
      for (const name of ["drain", refused]) await send(panel, Wide, name, "open");
      await wire(cellar, office);
      await send(cellar, Wide, "drain", "closed");
      await send(cellar, Wide, refused, "jammed");
      await sleep(5_000);
      await cellar.close();

      const successor = quietPlexus({ store });
      await successor.adapt(Narrow);
      successor.withdraw(Narrow, "drain");
      for (const plexus of [successor, panel]) {
        await wire(plexus, office);
        await sleep(5_000);
      }
      expect(shown(state)).toEqual([
        `drain open ${status}`,
        `${refused.toLowerCase()} open replaced`,
      ]);
    },
  );

  test("arrives although the refused keys exceed the limit of its transport", async () => {
    const store = await storeWith("open");
    const old = quietPlexus({ store });
    const Wide = valve({ durable: true });
    for (let index = 0; index < 15; index++)
      await send(old, Wide, `${index}`.padEnd(200, "x"), "jammed");
    await old.close();
    const pair = new PairGanglion({ bind: anyPort, messageBytesMax: 2_000 });
    const cellar = quietPlexus({ store, ganglia: [pair] });
    await cellar.adapt(valve({ durable: true }, jsonCodec(oldSchema)));
    await pair.opened;
    const office = quietPlexus({ ganglia: [new PairGanglion({ connect: addressOf(pair) })] });
    const state = office.state(valve());
    await sleep(5_000);
    expect(shown(state)).toEqual(["drain open fresh"]);
  });

  test("that is refused has a lower version than the next value, even from a fast clock", async () => {
    const [Wide, store] = [valve({ durable: true }), memoryStore()];
    const [cellar, office] = [quietPlexus({ store }), quietPlexus({ store: memoryStore() })];
    const versions = [];
    office.react(Wide, (_, { version }) => void versions.push(version));
    const state = office.state(Wide);
    await wire(cellar, office);
    await sleep(5_000);
    vi.setSystemTime(Date.now() + 3_600_000);
    await send(cellar, Wide, "drain", "jammed");
    vi.setSystemTime(Date.now() - 3_600_000);
    await sleep(5_000);
    await cellar.close();

    const successor = quietPlexus({ store });
    await successor.adapt(valve({ durable: true }, jsonCodec(oldSchema)));
    await wire(successor, office);
    await sleep(5_000);
    expect(shown(state)).toEqual([]);
    await send(office, Wide, "drain", "closed");
    expect(versions).toEqual([versions[0], versions[0] + 1]);
  });

  test("gets the staleAfterMs of such a neuron", async () => {
    const store = await storeWith("open");
    valve({ durable: true, staleAfterMs: 50 });
    expect(shown(await stateAt(quietPlexus({ store }), valve()))).toEqual(["drain open expired"]);
  });

  test("is reported if the program has no neuron for it, and no raw message passes it", async () => {
    const cellar = quietPlexus({ store: await storeWith("open") });
    const incidents = incidentsOf(cellar);
    await sleep(5_000);
    expect(incidents).toEqual([expect.stringContaining("are served unchecked")]);
    const payload = bytesOf({ name: "drain", state: "closed" });
    await expect(cellar.transmitRaw(valve().name, payload)).rejects.toThrow(UsageError);
    await cellar.transmitRaw(valve({ durable: true }).name, payload);
    expect(shown(await stateAt(cellar, valve()))).toEqual(["drain closed fresh"]);
  });

  test("is not served once the program sends its type without keep", async () => {
    const cellar = quietPlexus({ store: await storeWith("open") });
    await send(cellar, valve({ keep: false }), "drain", "closed");
    expect(shown(await stateAt(cellar, valve()))).toEqual([]);
  });

  test.each(["sender", "subscriber"])(
    "has expired for a limit of its %s if the clock was set back",
    async (whose) => {
      const limit = { staleAfterMs: 60_000 };
      const store = await storeWith("open", whose === "sender" ? limit : {});
      vi.setSystemTime(Date.now() - 3 * 86_400_000);
      const cellar = quietPlexus({ store });
      const state = await stateAt(cellar, valve(whose === "sender" ? {} : limit));
      expect(shown(state)).toEqual(["drain open expired"]);
    },
  );
});

describe("two neurons of one topic", () => {
  test.each([false, true])(
    "each have their own staleAfterMs (reversed: %s)",
    async (isReversed) => {
      const [cellar, office] = [quietPlexus(), quietPlexus()];
      await wire(cellar, office);
      const limits = [undefined, 500, 60_000];
      const open = (staleAfterMs) => office.state(valve({ staleAfterMs }));
      const states = isReversed ? limits.toReversed().map(open).reverse() : limits.map(open);
      await sleep(1_000);
      await send(cellar, valve({ staleAfterMs: 2_000 }), "drain", "open");
      const changed = [];
      for (const [index, state] of states.entries()) state.on("change", () => changed.push(index));
      await sleep(3_000);
      expect(states.map((state) => state.entry("drain").isStale)).toEqual([true, true, false]);
      expect(changed).toEqual([1, 0]);
    },
  );

  test("each send their own staleAfterMs", async () => {
    const cellar = quietPlexus();
    await send(cellar, valve(), "drain", "open");
    await send(cellar, valve({ staleAfterMs: 50 }), "inlet", "open");
    expect(shown(await stateAt(cellar, valve()))).toEqual([
      "drain open fresh",
      "inlet open expired",
    ]);
  });

  test("are reported once if their keys differ", async () => {
    const plexus = quietPlexus();
    const incidents = incidentsOf(plexus);
    for (const keep of ["name", ({ name }) => name]) await plexus.state(valve({ keep })).ready;
    await send(plexus, valve(), "drain", "open");
    expect(incidents).toEqual([]);
    await plexus.state(valve({ keep: "state" })).ready;
    await send(plexus, valve(), "inlet", "open");
    await sleep(60_000);
    await send(plexus, valve({ keep: true }), "inlet", "open");
    await sleep(10_000);
    expect(incidents).toEqual([
      expect.stringContaining("these differ"),
      expect.stringContaining("only one has keys"),
    ]);
  });
});

test("keep takes the name of a field, which a subscriber announces before any value exists", async () => {
  const [Valve, office, tool] = [valve(), quietPlexus(), quietPlexus()];
  await wire(office, tool);
  const state = office.state(Valve);
  const network = new Network(tool);
  await sleep(3_000);
  expect(network.type(Valve.name).kept).toMatchObject({ hasKeys: true, keyField: "name" });
  await send(office, Valve, 7, "open");
  expect(shown(state)).toEqual(["7 open fresh"]);
  await expect(send(office, Valve, undefined, "open")).rejects.toThrow(/key field name/);
});
