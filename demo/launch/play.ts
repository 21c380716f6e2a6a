/** The play: the order in which programs start and end. */
import type { Ledger } from "../accounts/audit.ts";
import type { Tally } from "../types.ts";
import { pause } from "./pause.ts";
import type { Program } from "./program.ts";
import type { Report } from "./protocol.ts";
import { killAndRestart, type Survival } from "./restart.ts";
import type { Role, Stage } from "./stage.ts";

export interface Cast {
  readonly sensors: readonly Role[];
  /** The sensor that starts midway and ends before the others. */
  readonly guest: Role;
  /** The program that keeps a set-point, and is killed and restarted. */
  readonly controller: Role;
  /** The programs that receive messages and send others, derived from them. */
  readonly derivers: readonly Role[];
  /** The programs that only receive. */
  readonly observers: readonly Role[];
}

export interface PlayOptions {
  /** True if the demo runs until it is interrupted. */
  readonly forever: boolean;
  /** Aborted if the demo should end early, but in good order. */
  readonly interrupted: AbortSignal;
}

/** What the programs report when they end. */
export interface Outcome {
  readonly tallies: readonly Tally[];
  readonly ledgers: readonly Ledger[];
  /** Undefined if the demo was interrupted before the controller was restarted. */
  readonly survival?: Survival | undefined;
}

// Without delays, starting and ending takes about 3 s, and the rest 7 s. A start or an end that takes
// longer than these limits hangs, however busy the machine is.
const openingMsMax = 40_000;
const beforeGuestMs = 2_500;
const guestMs = 2_500;
const afterGuestMs = 2_000;
const closingMsMax = 20_000;

/** Runs the programs. @throws {ProgramFailure} (rejects) if one of them fails or is too slow. */
export async function play(stage: Stage, cast: Cast, options: PlayOptions): Promise<Outcome> {
  const company = await stage.within(openingMsMax, "the start", open(stage, cast));
  const [guests, { running, survival }] = await stage.unlessFailing(
    Promise.all([
      show(stage, cast.guest, options),
      killAndRestart(stage, cast.controller, company.observers, options.interrupted),
    ]),
  );
  const outcome = await stage.within(closingMsMax, "the end", close(stage, company, guests));
  // It ends last, so that the final screen shows a fresh set-point.
  if (running !== undefined) await stage.within(closingMsMax, "the end", stage.leave(running));
  return { ...outcome, survival };
}

interface Company {
  readonly derivers: readonly Program[];
  readonly observers: readonly Program[];
  readonly sensors: readonly Program[];
}

/**
 * Starts receivers before senders: a program is told how many receivers there are, and waits for them.
 */
async function open(stage: Stage, cast: Cast): Promise<Company> {
  const observers = await enter(stage, cast.observers);
  const derivers = await enter(stage, cast.derivers);
  const sensors = await enter(stage, cast.sensors);
  return { derivers, observers, sensors };
}

/** Starts programs; resolves when all are ready. */
async function enter(stage: Stage, roles: readonly Role[]): Promise<Program[]> {
  const programs = roles.map((role) => stage.enter(role));
  await Promise.all(programs.map(({ ready }) => ready));
  return programs;
}

/** Starts the guest midway, and ends it after a while. Returns the promises of its reports. */
async function show(
  stage: Stage,
  guest: Role,
  { forever, interrupted }: PlayOptions,
): Promise<Promise<Report>[]> {
  const reports: Promise<Report>[] = [];
  const host = async (stayMs?: number): Promise<void> => {
    const program = stage.enter(guest);
    await stage.within(openingMsMax, `the start of ${guest.name}`, program.ready);
    await pause(interrupted, stayMs);
    const report = stage.leave(program);
    // The report is awaited at the end. If the guest fails before that, the stage notices.
    report.catch(() => {});
    reports.push(report);
  };
  if (!(await pause(interrupted, beforeGuestMs))) return reports;
  await host(guestMs);
  if (!(await pause(interrupted, afterGuestMs))) return reports;
  if (forever) await host();
  return reports;
}

/**
 * Ends senders first, so that receivers know how many messages to expect. Programs that do both end in
 * between.
 */
async function close(
  stage: Stage,
  { derivers, observers, sensors }: Company,
  guests: readonly Promise<Report>[],
): Promise<Outcome> {
  const going = [...guests, ...sensors.map((sensor) => stage.leave(sensor))];
  const tallies = (await Promise.all(going)).flatMap(({ tally }) => tally ?? []);
  const ledgers: Ledger[] = [];
  for (const receivers of [derivers, observers]) {
    const reports = await Promise.all(
      receivers.map((each) => leaveWithLedger(stage, each, tallies)),
    );
    tallies.push(...reports.flatMap(({ tally }) => tally ?? []));
    ledgers.push(...reports.map(({ ledger }) => ledger));
  }
  return { tallies, ledgers };
}

async function leaveWithLedger(
  stage: Stage,
  program: Program,
  tallies: readonly Tally[],
): Promise<{ readonly tally?: Tally; readonly ledger: Ledger }> {
  const { receipts = [], ...rest } = await stage.leave(program, tallies);
  return { ...rest, ledger: { receiver: program.name, topics: program.topics, receipts } };
}
