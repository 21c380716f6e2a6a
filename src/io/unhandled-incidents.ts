/** Publishes incidents that have no listener, on a diagnostics channel or as process warnings. */
import type { Channel } from "node:diagnostics_channel";
import { RepeatSuppressor } from "../util/text/repeat-suppressor.ts";

/**
 * The `node:diagnostics_channel` channel, whose subscribers get the `Incident`; undefined in a
 * browser. It is loaded at the first incident, because a browser bundle cannot import the module.
 */
let incidents: Channel | undefined;

const warningIntervalMs = 1_000;
let repeats = new RepeatSuppressor();
let nextWarningMs = 0;
let suppressedCount = 0;

/** An incident as a warning. */
export interface Warning {
  readonly kind: string;
  readonly code: string | undefined;
  /** Equal for warnings of one kind that repeat each other. */
  readonly subject: string;
  readonly text: string;
  /** Printed below the text, unless empty. */
  readonly detail: string;
}

/**
 * Publishes to the channel `plexo:incident`. If the channel has no subscriber, emits a process
 * warning, or a console warning in a browser: at once for a new incident, and at most once a second
 * for repeats. All plexuses in the process share this rate limit, as they share the process's
 * warnings.
 */
export function publishUnhandled(message: unknown, warning: () => Warning): void {
  incidents ??= globalThis.process
    ?.getBuiltinModule?.("node:diagnostics_channel")
    ?.channel("plexo:incident");
  if (incidents?.hasSubscribers) {
    incidents.publish(message);
    return;
  }
  const { kind, code, subject, text, detail } = warning();
  const nowMs = performance.now();
  if (!repeats.isNew(kind, subject) && nowMs < nextWarningMs) {
    suppressedCount += 1;
    return;
  }
  nextWarningMs = nowMs + warningIntervalMs;
  const more = suppressedCount === 0 ? "" : ` (and ${suppressedCount} more since the last warning)`;
  suppressedCount = 0;
  warn(text + more, detail, code === undefined ? kind : `${kind} ${code}`);
}

/** Forgets earlier warnings, for tests that share a process. */
export function resetWarnings(): void {
  repeats = new RepeatSuppressor();
  nextWarningMs = 0;
  suppressedCount = 0;
}

/** @param code Node prints it in brackets. */
export function warn(text: string, detail = "", code?: string): void {
  const type = "PlexoIncident";
  if (globalThis.process?.emitWarning !== undefined) {
    process.emitWarning(text, {
      type,
      ...(code && { code }),
      ...(detail === "" ? {} : { detail }),
    });
  } else {
    const label = code === undefined ? "" : `[${code}] `;
    console.warn(`${type}: ${label}${text}${detail === "" ? "" : `\n${detail}`}`);
  }
}
