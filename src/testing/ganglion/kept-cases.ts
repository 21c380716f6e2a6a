/** Cases for kept values (like retained messages), between plexuses that the ganglion connects. */
import assert from "node:assert/strict";
import { jsonCodec } from "../../codec/json.ts";
import { stringCodec } from "../../codec/string.ts";
import type { Ganglion } from "../../core/ganglion.ts";
import { Neuron } from "../../core/neuron.ts";
import type { State } from "../../core/state.ts";
import { Plexus } from "../../plexus/plexus.ts";
import type { GanglionCase } from "./case.ts";
import { countNeuron, namespace } from "./fixtures.ts";
import { untilChanged } from "./until-changed.ts";

/** The part before the colon is the key. */
const Door: Neuron<string> = new Neuron("Door", namespace, stringCodec, {
  keep: (text) => text.split(":")[0] ?? "",
});

/** One version of a type, with a schema that needs no library. */
function temperatureIn(unit: string): Neuron {
  const document = (): Record<string, unknown> => ({ type: "number", unit });
  const standard = {
    version: 1,
    vendor: "plexo",
    validate: (value: unknown) => ({ value: Number(value) }),
    jsonSchema: { input: document, output: document },
  } as const;
  return new Neuron("Temperature", namespace, jsonCodec({ "~standard": standard }), { keep: true });
}

export const keptCases: readonly GanglionCase[] = [
  {
    name: "a message names its schema, so that a value with another unit is not fresh",
    needs: ["carriesTalk", "carriesMarks"],
    async run(world) {
      const [probe, panel] = [plexusOf(await world.peer()), plexusOf(await world.peer())];
      const isReported = new Promise<void>((resolve) => {
        panel.on("incident", ({ kind }) => void (kind === "schema-mismatch" && resolve()));
      });
      const [Celsius, Fahrenheit] = [temperatureIn("°C"), temperatureIn("°F")];
      const state = panel.state(Celsius);
      await state.ready;
      await probe.transmit(Celsius, 20);
      await untilChanged(state, () => state.entry() !== undefined);
      await probe.transmit(Fahrenheit, 68);
      await isReported;
      await untilChanged(state, () => state.entry()?.isStale === true);
      assert.equal(state.entry()?.value, 20);
      state.close();
    },
  },
  {
    name: "a program that starts later has the last value of each key, and follows all changes",
    needs: ["carriesTalk"],
    async run(world) {
      const hall = plexusOf(await world.peer());
      for (const text of ["front:open", "back:open", "front:shut"]) await hall.transmit(Door, text);
      const panel = plexusOf(await world.peer());
      const doors = panel.state(Door);
      assert.equal((await doors.ready).missingCount, 0);
      assert.deepEqual(valuesOf(doors), ["back:open", "front:shut"]);
      await hall.transmit(Door, "cellar:open");
      await untilChanged(doors, () => doors.entry("cellar")?.value === "cellar:open");
      assert.equal(hall.withdraw(Door, "back"), true);
      await untilChanged(doors, () => doors.entry("back") === undefined);
      assert.deepEqual(valuesOf(doors), ["cellar:open", "front:shut"]);
      doors.close();
    },
  },
  {
    name: "a reactant with `kept` gets each kept value once, and then the new ones; others notice nothing",
    needs: ["carriesTalk"],
    async run(world) {
      const hall = plexusOf(await world.peer());
      const log: string[] = [];
      hall.react(Door, (text) => void log.push(text));
      await hall.transmit(Door, "front:open");
      const panel = plexusOf(await world.peer());
      const got: string[] = [];
      const subscription = panel.react(Door, (text) => void got.push(text), { kept: true });
      const doors = panel.state(Door);
      await doors.ready;
      await subscription.ready;
      await hall.transmit(Door, "front:shut");
      await untilChanged(doors, () => doors.entry("front")?.value === "front:shut");
      await world.settle();
      assert.deepEqual(got, ["front:open", "front:shut"]);
      assert.deepEqual(log, ["front:open", "front:shut"]);
      doors.close();
    },
  },
  {
    name: "a key that its sender marks is stale, also for a program that starts later, until it is sent again",
    needs: ["carriesTalk"],
    async run(world) {
      const hall = plexusOf(await world.peer());
      for (const text of ["front:open", "back:open"]) await hall.transmit(Door, text);
      hall.markStale(Door, "front");
      const doors = plexusOf(await world.peer()).state(Door);
      await doors.ready;
      assert.equal(doors.entry("front")?.stale?.reason, "marked");
      assert.equal(doors.entry("back")?.isStale, false);
      hall.markStale(Door, "back");
      await untilChanged(doors, () => doors.entry("back")?.stale?.reason === "marked");
      await hall.transmit(Door, "front:shut");
      await untilChanged(doors, () => doors.entry("front")?.isStale === false);
      assert.equal(doors.entry("back")?.isStale, true);
      doors.close();
    },
  },
  {
    name: "when a sender closes, its values are stale",
    needs: ["carriesTalk", "external"],
    async run(world) {
      const hall = plexusOf(await world.peer());
      await hall.transmit(Door, "front:open");
      const panel = plexusOf(await world.peer());
      const doors = panel.state(Door);
      await doors.ready;
      assert.equal(doors.entry("front")?.isStale, false);
      await hall.close();
      await untilChanged(doors, () => doors.entry("front")?.isStale === true);
      assert.equal(doors.entry("front")?.value, "front:open");
      doors.close();
    },
  },
  {
    name: "what a sender withdraws is gone, even if it has only just begun and closes at once",
    needs: ["carriesTalk", "external"],
    async run(world) {
      const doors = plexusOf(await world.peer()).state(Door);
      await doors.ready;
      const script = plexusOf(await world.peer());
      await script.ready(Door);
      await world.settle();
      for (const text of ["back:open", "front:open"]) await script.transmit(Door, text);
      script.withdraw(Door, "back");
      await script.close();
      await untilChanged(doors, () => doors.entry("front")?.isStale === true);
      assert.deepEqual(valuesOf(doors), ["front:open"]);
      doors.close();
    },
  },
  {
    name: "where nobody can be asked for kept values, `ready` says so, and new ones arrive",
    lacks: "carriesTalk",
    async run(world) {
      const hall = plexusOf(await world.peer());
      const panel = plexusOf(await world.peer());
      const doors = panel.state(Door);
      assert.equal((await doors.ready).isComplete, false);
      await world.settle();
      for (let count = 0; count < 20; count++) await hall.transmit(Door, "front:open");
      await untilChanged(doors, () => doors.entry("front")?.value === "front:open");
      doors.close();
    },
  },
  {
    name: "a neuron without `keep` has no state",
    async run(world) {
      const hall = plexusOf(await world.peer());
      assert.throws(() => hall.state(countNeuron), /Count.* is not kept/);
      assert.throws(() => hall.withdraw(countNeuron), /Count.* is not kept/);
    },
  },
];

const plexuses = new WeakMap<Ganglion, Plexus>();

/** Returns the plexus around a peer. If all peers are one ganglion, they share one plexus. */
export function plexusOf(peer: Ganglion): Plexus {
  const plexus = plexuses.get(peer) ?? new Plexus({ ganglia: [peer] });
  plexuses.set(peer, plexus);
  return plexus;
}

function valuesOf(doors: State<string>): string[] {
  return [...doors.entries()].map(({ value }) => value).sort();
}
