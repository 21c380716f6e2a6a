import { Plexus } from "plexo";
import { PairGanglion } from "plexo/pair";
import { expect, test } from "vitest";
import { openPlexus } from "../../support/joined.ts";
import { memoryPair } from "../../support/memory-ganglion.ts";
import { textNeuron } from "../../support/neurons.ts";
import { outcomeOf } from "../../support/notebook.ts";

test("the readiness of a plexus is refused if an external ganglion cannot be opened, also in a plexus inside", async () => {
  const text = textNeuron();
  const plexus = openPlexus();
  const taken = new PairGanglion({ bind: { host: "127.0.0.1", port: 0 } });
  await taken.opened;
  const bad = new PairGanglion({ bind: taken.address });
  plexus.infuse(new Plexus({ ganglia: [bad] }));
  await expect(plexus.ready(text)).rejects.toThrow(/EADDRINUSE/);
  await expect(plexus.ready(text, { receivers: 1 })).rejects.toThrow(/EADDRINUSE/);
  // With a number, another ganglion is enough.
  const [near, far] = memoryPair();
  plexus.infuse(near);
  await plexus.ready(text, { receivers: 1 });
  far.cut();
  const outer = new Plexus({ ganglia: [plexus] });
  expect(await outcomeOf(outer.ready(text, { receivers: 1 }))).toBe("pending");
  near.join(far);
  await expect(plexus.ready(text, { receivers: 2 })).rejects.toThrow(/EADDRINUSE/);
  await taken.close();
});
