/** Formats the findings of `plexo doctor` for a terminal. */

import { formatFindings, type TerminalFormat, wrapped } from "../../output/findings.ts";
import type { Finding } from "./finding.ts";

const noBreakSpace = "\u00A0";

/** The findings, followed by a one-line summary. */
export function reportOf(findings: readonly Finding[], format: TerminalFormat): string {
  const wrongCount = findings.filter(({ state }) => state === "wrong").length;
  const verdict =
    wrongCount === 0
      ? "Nothing that can be seen here keeps plexo from working."
      : `${wrongCount} ${wrongCount === 1 ? "thing keeps" : "things keep"} plexo from working here.`;
  const entries = formatFindings(findings.map(withWholeCommands), format).replaceAll(
    noBreakSpace,
    " ",
  );
  return [entries, "", ...wrapped(verdict, format.columns)].join("\n");
}

/**
 * Prevents line breaks inside commands, because half a command does something else when it is
 * pasted.
 */
function withWholeCommands(finding: Finding): Finding {
  let { remedy } = finding;
  if (remedy === undefined) return finding;
  for (const command of finding.commands ?? []) {
    remedy = remedy.replaceAll(command, () => command.replaceAll(" ", noBreakSpace));
  }
  return { ...finding, remedy };
}
