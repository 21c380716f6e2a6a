/** Judges single payloads of the codecs that a JSON Schema describes. */
import type { Decoder, ObstacleFinder, Schema } from "../schema.ts";
import { changesAffecting } from "./affected-values.ts";
import { differenceOf } from "./meaning.ts";

/** The limit grows with the payload, so that no schema can make a small message expensive. */
const steps = { min: 10_000, perByte: 16, max: 1_000_000 };

/** Undefined for any other codec. @throws {Error} if the schemas cannot be compared. */
export function dataObstacleFinder(
  reader: Schema,
  writer: Schema,
  outer: Decoder,
): ObstacleFinder | undefined {
  const { dataIn } = reader;
  if (dataIn === undefined) return undefined;
  const difference = differenceOf(reader.text, writer.text);
  return (payload) => {
    const values = dataIn(outer, payload);
    const stepsMax = Math.min(steps.min + steps.perByte * payload.length, steps.max);
    return values.flatMap((value) => changesAffecting(difference, value, stepsMax / values.length));
  };
}
