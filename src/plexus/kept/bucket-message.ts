import { Impulse } from "../../core/impulse.ts";
import { type Origin, originOfText } from "../../core/impulse-id.ts";
import { metadataOf } from "../../core/metadata-fields.ts";
import { decodeFields } from "../../protocol/compact/fields.ts";
import type { CachedValue } from "../../protocol/kept/topic-cache.ts";

/** The message with which a cached value is written to a bucket again. */
export function bucketMessageOf(topic: string, value: CachedValue, sender: Origin): Impulse {
  const fields = decodeFields(value.fields);
  // The copies of a record take their id from its entry.
  const [origin, sequence] = (value.writer && fields.durableId?.split(".")) || [];
  const label = origin
    ? { ...originOfText(origin), sequence: Number(sequence), hops: 0 }
    : sender.label(value.sequence);
  return Impulse.ofBytes(topic, value.payload, undefined, label, metadataOf(fields));
}
