/** Reads the key of a request. */

import { decodeValue } from "../../core/class-values.ts";
import type { Impulse } from "../../core/impulse.ts";
import { keyInField } from "../../core/neuron.ts";
import type { Question } from "../../core/question.ts";
import { parseBoundedJson } from "../../util/bounded-json.ts";

/**
 * The key as a responder in another process decodes it; undefined if the question has none.
 * @throws {UsageError} if the value lacks it.
 */
export function keyOfRequest(
  question: Question,
  request: Impulse,
  value: unknown,
): string | undefined {
  if (question.keyField === undefined) return undefined;
  return question.keyOf(
    request.isConverted ? decodeValue(question.asked, new Uint8Array(request.bytes)) : value,
  );
}

/** For tools, which send bytes. Undefined if the key cannot be read; the responders then decide. */
export function keyInPayload({ topic, bytes }: Impulse, field: string): string | undefined {
  if (!topic.endsWith(".json")) return undefined;
  try {
    return keyInField(parseBoundedJson(new TextDecoder().decode(bytes)), field, topic);
  } catch {
    return undefined;
  }
}
