/** The summary: how many messages were sent, received and lost. */
import type { Audit } from "../accounts/audit.ts";
import { hasSurvived, type Survival } from "../launch/restart.ts";
import type { Line } from "./line.ts";
import { celsiusText } from "./quantity.ts";

/** The width of a column: the name of a receiver, or a count, and a space. */
const columnWidth = 9;

export function summaryOf({ receivers, rows, complaints }: Audit): Line[] {
  const names = rows.map(({ topic }) => typeNameOf(topic));
  const nameWidth = Math.max(...names.map((name) => name.length), "in all".length);
  const line = (name: string, cells: readonly (string | number)[]): string =>
    name.padEnd(nameWidth) + cells.map((cell) => `${cell}`.padStart(columnWidth)).join("");
  const sent = sum(rows.map((row) => row.sent));
  const received = receivers.map((_, index) => sum(rows.map((row) => row.received[index] ?? 0)));
  const lost = sum(rows.map((row) => row.lost));
  return [
    [{ text: line("", ["sent", ...receivers, "lost"]), format: "bold" }],
    ...rows.map((row, index): Line => {
      const cells = row.received.map((count) => count ?? "-");
      return [line(names[index] ?? "", [row.sent, ...cells, row.lost])];
    }),
    [{ text: line("in all", [sent, ...received, lost]), format: "bold" }],
    [],
    ...(complaints.length === 0 ? [verdict] : complaints.map(complaintLine)),
  ];
}

export function survivalLine(survival: Survival): Line {
  const what = `The set-point of ${celsiusText(survival.before.celsius)}`;
  if (!hasSurvived(survival))
    return complaintLine(`${what} was lost when the controller was killed.`);
  return [
    { text: `${what} survived the killed controller, with its original time.`, format: "green" },
  ];
}

const verdict: Line = [
  { text: "All arrived, once each and in order, at everyone who takes it.", format: "green" },
];

function complaintLine(complaint: string): Line {
  return [{ text: complaint, format: "red" }];
}

/** Returns the type in a topic: `LoadReading` for `dev.plexo.demo.LoadReading.json`. */
function typeNameOf(topic: string): string {
  return topic.split(".").at(-2) ?? topic;
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, each) => total + each, 0);
}
