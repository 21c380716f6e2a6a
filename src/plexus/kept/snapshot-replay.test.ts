import { expect, test } from "vitest";
import { openPair, openPlexus } from "../../../test/support/joined.ts";
import { jsonCodec } from "../../codec/json.ts";
import { Namespace } from "../../namespace.ts";
import { Neuron } from "../../neuron.ts";
import { changed } from "../../testing/ganglion/changed.ts";
import { makeGate } from "../../waiting/gate.ts";

const home = new Namespace("dev.home");
const Door = new Neuron("Door", home, jsonCodec(), { keep: ({ name }) => name });

test("a busy reactant gets what still holds when its turn comes", async () => {
  const [near, far] = await openPair();
  const hall = openPlexus({ ganglia: [near] });
  for (const name of ["a", "b", "c"]) await hall.transmit(Door, { name, isOpen: false });
  const panel = openPlexus({ ganglia: [far] });
  const state = panel.state(Door);
  await state.ready;
  const busy = makeGate();
  const [log, over] = [[], makeGate()];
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
  await changed(state, () => state.get("c").isOpen && state.get("b") === undefined);
  busy.open();
  await over.opened;
  expect(log).toEqual(["a false", "c true"]);
});
