import { expect, test } from "vitest";
import { jsonCodec } from "../../../src/codec/json.ts";
import { Namespace } from "../../../src/core/namespace.ts";
import { Neuron } from "../../../src/core/neuron.ts";
import { untilChanged } from "../../../src/testing/ganglion/until-changed.ts";
import { makeLatch } from "../../../src/util/waiting/latch.ts";
import { openPair, openPlexus } from "../../support/joined.ts";

const home = new Namespace("dev.home");
const Door = new Neuron("Door", home, jsonCodec(), { keep: ({ name }) => name });

test("a busy reactant gets what still holds when its turn comes", async () => {
  const [near, far] = await openPair();
  const hall = openPlexus({ ganglia: [near] });
  for (const name of ["a", "b", "c"]) await hall.transmit(Door, { name, isOpen: false });
  const panel = openPlexus({ ganglia: [far] });
  const state = panel.state(Door);
  await state.ready;
  const busy = makeLatch();
  const [log, over] = [[], makeLatch()];
  panel.react(
    Door,
    async ({ name, isOpen }) => {
      log.push(`${name} ${isOpen}`);
      if (log.length === 1) await busy.opened;
      if (name === "c" && isOpen) over.open();
    },
    { kept: true },
  );
  await expect.poll(() => log).toEqual(["a false"]);
  hall.withdraw(Door, "b");
  await hall.transmit(Door, { name: "c", isOpen: true });
  await untilChanged(state, () => state.entry("c").value.isOpen && state.entry("b") === undefined);
  busy.open();
  await over.opened;
  expect(log).toEqual(["a false", "c true"]);
});
