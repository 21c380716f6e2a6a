/** Decides which `Fallback` an administrator may remove, although its adapter keeps it fresh. */
import type { Candidate } from "./current-value.ts";
import { fieldsOf } from "./device-states.ts";

export const fallbackTopic = "plexo.devices.Fallback.json";
export const leaseTopic = "plexo.devices.FallbackLease.json";
export const heldFallbackText = "a running controller's fallback cannot be removed";

const decoder = new TextDecoder();

/** Whether a fallback has been triggered, and its controller has not come back. */
export function isAbandoned(status: unknown, hasFreshLease: boolean): boolean {
  return (status === "fired" || status === "firing") && !hasFreshLease;
}

/** What an administrator must know about the removal of a fallback with this status. */
export function removalWarningOf(status: unknown): string | undefined {
  return status === "firing"
    ? "the device has not confirmed its fallback, and may still be running"
    : undefined;
}

export function fallbackOf({ entry }: Candidate): Readonly<Record<string, unknown>> {
  return fieldsOf(decoder.decode(entry.value));
}
