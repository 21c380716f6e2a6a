/** The fix for a finding, with its shell commands. */
import type { Finding } from "./finding.ts";

export type Remedy = Required<Pick<Finding, "remedy">> & Pick<Finding, "commands">;

/** @param afterwards What else to do, or what to do instead. */
export function asRoot(command: string, afterwards?: string): Remedy {
  const remedy = `as root: ${command}${afterwards === undefined ? "" : `; ${afterwards}`}`;
  return { remedy, commands: [command] };
}

/**
 * Whether a name has no characters that a shell interprets, so that it is safe in a suggested
 * command.
 */
export function isPlain(name: string): boolean {
  return /^\w[\w.-]*$/.test(name);
}
