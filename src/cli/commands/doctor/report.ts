/** Formats the findings of `plexo doctor` for a terminal. */

import { formatFindings, type TerminalFormat, wrapped } from "../../output/findings.ts";
import type { Finding } from "./finding.ts";

/** The findings, followed by a one-line summary. */
export function reportOf(findings: readonly Finding[], format: TerminalFormat): string {
  const wrongCount = findings.filter(({ state }) => state === "wrong").length;
  const verdict =
    wrongCount === 0
      ? "Nothing that can be seen here keeps plexo from working."
      : `${wrongCount} ${wrongCount === 1 ? "thing keeps" : "things keep"} plexo from working here.`;
  return [formatFindings(findings, format), "", ...wrapped(verdict, format.columns)].join("\n");
}
