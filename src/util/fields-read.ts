/** Finds the fields of a key by watching which ones its function reads. The result is sorted. */
export function fieldsReadBy(keyOf: (value: object) => unknown): readonly string[] {
  const fields = new Set<string>();
  const get = (_: object, name: string | symbol): string => {
    if (typeof name === "string" && name !== "toJSON") fields.add(name);
    return "";
  };
  try {
    keyOf(new Proxy({}, { get }));
  } catch {
    // The function needs a real value. The fields that it has read so far identify it.
  }
  return [...fields].sort();
}
