/** What `plexo doctor` says in the end. */
import type { Finding } from "./doctor/finding.ts";
import { entriesOf, type Paper, wrapped } from "./report.ts";

const noBreakSpace = "\u00A0";

/** What `plexo doctor` prints. */
export function reportOf(findings: readonly Finding[], paper: Paper): string {
  const wrongCount = findings.filter(({ state }) => state === "wrong").length;
  const verdict =
    wrongCount === 0
      ? "Nothing that can be seen here keeps plexo from working."
      : `${wrongCount} ${wrongCount === 1 ? "thing keeps" : "things keep"} plexo from working here.`;
  const entries = entriesOf(findings.map(withWholeCommands), paper).replaceAll(noBreakSpace, " ");
  return [entries, "", ...wrapped(verdict, paper.columns)].join("\n");
}

/** Half a command does something else when it is pasted, so no line ends within one. */
function withWholeCommands(finding: Finding): Finding {
  let { remedy } = finding;
  if (remedy === undefined) return finding;
  for (const command of finding.commands ?? []) {
    remedy = remedy.replaceAll(command, () => command.replaceAll(" ", noBreakSpace));
  }
  return { ...finding, remedy };
}
