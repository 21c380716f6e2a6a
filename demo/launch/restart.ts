/** Kills the controller and starts it again, to show that its set-point survives. */
import { once } from "node:events";
import { pause } from "./pause.ts";
import type { Program } from "./program.ts";
import type { SetPointSighting } from "./protocol.ts";
import type { Role, Stage } from "./stage.ts";

/** The set-point as the watcher received it, before the kill and after the restart. */
export interface Survival {
  readonly before: SetPointSighting;
  readonly after: SetPointSighting;
}

export function hasSurvived({ before, after }: Survival): boolean {
  const isSameTime = before.setAtMs !== undefined && before.setAtMs === after.setAtMs;
  return isSameTime && before.celsius === after.celsius;
}

export interface RestartOutcome {
  /** The controller that still runs, if any. */
  readonly running?: Program;
  /** Undefined if the demo was interrupted before the result was known. */
  readonly survival?: Survival;
}

const beforeKillMs = 500;
const beforeRestartMs = 500;
/** A step that takes longer hangs, however busy the machine is. */
const stepMsMax = 40_000;

/** @throws {ProgramFailure} (rejects) if a program fails, or the set-point does not arrive. */
export async function killAndRestart(
  stage: Stage,
  controller: Role,
  observers: readonly Program[],
  interrupted: AbortSignal,
): Promise<RestartOutcome> {
  if (interrupted.aborted) return {};
  const aborted = once(interrupted, "abort").then(() => undefined);
  const next = (what: string, isWanted: (seen: SetPointSighting) => boolean) => {
    const seen = new Promise<SetPointSighting>((resolve) => {
      for (const observer of observers) {
        observer.hear((message) => {
          if (message.kind === "set-point" && isWanted(message)) resolve(message);
        });
      }
    });
    return stage.within(stepMsMax, what, Promise.race([seen, aborted]));
  };

  const first = stage.enter(controller);
  const before = await next("the first set-point", ({ isStale }) => !isStale);
  // The value may arrive before it is on disk, but the controller is ready only after that.
  await stage.within(stepMsMax, `the start of ${controller.name}`, first.ready);
  if (before === undefined || !(await pause(interrupted, beforeKillMs))) return { running: first };

  await Promise.all([
    next("noticing the killed controller", ({ isStale }) => isStale),
    stage.crash(first),
  ]);
  if (!(await pause(interrupted, beforeRestartMs))) return {};

  const running = stage.enter(controller);
  const after = await next("the restored set-point", ({ isStale }) => !isStale);
  return after === undefined ? { running } : { running, survival: { before, after } };
}
