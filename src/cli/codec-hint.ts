/** Finds topics to listen to that probably match nothing: those of MQTT, and those that end in no codec. */
import { codecNameOf, isKnownCodec, ownTopicOf } from "./payload.ts";

/**
 * Undefined if the topic looks right. Only a hint, because a custom codec may have any name.
 * @param isWhole True where no pattern may be proposed.
 */
export function codecHint(topic: string, isWhole = false): string | undefined {
  if (isKnownCodec(codecNameOf(topic))) return undefined;
  const own = ownTopicOf(topic);
  const wider = widerThan(own) ?? own;
  const proposal = isWhole ? wider.replace(/>$/, "json") : wider;
  if (own !== topic) {
    return `${topic} is written as in MQTT; here dots separate, and the wildcards are * and >; did you mean "${proposal}"?`;
  }
  if (proposal === topic) return undefined;
  return `${topic} does not end in a known codec, such as json; did you mean "${proposal}"?`;
}

/** A pattern for all codecs; undefined if `topic` ends in one, or in a wildcard for it. */
function widerThan(topic: string): string | undefined {
  const last = codecNameOf(topic);
  if (last === ">" || isKnownCodec(last)) return undefined;
  // After a type, `*` means any codec. By convention types are capitalised, and namespaces are not.
  if (last === "*" && !/(^|\.)\p{Ll}[^.]*\.\*$/u.test(topic)) return undefined;
  return `${last === "*" ? topic.slice(0, -1) : `${topic}.`}>`;
}
