/** Finds out why a program with a given type refuses a stored value. */
import type { SourceEntry } from "../../core/state.ts";
import type { ServedType } from "./served-type.ts";
import type { ReaderType, Verdicts } from "./verdicts.ts";

const reasonLengthMax = 300;

/** @returns Undefined if the reader takes the value, or if the server cannot tell. */
export async function objectionTo(
  { value, sender, details }: Pick<SourceEntry<Uint8Array>, "value" | "sender" | "details">,
  type: ServedType,
  { schema, schemaId: readerId }: ReaderType,
  verdicts: Verdicts,
): Promise<string | undefined> {
  const schemaId = details?.schemaId;
  if (schema === undefined || schemaId === readerId) return undefined;
  await verdicts.wait({ sender, schemaId }, true);
  const { payload, incident } = verdicts.readKept(value, schemaId);
  const misfit = await type.misfitOf(payload ?? value, schema);
  if (misfit !== undefined) return misfit;
  if (incident === undefined || payload !== undefined) return undefined;
  const reason = incident.message
    .replace(/^.*?: (?=at \/|the unit)/, "")
    .replaceAll("for the writer", "in the stored value")
    .replaceAll("for the reader", "in the program");
  return reason.slice(0, reasonLengthMax);
}
