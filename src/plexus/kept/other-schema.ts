/** A plexus decodes the kept values of a topic once, with the codec of its first subscriber. */
import { ignoredOptionIncident } from "../../core/incident.ts";
import type { Neuron } from "../../core/neuron.ts";
import type { PlexusHost } from "../host.ts";

/** Reports that `later` gets the values that `first` decodes, if their schemas or classes differ, or only `later` is strict. */
export function reportOtherSchema(host: PlexusHost, first: Neuron, later: Neuron): void {
  const report = (option: string, difference: string): void => {
    const why =
      `an open subscription to these kept values ${difference}, and decodes them for all; ` +
      "use one neuron for the topic, or another plexus";
    const incident = ignoredOptionIncident(option, why);
    host.report({ topic: later.name, ganglion: host.plexus.name, ...incident });
  };
  if (later.mismatch === "strict" && first.mismatch !== "strict")
    report("mismatch", "is not strict");
  if (later.type !== undefined && later.type !== first.type)
    report("class of this neuron", "does not have this class");
  // A tool has no schema of its own.
  if (later.codec === first.codec || later.usesSentKeys) return;
  if (later.codec.schema?.text === first.codec.schema?.text) return;
  report("codec of this neuron", "has another schema");
}
