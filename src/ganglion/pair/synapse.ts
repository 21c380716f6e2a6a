/** The per-topic state of a pair. */
import type { CompactTopic } from "../../protocol/compact/topic.ts";
import { EnvelopeSynapse } from "../wire/envelope-synapse.ts";

export class PairSynapse extends EnvelopeSynapse {
  /** Created for the first message in the compact form. */
  compact: CompactTopic | undefined = undefined;
}
