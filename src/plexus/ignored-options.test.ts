import { afterEach, expect, test, vi } from "vitest";
import * as z from "zod";
import { jsonCodec } from "../codec/json.ts";
import { Namespace } from "../core/namespace.ts";
import { Neuron } from "../core/neuron.ts";
import { Question } from "../core/question.ts";
import { InprocGanglion } from "../ganglion/inproc.ts";
import { PubSubGanglion } from "../ganglion/pubsub/index.ts";
import { Plexus } from "./plexus.ts";

const brewery = new Namespace("dev.brewery");
const Job = new Neuron("Job", brewery, jsonCodec());
const Done = new Neuron("Done", brewery, jsonCodec());

afterEach(() => void vi.useRealTimers());

async function ignoredBy(ganglion, act?: (ganglion) => Promise<unknown>) {
  const names = [];
  ganglion.on("incident", ({ kind, message }) => {
    if (kind === "option-ignored") names.push(/^the option (\w+)/.exec(message)?.[1]);
  });
  ganglion.react(Job, () => {});
  ganglion.react(Done, () => {});
  await act?.(ganglion);
  await ganglion.close();
  return names;
}

test.each([
  [{}, { sendTimeoutMs: 5 }, ["sendTimeoutMs"]],
  [{ lingerMs: 1 }, { lingerMs: 5 }, ["lingerMs"]],
  [{}, { watches: "messages" }, ["watches"]],
  [{ echoGuardMs: 5, segment: "a" }, {}, ["echoGuardMs", "segment"]],
  [{ sendTimeoutMs: 5 }, { sendTimeoutMs: 5, lingerMs: 5, segment: "a" }, []],
])("a plexus with %o around one with %o reports %o", async (outer, inner, names) => {
  expect(await ignoredBy(new Plexus({ ...outer, ganglia: [new Plexus(inner)] }))).toEqual(names);
});

test("a node that binds nothing reports the options of a publisher", async () => {
  const node = new PubSubGanglion({ socketMode: 0o660, queue: { limit: 5 } });
  expect(await ignoredBy(node)).toEqual(["socketMode", "queue"]);
});

test("a second close reports its other lingerMs", async () => {
  const close = (ganglion) => Promise.all([ganglion.close(), ganglion.close({ lingerMs: 0 })]);
  expect(await ignoredBy(new InprocGanglion(), close)).toEqual(["lingerMs"]);
});

test.each([
  [z.number(), []],
  [z.string(), ["codec"]],
])("a second state reports only another schema: %#", async (second, names) => {
  const kept = (schema) => new Neuron("Level", brewery, jsonCodec(schema), { keep: true });
  const open = async (plexus) => {
    for (const schema of [z.number(), second]) await plexus.state(kept(schema)).ready;
  };
  expect(await ignoredBy(new Plexus(), open)).toEqual(names);
});

test("a matched reply is decoded with the schema of its own question", async () => {
  const plexus = new Plexus();
  const reply = Buffer.from('{"a":1,"b":2}');
  plexus.react(Job, () => void plexus.transmitRaw(Done.name, reply));
  for (const [name, value] of [
    ["a", 1],
    ["b", 2],
  ]) {
    const answered = new Neuron("Done", brewery, jsonCodec(z.object({ [name]: z.number() })));
    const asked = plexus.ask(new Question(Job, answered), 0, { match: () => true });
    expect(await asked).toEqual({ [name]: value });
  }
  await plexus.close();
});

test.each(["reactant", "request handler"])(
  "close with lingerMs 0 does not wait for a %s under fake timers",
  async (what) => {
    const plexus = new Plexus();
    plexus.on("incident", () => {});
    await new Promise((started) => {
      const hang = () => new Promise(() => started(undefined));
      if (what === "reactant") {
        plexus.react(Job, hang);
        void plexus.transmit(Job, 1);
      } else {
        plexus.answer(new Question(Job, Done), hang);
        plexus.ask(new Question(Job, Done), 1).catch(() => {});
      }
    });
    vi.useFakeTimers();
    await expect(plexus.close({ lingerMs: 0 })).resolves.toBeUndefined();
  },
);
