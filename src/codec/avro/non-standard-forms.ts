/**
 * The non-standard canonical forms that other Avro libraries compute for schemas with logical
 * types. The specification omits logical types, but a message carries the fingerprint that its
 * writer computed.
 */
import type { AvroSchema } from "./library.ts";

type Part = Readonly<Record<string, unknown>>;

/** Returns the attributes of a logical type that a library keeps in the canonical form. */
type KeptAttributes = (given: Part) => object;

const keptByLibrary: readonly KeptAttributes[] = [
  // Go's hamba/avro 2.31 keeps all attributes.
  ({ logicalType, precision, scale }) => ({
    logicalType,
    ...(precision === undefined ? {} : { precision }),
    ...(typeof scale === "number" && scale > 0 ? { scale } : {}),
  }),
  // Rust's apache-avro 0.17 to 0.23 wraps the type in an object, and keeps a decimal's precision
  // and scale.
  ({ precision, scale = 0 }) => (precision === undefined ? {} : { precision, scale }),
];

/**
 * @param canonical The canonical form of `given`.
 * @returns An empty list if `given` has no logical types.
 */
export function nonStandardFormsOf(canonical: unknown, given: AvroSchema): readonly string[] {
  if (!JSON.stringify(given).includes('"logicalType"')) return [];
  return keptByLibrary.map((keptAttributes) =>
    JSON.stringify(formOf(canonical, given, keptAttributes)),
  );
}

/** Walks the canonical and the original schema side by side. */
function formOf(canonical: unknown, given: unknown, keptAttributes: KeptAttributes): unknown {
  if (Array.isArray(canonical) && Array.isArray(given)) {
    return canonical.map((each, index) => formOf(each, given[index], keptAttributes));
  }
  if (typeof given !== "object" || given === null) return canonical;
  const part = given as Part;
  if (typeof part["type"] === "object") return formOf(canonical, part["type"], keptAttributes);
  const own = "logicalType" in part ? keptAttributes(part) : undefined;
  if (typeof canonical !== "object" || canonical === null) {
    return own === undefined ? canonical : { type: canonical, ...own };
  }
  const form = { ...canonical, ...own } as Part;
  const { fields } = form;
  if (Array.isArray(fields) && Array.isArray(part["fields"])) {
    const givenFields = part["fields"] as readonly Part[];
    return {
      ...form,
      fields: (fields as readonly Part[]).map((field, index) => ({
        ...field,
        type: formOf(field["type"], givenFields[index]?.["type"], keptAttributes),
      })),
    };
  }
  for (const name of ["items", "values"]) {
    if (name in form) return { ...form, [name]: formOf(form[name], part[name], keptAttributes) };
  }
  return form;
}
