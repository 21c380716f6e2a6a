/**
 * Hints for topics that probably match nothing: MQTT-style topics, and topics that lack a codec.
 */
import { codecNameOf, isKnownCodec, topicFromMqtt } from "../payload/payload-text.ts";

/**
 * Returns undefined if the topic looks right. This is only a hint, because a custom codec may have
 * any name.
 * @param isWhole True if the command needs a full topic, so that no pattern may be suggested.
 */
export function topicHint(topic: string, isWhole = false): string | undefined {
  if (isKnownCodec(codecNameOf(topic))) return undefined;
  const own = topicFromMqtt(topic);
  const wider = widerThan(own) ?? own;
  const proposal = isWhole ? wider.replace(/>$/, "json") : wider;
  if (own !== topic) {
    return `${topic} is written as in MQTT; here dots separate, and the wildcards are * and >; did you mean "${proposal}"?`;
  }
  if (proposal === topic) return undefined;
  return `${topic} does not end in a known codec, such as json; did you mean "${proposal}"?`;
}

/**
 * Widens `topic` to a pattern for all codecs; undefined if it already ends in a codec or a wildcard
 * for one.
 */
function widerThan(topic: string): string | undefined {
  const last = codecNameOf(topic);
  if (last === ">" || isKnownCodec(last)) return undefined;
  // After a type, `*` means any codec. By convention types are capitalised, and namespaces are not.
  if (last === "*" && !/(^|\.)\p{Ll}[^.]*\.\*$/u.test(topic)) return undefined;
  return `${last === "*" ? topic.slice(0, -1) : `${topic}.`}>`;
}
