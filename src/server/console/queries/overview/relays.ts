/** Who may switch an entity, and what has gone wrong with its commands. */
import {
  fallbackTopic,
  isAbandoned,
  leaseTopic,
  removalWarningOf,
} from "../../../catalog/fallbacks.ts";
import type { NamedValue, OverviewRow, SwitchCommand } from "../../api.ts";
import { clip } from "../../format.ts";
import { memberOf } from "../../history/schema-hints.ts";
import type { Context } from "../context.ts";
import { type Current, currentValues, textIn } from "./current.ts";

/** An entity under a `FailSafe` gets no command, because its controller would undo it. */
export function controlOf(
  context: Context,
  entity: string,
  command: SwitchCommand | undefined,
): Pick<OverviewRow, "command" | "note" | "warning"> {
  const value = freshFallbackOf(context, entity);
  if (value === undefined) return { command };
  const status = textIn(value, "status");
  const reason = clip(textIn(value, "reason") ?? "no reason given", 300);
  const isResting = memberOf(value, "isResting") === true;
  if (status === "fired") {
    const warning = `fail-safe has fired: ${reason}`;
    return isResting ? { note: "resting", warning } : { command, warning };
  }
  if (status === "firing") return { warning: `fail-safe is firing: ${reason}` };
  const lease = leaseOf(context, value);
  const controller = context.nameOf(lease?.reading.source.sender.id) ?? "a program";
  const note = `${controller} controls it${isResting ? "; resting" : ""}`;
  if (memberOf(value, "isDiffering") === true) return { note, warning: reason };
  return status === "armed" ? { note } : { note, warning: `fail-safe is not armed: ${reason}` };
}

/** Undefined unless the entity has a fallback that an administrator may remove. */
export function abandonedFallbackOf(
  context: Context,
  entity: string,
  { name, isOn }: OverviewRow,
): NamedValue | undefined {
  const value = freshFallbackOf(context, entity);
  if (value === undefined) return undefined;
  const status = textIn(value, "status");
  const lease = leaseOf(context, value);
  if (!isAbandoned(status, lease !== undefined && lease.reading.problem === undefined))
    return undefined;
  // After a fallback has fired, a person or a power cut can start the device again.
  const warning = removalWarningOf(status) ?? (isOn ? "the device is on, and stays on" : undefined);
  return { topic: fallbackTopic, key: entity, label: name, warning };
}

function freshFallbackOf(context: Context, entity: string): unknown {
  const [fallback] = currentValues(context, fallbackTopic, entity);
  return fallback?.reading.problem === undefined ? fallback?.value : undefined;
}

function leaseOf(context: Context, fallback: unknown): Current | undefined {
  const [lease] = currentValues(context, leaseTopic, textIn(fallback, "lease") ?? "");
  return lease;
}
