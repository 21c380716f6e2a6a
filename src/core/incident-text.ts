/** Formats incidents for printing. */

import { userFramesOf } from "../util/text/stack-frames.ts";
import type { Incident } from "./incident.ts";

/** The incident's message, plus its topic, ganglion and peer unless the message names them. */
export function textOfIncident({ message, topic, ganglion, remote }: Incident): string {
  const isInMessage = (part: string): boolean => message.includes(part);
  const where: string[] = [];
  if (topic !== undefined && !isInMessage(topic)) where.push(topic);
  if (ganglion !== undefined) where.push(ganglion);
  if (remote !== undefined && !isInMessage(remote)) where.push(`from ${remote}`);
  return where.length === 0 ? message : `${message} (${where.join(", ")})`;
}

/**
 * The stack frames in user code where a reactant or a transmit failed; none for other incidents.
 */
export function framesOfIncident({ kind, cause }: Incident): readonly string[] {
  return kind === "reactant-failed" || kind === "transmit-failed" ? userFramesOf(cause) : [];
}

/** Subjects stay in memory, and an error message may have any length. */
const messageUnitsMax = 500;

/**
 * Returns a key that is equal for repeats of an incident. It ignores the numbers in a message,
 * which are mostly counts or ids, except in connection incidents, where they are addresses.
 */
export function subjectOfIncident(incident: Incident): string {
  const { kind, message, topic, ganglion } = incident;
  const isOfConnection = kind === "connection-failed" || kind === "connection-lost";
  const beginning = message.slice(0, messageUnitsMax);
  const what = isOfConnection ? beginning : beginning.replaceAll(/\d+/g, "0");
  const [line] = framesOfIncident(incident);
  return [topic, ganglion, line, what].join("\n");
}
