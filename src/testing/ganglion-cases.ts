/**
 * The conformance suite for ganglia (transports), as a list of cases for any test runner:
 *
 *     for (const { name, run } of ganglionCasesFor(capabilities)) {
 *       test(name, async () => {
 *         const world = await makeWorld();
 *         try {
 *           await run(world);
 *         } finally {
 *           await world.close();
 *         }
 *       });
 *     }
 */
import type { Capabilities, GanglionCase, GanglionWorld } from "./ganglion/case.ts";
import { deliveryCases } from "./ganglion/delivery-cases.ts";
import { failureCases } from "./ganglion/failure-cases.ts";
import { keptCases } from "./ganglion/kept-cases.ts";
import { lifecycleCases } from "./ganglion/lifecycle-cases.ts";
import { metadataCases } from "./ganglion/metadata-cases.ts";
import { networkCases } from "./ganglion/network-cases.ts";
import { inPlexus, PlexusWorld } from "./ganglion/plexus-world.ts";
import { readinessCases } from "./ganglion/readiness-cases.ts";
import { requestCases } from "./ganglion/request-cases.ts";
import { slowReactantCases } from "./ganglion/slow-reactant-cases.ts";
import { subscriptionCases } from "./ganglion/subscription-cases.ts";

export type { Capabilities, GanglionCase, GanglionWorld } from "./ganglion/case.ts";

/** All cases of the suite; `ganglionCasesFor` picks those that a ganglion has to pass. */
export const ganglionCases: readonly GanglionCase[] = [
  ...deliveryCases,
  ...metadataCases,
  ...keptCases,
  ...requestCases,
  ...networkCases,
  ...subscriptionCases,
  ...failureCases,
  ...slowReactantCases,
  ...readinessCases,
  ...lifecycleCases,
];

/**
 * Returns the cases that a ganglion with these capabilities has to pass: once alone, and once
 * inside a plexus, which uses other methods of the ganglion.
 */
export function ganglionCasesFor(capabilities: Capabilities): GanglionCase[] {
  const inside = ganglionCasesAlone(inPlexus(capabilities));
  return [
    ...ganglionCasesAlone(capabilities),
    ...inside.map(({ name, run }) => ({
      name: `in a plexus: ${name}`,
      run: async (world: GanglionWorld) => run(new PlexusWorld(world)),
    })),
  ];
}

/** Returns the cases that the ganglion has to pass without a plexus. */
export function ganglionCasesAlone(capabilities: Capabilities): GanglionCase[] {
  return ganglionCases.filter(
    ({ needs = [], lacks }) =>
      needs.every((each) => capabilities[each]) && (lacks === undefined || !capabilities[lacks]),
  );
}
