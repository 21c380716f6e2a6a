/** Collects the facts with which a plexus describes itself from its parts. */

import type { Counts } from "../core/stats.ts";
import type { AttachedGanglia } from "./attached-ganglia.ts";
import type { PlexusInternals } from "./internals.ts";
import type { IntrospectedPlexus } from "./network/introspection.ts";

/** @param own The facts that a subclass of the plexus can override. */
export function introspected(
  plexus: { readonly internals: PlexusInternals; statsOf(topic: string): Counts },
  ganglia: AttachedGanglia,
  own: Pick<IntrospectedPlexus, "receivers" | "answerTopic" | "hasPatterns">,
): IntrospectedPlexus {
  // The plexus creates some of its parts after this call.
  let internals: PlexusInternals | undefined;
  const parts = (): PlexusInternals => (internals ??= plexus.internals);
  return {
    ...own,
    synapses: () => parts().synapses.values(),
    keptCount: (topic) => parts().control.services?.kept.keptCount(topic) ?? 0,
    question: (topic) => parts().requests.questionOf(topic),
    patterns: () => ganglia.wantedPatterns(),
    requests: () => parts().requests.service?.stats(),
    isSecret: (topic) => parts().synapses.find(topic)?.neuron?.codec.isSecret === true,
    countsOf: (topic) => plexus.statsOf(topic),
  };
}
