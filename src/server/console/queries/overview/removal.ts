/** Lists what the Remove button of a card offers. */
import type { NamedValue, OverviewRow, Removal } from "../../api.ts";
import { rowsMax } from "../../calls.ts";
import type { Link } from "./current.ts";

/** Undefined if the card has no stale value. */
export function removalOf(
  rows: readonly OverviewRow[],
  links: readonly Link[],
  durableTopics: ReadonlySet<string>,
): Removal | undefined {
  // A value that only links devices has no row of its own.
  const all = [
    ...rows.filter(
      (row) =>
        !links.some(
          ({ placeholder }) => placeholder.topic === row.topic && placeholder.field === row.field,
        ),
    ),
    ...links.map(({ placeholder }) => ({ ...placeholder, name: "List of devices" })),
  ];
  if (!all.some(({ stale }) => stale)) return undefined;
  return {
    stale: valuesOf(all.filter(({ topic, stale }) => stale && !durableTopics.has(topic))),
    settings: valuesOf(all.filter(({ topic }) => durableTopics.has(topic))),
  };
}

/** A value with several rows is named after the first. */
function valuesOf(rows: readonly OverviewRow[]): NamedValue[] {
  const values = new Map<string, NamedValue>();
  for (const { topic, key, name, text, unit = "", hasValue } of rows) {
    const id = JSON.stringify([topic, key]);
    const label = hasValue ? `${name}: ${text} ${unit}`.trim() : name;
    if (!values.has(id)) values.set(id, { topic, key, label });
  }
  return [...values.values()].slice(0, rowsMax);
}
