/** The short text of a value: its main field, or why there is none. */
import type { RowSummary, ValueEntry } from "../api.ts";
import { formatLine, formatNumber, formatRoughBytes } from "../format.ts";
import type { StoredMessage } from "../history/chunk.ts";
import { isTooLargeUnpacked } from "../history/decoding.ts";
import type { FieldNode } from "../history/field.ts";
import type { Reading } from "../history/line.ts";
import { unitMemberOf } from "../history/plots.ts";
import { memberOf } from "../history/schema-hints.ts";
import type { Series } from "../history/series.ts";
import type { TypeHistory } from "../history/type-history.ts";
import { isHuge } from "./content.ts";
import { steadyTextOf } from "./decimals.ts";
import { rankedFields, statesOf, unitOf } from "./fields.ts";

export type Summary = Pick<RowSummary, "text" | "unit" | "tone"> & Pick<ValueEntry, "exactText">;

const absent: Summary = { text: "–", tone: "note" };

/** @param path A plotted field to show instead of the main one. */
export function summaryOf(
  type: TypeHistory,
  reading: Reading,
  atMs: number,
  path?: string,
): Summary {
  const { message } = reading;
  const chosen = rankedFields(type).plotted.find((field) => field.path === path);
  if (path !== undefined && chosen === undefined) return absent;
  if (message === undefined) return summaryFromPlot(type, reading, atMs, chosen);
  const size = formatRoughBytes(message.byteCount);
  const { decoding } = message.format;
  if (type.codec.isEncrypted) return { text: `encrypted, ${size}`, tone: "note" };
  if (decoding === undefined) return { text: `no schema, ${size}`, tone: "note" };
  if (decoding.decoder === undefined || isHuge(message)) return { text: size, tone: "note" };
  try {
    const value = decoding.decoder.toValue(message.payload);
    if (chosen !== undefined) return summaryOfField(type, reading, value, chosen) ?? absent;
    return summaryOfValue(type, reading, value) ?? summaryOfJson(message);
  } catch (error) {
    if (isTooLargeUnpacked(error)) return { text: `compressed, ${size}`, tone: "note" };
    // The list of messages shows the reason.
    return { text: `undecodable, ${size}`, tone: "problem" };
  }
}

function summaryOfValue(type: TypeHistory, reading: Reading, value: unknown): Summary | undefined {
  const { shown, plotted } = rankedFields(type);
  // Another sender's schema, or an optional field, may lack the first choice.
  for (const field of shown === undefined ? [] : [shown, ...plotted]) {
    const summary = summaryOfField(type, reading, value, field);
    if (summary !== undefined) return summary;
  }
  return undefined;
}

/** Undefined if the value lacks the field. */
export function summaryOfField(
  type: TypeHistory,
  { message, track }: Reading,
  value: unknown,
  field: FieldNode,
): Summary | undefined {
  const member = field.names.reduce(memberOf, value);
  if (member === null) return { text: "no value", tone: "note" };
  const schema = message?.format.schema;
  const unitMember = unitMemberOf(field.parent?.names.reduce(memberOf, value));
  const unit = field.variantUnitOf(schema?.hints, value) ?? unitMember;
  const series = track?.series[field.index];
  return summaryOfMember(type, field, member, unitOf(type, field, schema, unit), series);
}

function summaryOfMember(
  type: TypeHistory,
  field: FieldNode,
  member: unknown,
  unit: string | undefined,
  series: Series | undefined,
): Summary | undefined {
  if (typeof member === "boolean") {
    const states = field.kind === "boolean" ? statesOf(type, field) : undefined;
    return { text: states?.[Number(member)] ?? String(member), tone: "value" };
  }
  const isQuoted = field.kind === "number" && typeof member === "string" && /^-?\d+$/.test(member);
  if (typeof member === "string" && !isQuoted) return { text: formatLine(member), tone: "value" };
  if (typeof member !== "number" && typeof member !== "bigint" && !isQuoted) return undefined;
  // Decoding may have changed the last digits of a larger number.
  const isExact = typeof member !== "number" || Math.abs(member) <= Number.MAX_SAFE_INTEGER;
  return {
    text: series ? steadyTextOf(Number(member), series) : formatNumber(Number(member)),
    ...(unit !== undefined && { unit }),
    ...(isExact && { exactText: formatLine(String(member)) }),
    tone: "value",
  };
}

function summaryOfJson({ format, payload }: StoredMessage): Summary {
  return {
    text: formatLine(format.decoding?.decoder?.toJson(payload) ?? ""),
    tone: "value",
  };
}

/** Plots reach further back than messages do. */
function summaryFromPlot(
  type: TypeHistory,
  { track }: Reading,
  atMs: number,
  chosen: FieldNode | undefined,
): Summary {
  const missing = { text: "no longer stored", tone: "note" } as const;
  const field = chosen ?? rankedFields(type).plotted[0];
  const series = field && track?.seriesAt(field.index, atMs);
  const value = series?.valueAt(atMs);
  if (field === undefined || value === undefined) return missing;
  const member = field.kind === "state" ? field.states[value] : value;
  const unit = unitOf(type, field, track?.origin.schema, series?.unit);
  return (
    summaryOfMember(type, field, field.kind === "boolean" ? value === 1 : member, unit, series) ??
    missing
  );
}
