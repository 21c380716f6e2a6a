import { expect, test } from "vitest";
import { CountingCodec } from "../../test/support/counting-codec.ts";
import { incidentsOf, microtasks } from "../../test/support/notebook.ts";
import { Namespace } from "../core/namespace.ts";
import { Neuron } from "../core/neuron.ts";
import { Plexus } from "./plexus.ts";

const brewery = new Namespace("dev.brewery");

test("after a chain of reactants has used up the stack, all of them still work", async () => {
  await using plexus = new Plexus();
  const incidents = incidentsOf(plexus);
  const chain = Array.from(
    { length: 8_000 },
    (_, index) => new Neuron(`Stage${index}`, brewery, new CountingCodec()),
  );
  const heard = new Set<number>();
  for (const [index, neuron] of chain.entries()) {
    plexus.react(neuron, (text) => {
      heard.add(index);
      const next = chain[index + 1];
      if (text === "pass it on" && next !== undefined) void plexus.transmit(next, text);
    });
  }
  await plexus.transmit(chain[0] as Neuron<string>, "pass it on");
  // It was too deep, or this test shows nothing.
  expect(heard.size).toBeLessThan(chain.length);
  await microtasks();
  expect(incidents.some(({ cause }) => cause instanceof RangeError)).toBe(true);

  heard.clear();
  for (const neuron of chain) await plexus.transmit(neuron, "for you alone");
  expect(heard.size).toBe(chain.length);
});
