/** Who may switch an entity, and what has gone wrong with its commands. */
import type { OverviewRow, SwitchCommand } from "../../api.ts";
import { clip } from "../../format.ts";
import { memberOf } from "../../history/schema-hints.ts";
import type { Context } from "../context.ts";
import { currentValues, textIn } from "./current.ts";

/** An entity under a `FailSafe` gets no command, because its controller would undo it. */
export function controlOf(
  context: Context,
  entity: string,
  command: SwitchCommand | undefined,
): Pick<OverviewRow, "command" | "note" | "warning"> {
  const [fallback] = currentValues(context, "plexo.devices.Fallback.json", entity);
  if (fallback === undefined || fallback.reading.problem !== undefined) return { command };
  const { value } = fallback;
  const status = textIn(value, "status");
  const reason = clip(textIn(value, "reason") ?? "no reason given", 300);
  const isResting = memberOf(value, "isResting") === true;
  if (status === "fired") {
    const warning = `fail-safe has fired: ${reason}`;
    return isResting ? { note: "resting", warning } : { command, warning };
  }
  if (status === "firing") return { warning: `fail-safe is firing: ${reason}` };
  const leaseKey = textIn(value, "lease") ?? "";
  const [lease] = currentValues(context, "plexo.devices.FallbackLease.json", leaseKey);
  const controller = context.nameOf(lease?.reading.source.sender.id) ?? "a program";
  const note = `${controller} controls it${isResting ? "; resting" : ""}`;
  if (memberOf(value, "isDiffering") === true) return { note, warning: reason };
  return status === "armed" ? { note } : { note, warning: `fail-safe is not armed: ${reason}` };
}
