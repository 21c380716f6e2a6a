/** All checks, and what they are known to find. */
import { type Checks, delayMs, type Finding } from "./checks/check.ts";
import { messageChecks } from "./checks/messages.ts";
import { programChecks } from "./checks/programs.ts";
import { recordingChecks } from "./checks/recordings.ts";
import { relayChecks } from "./checks/relay.ts";
import { requestChecks } from "./checks/requests.ts";
import { stateChecks } from "./checks/state.ts";
import { valueChecks } from "./checks/values.ts";
import type { Truth } from "./truth.ts";

export const checks: Checks = {
  ...valueChecks,
  ...stateChecks,
  ...messageChecks,
  ...requestChecks,
  ...recordingChecks,
  ...relayChecks,
  ...programChecks,
};

interface KnownCase {
  readonly name: string;
  /** The only check whose findings it excuses. */
  readonly check: string;
  matches(finding: Finding, truth: Truth): boolean;
}

/** Wrong behaviour that is printed, but does not fail the run. Remove a case when plexo handles it. */
export const knownCases: readonly KnownCase[] = [
  {
    name: "a typed reader takes another unit for its own",
    check: "a value arrives as it was sent, with its key and unit",
    matches: (finding, truth) => finding.type === "Pressure" && isMisread(finding, truth),
  },
  {
    name: "a typed reader misreads a field that has moved",
    check: "a value arrives as it was sent, with its key and unit",
    matches: (finding, truth) => finding.type === "Heat" && isMisread(finding, truth),
  },
  {
    name: "the gateway reads a value by the subscribers' schema until it has the sender's",
    check: "a value arrives as it was sent, with its key and unit",
    matches({ run, atMs, serial = "" }, { sent, isConnected }) {
      const value = sent.get(serial);
      const isMisreadHeat =
        run.place === "gateway" && value?.type === "Heat" && value.hasOtherMeaning;
      return isMisreadHeat === true && !isConnected(run, [value.run], atMs - delayMs, atMs);
    },
  },
  {
    name: "an export reads a value by the subscribers' schema if the sender's is not recorded",
    check: "a value arrives as it was sent, with its key and unit",
    matches: ({ run, serial = "" }, { history, sent }) =>
      sent.get(serial)?.hasOtherMeaning === true &&
      history.all("undecoded").some((each) => each.run === run && each.serial === serial),
  },
  {
    name: "the gateway announces no schema for a posted value",
    check: "a reader on a calm path shows the unit",
    matches: (finding, truth) => finding.run.place === "console" && isPosted(finding, truth),
  },
  {
    name: "the gateway announces no schema for a posted value",
    check: "a recording has the schema of each sender",
    matches: isPosted,
  },
];

function isPosted({ serial = "" }: Finding, { sent }: Truth): boolean {
  return sent.get(serial)?.run.place === "gateway";
}

function isMisread({ run, serial = "" }: Finding, { sent }: Truth): boolean {
  return /^(panel|visitor)/.test(run.place) && sent.get(serial)?.hasOtherMeaning === true;
}
