import { expect, test } from "vitest";
import { jsonCodec } from "../../../src/codec/json.ts";
import { Namespace } from "../../../src/core/namespace.ts";
import { Neuron } from "../../../src/core/neuron.ts";
import { PairGanglion } from "../../../src/ganglion/pair/index.ts";
import { openGanglion } from "../../../src/plexus/open-ganglion.ts";
import { openPair, openPlexus } from "../../support/joined.ts";

const Note = new Neuron("Note", new Namespace("dev"), jsonCodec());

/** The code of the first incident that has one. */
function codeAt(plexus) {
  return new Promise((resolve) => {
    plexus.on("incident", ({ code }) => code && resolve(code));
  });
}

test("a full reactant queue has a code", async () => {
  const plexus = openPlexus({ lingerMs: 0 });
  const code = codeAt(plexus);
  const queue = { limit: 1, policy: "drop-newest" };
  plexus.react(Note, () => new Promise(() => {}), { queue });
  for (const each of [1, 2, 3]) await plexus.transmit(Note, each);
  expect(await code).toBe("reactant-queue");
});

test("a taken pair, a taken port and an absent peer have codes", async () => {
  const [near, far] = await openPair();
  const [cellar, office] = [near, far].map((each) => openPlexus({ ganglia: [each] }));
  const refusal = codeAt(cellar);
  await cellar.ready(Note);
  const third = openPlexus({ ganglia: [await openGanglion(far.name)] });
  expect([await codeAt(third), await refusal]).toEqual(["pair-taken", "pair-taken"]);
  const rival = openPlexus({ ganglia: [new PairGanglion({ bind: near.address })] });
  expect(await codeAt(rival)).toBe("address-in-use");
  const absence = codeAt(office);
  await cellar.close();
  expect(await absence).toBe("cannot-connect");
});
