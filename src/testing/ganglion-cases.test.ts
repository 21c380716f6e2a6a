/** The ganglion suite runs all its cases, and detects a ganglion that breaks its rules. */
import { expect, test } from "vitest";
import { allGanglia, pairCapabilities } from "../../test/support/conformance/subjects/ganglia.ts";
import type { MemoryGanglion } from "../../test/support/memory-ganglion.ts";
import { MemoryWorld } from "../../test/support/memory-world.ts";
import type { GanglionOptions } from "../ganglion/options.ts";
import { ganglionCases, ganglionCasesAlone, ganglionCasesFor } from "./ganglion-cases.ts";

test("every case is run on at least one ganglion", () => {
  const run = new Set(allGanglia.flatMap(({ capabilities }) => ganglionCasesAlone(capabilities)));
  expect(ganglionCases.filter((each) => !run.has(each)).map(({ name }) => name)).toEqual([]);
});

test("for every missing capability, a case proves what happens instead", () => {
  for (const need of new Set(ganglionCases.flatMap(({ needs = [] }) => needs))) {
    // Without vanishing peers there is nothing to prove instead.
    if (need === "peersVanish") continue;
    expect(ganglionCases.filter(({ lacks }) => lacks === need)).not.toHaveLength(0);
  }
});

test.each<[string, (ganglion: MemoryGanglion) => void]>([
  [
    "mute",
    (ganglion) => {
      ganglion.transduce = () => undefined;
    },
  ],
  [
    "deaf",
    (ganglion) => {
      const attach = ganglion.attach.bind(ganglion);
      ganglion.attach = (junction) => ({ ...attach(junction), want() {} });
    },
  ],
])("a ganglion that is %s inside a plexus fails the suite", async (_, spoil) => {
  class SpoiledWorld extends MemoryWorld {
    override async peer(options?: GanglionOptions): Promise<MemoryGanglion> {
      const ganglion = await super.peer(options);
      spoil(ganglion);
      return ganglion;
    }
  }
  const name = "every message arrives, and arrives once";
  const cases = ganglionCasesFor(pairCapabilities).filter((each) => each.name.endsWith(name));
  const outcomes = await Promise.allSettled(
    cases.map(({ run }) => run(new SpoiledWorld(pairCapabilities))),
  );
  expect(outcomes.map(({ status }) => status)).toEqual(["fulfilled", "rejected"]);
});
