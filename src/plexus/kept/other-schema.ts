/** A plexus decodes the kept values of a topic once, with the codec of its first subscriber. */
import { ignoredOptionIncident } from "../../core/incident.ts";
import type { Neuron } from "../../core/neuron.ts";
import type { PlexusHost } from "../host.ts";

/** Reports that `later` gets the values that `first` decodes, if their schemas differ. */
export function reportOtherSchema(host: PlexusHost, first: Neuron, later: Neuron): void {
  // A tool has no schema of its own.
  if (later.codec === first.codec || later.usesSentKeys) return;
  if (later.codec.schema?.text === first.codec.schema?.text) return;
  const why =
    "an open subscription to these kept values has another schema, and decodes them for all; " +
    "use one neuron for the topic, or another plexus";
  const incident = ignoredOptionIncident("codec of this neuron", why);
  host.report({ topic: later.name, ganglion: host.plexus.name, ...incident });
}
