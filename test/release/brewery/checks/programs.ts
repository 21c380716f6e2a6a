/** Every program runs, in each of its versions. */
import { roleOf, versions } from "../versions.ts";
import type { Checks } from "./check.ts";

const everyVersion = Object.entries(versions).flatMap(([role, names]) =>
  names.map((version) => [`${role} ${version}`, 1] as const),
);

export const programChecks: Checks = {
  "every version runs, and no program crashes or hangs": {
    casesMin: Object.fromEntries(everyVersion),
    judge({ history }, expect) {
      for (const run of history.runs) {
        const broke = history.all("broke").find((each) => each.run === run);
        const kind = `${roleOf(run.place)} ${run.version}`;
        expect(!broke, { run, atMs: broke?.atMs ?? 0 }, broke?.message ?? "", kind);
      }
    },
  },

  "a command prints what is on a calm path": {
    casesMin: { all: 2 },
    judge({ history, pathOf, troublesOf }, expect) {
      for (const printed of history.all("printed")) {
        const { run, output, wanted, source } = printed;
        const sender = history.runs.findLast(({ place }) => place === source) ?? run;
        // The command is short-lived, so its own start and end are no excuse.
        const troubles = troublesOf(
          [source, "device-broker", ...pathOf(run, sender)],
          run.startMs,
          run.endMs,
        );
        if (troubles.some(({ place, cause }) => place !== run.place || cause === "fault")) continue;
        expect(
          output.includes(wanted),
          printed,
          `does not print "${wanted}": ${output.slice(-500)}`,
        );
      }
    },
  },
};
