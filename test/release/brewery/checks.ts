/** All checks. */
import type { Checks } from "./checks/check.ts";
import { messageChecks } from "./checks/messages.ts";
import { programChecks } from "./checks/programs.ts";
import { recordingChecks } from "./checks/recordings.ts";
import { relayChecks } from "./checks/relay.ts";
import { requestChecks } from "./checks/requests.ts";
import { stateChecks } from "./checks/state.ts";
import { valueChecks } from "./checks/values.ts";

export const checks: Checks = {
  ...valueChecks,
  ...stateChecks,
  ...messageChecks,
  ...requestChecks,
  ...recordingChecks,
  ...relayChecks,
  ...programChecks,
};
