/**
 * Which rollups a reader in send order can use.
 *
 * In a log that has late readings, a reader decodes the parts with live messages from a NATS
 * stream, and those with a rollup of version 1 that late readings move into or across.
 */
import type { MonitorEvent } from "../../inspect/monitor/events.ts";
import type { Span } from "../file/periods.ts";
import type { RollupChoice } from "../file/types.ts";

/** Leaves out the parts with events beyond a span, since its ends may cut their runs. */
export function choiceWithin({ accepts, hasExtremes }: RollupChoice, span: Span): RollupChoice {
  return {
    accepts: (widthMs, times) =>
      times.firstMs >= span.fromMs && times.lastMs <= span.toMs && accepts(widthMs, times),
    hasExtremes,
  };
}

/** The runs of version 1 leave no room for late readings. */
export function isOfVersion1(rollup: readonly MonitorEvent[]): boolean {
  return rollup.some(
    (event) =>
      event.kind === "message" && event.skipped?.run && event.skipped.run.pauseMs === undefined,
  );
}
