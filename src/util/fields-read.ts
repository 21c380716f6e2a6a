/**
 * Finds the fields of a key by watching which ones its function reads. A nested field is named by its
 * path, such as `probe.id`. The result is sorted.
 */
export function fieldsReadBy(keyOf: (value: object) => unknown): readonly string[] {
  const fields = new Set<string>();
  const watched = (path: string, parent: string, isMethod = false): object =>
    new Proxy(isMethod ? () => {} : {}, {
      get(_, name) {
        if (name === Symbol.toPrimitive) return () => "";
        if (typeof name !== "string" || name === "toJSON" || name === "constructor")
          return undefined;
        const inner = path === "" ? name : `${path}.${name}`;
        fields.delete(path);
        fields.add(inner);
        return watched(
          inner,
          path,
          path !== "" &&
            (name in String.prototype ||
              name in Number.prototype ||
              name in Date.prototype ||
              name === "join"),
        );
      },
      // It was a method of the field.
      apply() {
        fields.delete(path);
        fields.add(parent);
        return "";
      },
    });
  try {
    keyOf(watched("", ""));
  } catch {
    // The function needs a real value. The fields that it has read so far identify it.
  }
  return [...fields].filter(Boolean).sort();
}
