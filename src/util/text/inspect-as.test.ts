import { inspect } from "node:util";
import { expect, test } from "vitest";
import { stringCodec } from "../../codec/string.ts";
import { Impulse } from "../../core/impulse.ts";
import { Namespace } from "../../core/namespace.ts";
import { Neuron } from "../../core/neuron.ts";
import { InprocGanglion } from "../../ganglion/inproc.ts";
import { Plexus } from "../../plexus/plexus.ts";

const Ale = new Neuron("Ale", new Namespace("dev"), stringCodec);

test("a plexus is printed with its ganglia and its topics", () => {
  const plexus = new Plexus({ name: "bar", ganglia: [new InprocGanglion({ name: "cellar" })] });
  plexus.react(Ale, () => {});
  expect(inspect(plexus)).toBe(
    "Plexus {\n  name: 'bar',\n  topics: [ 'dev.Ale.string_UTF-8' ],\n  ganglia: [ 'cellar' ]\n}",
  );
  expect(inspect({ a: { b: { c: plexus } } })).toContain("[Plexus]");
  expect(inspect(Plexus.prototype)).toContain("{}");
});

test("an impulse is printed with its properties, without being decoded", async () => {
  const plexus = new Plexus();
  const seen: Impulse[] = [];
  plexus.reactRaw(Ale, (_bytes, impulse) => void seen.push(impulse));
  await plexus.transmit(Ale, "amber");
  expect(inspect(seen[0])).toBe("Impulse { topic: 'dev.Ale.string_UTF-8' }");
});

test("an impulse with notes is printed as one, too", () => {
  const impulse = Impulse.ofBytes(Ale, new Uint8Array(), undefined, undefined, { sentAtMs: 0 });
  expect(inspect(impulse)).toBe(
    "Impulse { topic: 'dev.Ale.string_UTF-8', sentAt: 1970-01-01T00:00:00.000Z }",
  );
});
