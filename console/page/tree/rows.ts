/** The tree as a flat list, which can be virtualised. */
import type { TreeType } from "../../../src/server/console/api.ts";

export type Row = {
  readonly id: string;
  /** Among its siblings, from 0. */
  readonly position: number;
  readonly siblingCount: number;
  /** Undefined if it has no children. */
  readonly isOpen?: boolean | undefined;
} & (
  | { readonly kind: "group"; readonly namespace: string; readonly typeCount: number }
  | { readonly kind: "type" | "key"; readonly type: TreeType; readonly key?: string }
);

export const levels = { group: 1, type: 2, key: 3 } as const;

export function rowId(topic: string, key?: string): string {
  return JSON.stringify([topic, key]);
}

/** Only the selected type shows its keys. `closed` has the ids of the rows that the user closed. */
export function flatten(
  types: readonly TreeType[],
  closed: ReadonlySet<string>,
  selected: { readonly topic: string; readonly keys: readonly string[] } | undefined,
): Row[] {
  const groups = new Map<string, TreeType[]>();
  for (const type of types) {
    const members = groups.get(type.namespace);
    if (members === undefined) groups.set(type.namespace, [type]);
    else members.push(type);
  }
  const typeRows = (type: TreeType, position: number, { length }: readonly TreeType[]): Row[] => {
    const id = rowId(type.topic);
    const keys = type.topic === selected?.topic && !closed.has(id) ? selected.keys : [];
    const isOpen = type.keyCount > 0 ? keys.length > 0 : undefined;
    return [
      { kind: "type", id, type, position, siblingCount: length, isOpen },
      ...keys.map(
        (key, index): Row => ({
          kind: "key",
          id: rowId(type.topic, key),
          type,
          key,
          position: index,
          siblingCount: keys.length,
        }),
      ),
    ];
  };
  return [...groups].flatMap(([namespace, members], position): Row[] => {
    const id = JSON.stringify(namespace);
    const isOpen = !closed.has(id);
    return [
      {
        kind: "group",
        id,
        namespace,
        typeCount: members.length,
        position,
        siblingCount: groups.size,
        isOpen,
      },
      ...(isOpen ? members.flatMap(typeRows) : []),
    ];
  });
}
