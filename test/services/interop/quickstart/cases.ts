/** The README's quickstart, with one program on the current code and one on the previous release. */
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { resolve } from "node:path";
import { createInterface } from "node:readline";
import { promisify } from "node:util";
import { checkSame } from "../check-same.ts";
import type { Playable } from "../playable.ts";
import { previousFolder } from "../set-up/previous.ts";
import { newMeshUrl, type Version } from "../versions.ts";

/** Only ends a case that hangs. */
const patienceMs = 60_000;

export const quickstartCases: readonly Playable[] = [
  caseOf("ours", "previous"),
  caseOf("previous", "ours"),
];

function caseOf(publishes: Version, subscribes: Version): Playable {
  return {
    name: `quickstart; ${publishes} publishes, ${subscribes} subscribes`,
    play: () => play(publishes, subscribes),
  };
}

async function play(publishes: Version, subscribes: Version): Promise<void> {
  const url = newMeshUrl();
  const options = { timeout: patienceMs, killSignal: "SIGKILL" } as const;
  const subscriber = spawn(process.execPath, [fileOf(subscribes, "subscriber"), url], options);
  const closed = once(subscriber, "close");
  const lines: string[] = [];
  const output = createInterface(subscriber.stdout).on("line", (line) => lines.push(line));
  const errors: string[] = [];
  createInterface(subscriber.stderr).on("line", (line) => errors.push(line));
  const printed = once(output, "line");
  try {
    const args = [fileOf(publishes, "publisher"), url];
    const { stderr } = await promisify(execFile)(process.execPath, args, options);
    checkSame("the publisher's standard error", [stderr], [""]);
    await Promise.race([printed, closed]);
  } finally {
    subscriber.kill("SIGKILL");
    await closed;
  }
  checkSame("the subscriber's standard error", errors, []);
  checkSame("the subscriber's output", lines, ["tank A has 11.4 °C"]);
}

function fileOf(version: Version, program: "publisher" | "subscriber"): string {
  const project = version === "ours" ? "." : previousFolder;
  return resolve(project, "examples/quickstart", `${program}.mjs`);
}
