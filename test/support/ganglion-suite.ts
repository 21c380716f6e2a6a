/** Defines the ganglion suite as tests, for each subject. */
import { describe, expect, type TestOptions, test } from "vitest";
import {
  type Capabilities,
  type GanglionWorld,
  ganglionCasesAlone,
  ganglionCasesFor,
} from "../../src/testing/ganglion-cases.ts";
import { orderCases } from "./conformance/order-cases.ts";
import { allNeed, type Feature } from "./platform.ts";

export interface GanglionSubject {
  readonly name: string;
  readonly capabilities: Capabilities;
  /**
   * True if the subject differs from another one only in how its bytes travel, which a plexus does not
   * notice. Then the suite is not repeated inside a plexus. Default: false.
   */
  readonly isVariant?: boolean;
  /** True if a message can overtake one of another type from the same publisher. Default: false. */
  readonly reordersTypes?: boolean;
  /** What the system must have; without it the suite is skipped. */
  readonly needs?: Feature;
  /** Matches the cases whose rule is different for this subject. Its test file proves what holds instead. */
  readonly differsIn?: RegExp;
  /** Matches the only cases to run, for a variant whose whole suite would take too long. */
  readonly only?: RegExp;
  readonly makeWorld: (capabilities: Capabilities) => GanglionWorld | Promise<GanglionWorld>;
}

/** Defines the suite as tests, with the options of vitest for all of them. */
export function testGanglia(subjects: readonly GanglionSubject[], options: TestOptions = {}): void {
  describe.each(subjects)("$name", options, (subject) => {
    const { capabilities, isVariant, needs, differsIn, only, makeWorld } = subject;
    if (needs !== undefined) allNeed(needs);
    const isOrdered = capabilities.ordered && capabilities.carriesTalk && !subject.reordersTypes;
    const casesFor = isVariant === true ? ganglionCasesAlone : ganglionCasesFor;
    const cases = [...casesFor(capabilities), ...(isOrdered ? orderCases : [])]
      .filter(({ name }) => differsIn?.test(name) !== true && only?.test(name) !== false)
      .map((each) => [each.name, each.run] as const);
    test.each(cases)("%s", async (_, run) => {
      const world = await makeWorld(capabilities);
      try {
        await expect(run(world)).resolves.toBeUndefined();
      } finally {
        await world.close();
      }
    });
  });
}
