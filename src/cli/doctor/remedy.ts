/** Remedy: what to do about a finding, with its commands. */
import type { Finding } from "./finding.ts";

export type Remedy = Required<Pick<Finding, "remedy">> & Pick<Finding, "commands">;

/** @param afterwards What else to do, or what to do instead. */
export function asRoot(command: string, afterwards?: string): Remedy {
  const remedy = `as root: ${command}${afterwards === undefined ? "" : `; ${afterwards}`}`;
  return { remedy, commands: [command] };
}

/** Whether a name that others chose means nothing to any shell, so that a command may contain it. */
export function isPlain(name: string): boolean {
  return /^\w[\w.-]*$/.test(name);
}
