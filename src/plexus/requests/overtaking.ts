/** Reports, once for each request type, that a reply has overtaken the messages of its handler. */

import type { PlexusSynapse } from "../plexus-synapse.ts";

const reported = new WeakSet<PlexusSynapse>();

/** @param synapse That of the request type. */
export function reportOvertaking(synapse: PlexusSynapse): void {
  if (reported.has(synapse)) return;
  reported.add(synapse);
  const { owner, topic } = synapse;
  const message =
    `a reply to ${topic} has overtaken messages that were published just before it, because they fill the connection; ` +
    "if the requester needs them first, send them as a streamed reply, or await plexus.flush() before you reply";
  owner.report({ kind: "slow-handler", message, topic, ganglion: owner.name });
}
