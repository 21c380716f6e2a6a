/**
 * Conversation: the steps that all plots share. They start programs, let them talk, and check the
 * result.
 */
import { checkSame } from "../check-same.ts";
import { Encounter, nodeIdUsual, otherAct, type Setting, takesPart } from "../encounter.ts";
import { barFor, probeOf } from "../foos.ts";
import type { Act } from "../peer.ts";
import type { Program } from "../program.ts";

/** The number of messages of each type in a case. */
export const messageCount = 100;

const probeIntervalMs = 20;
let probeCount = 0;

interface Talk {
  /** The act that starts first. */
  readonly first: Act;
  /** The commands for the sender. */
  readonly told: readonly object[];
  /** The messages that the responder gets and answers. */
  readonly foos: readonly unknown[];
  /** See `Encounter.start`. */
  readonly subscribe?: string | undefined;
}

/** The two programs of a case after their end. */
export type Ended = Readonly<Record<Act, Program>>;

/** Runs one sender and one responder from start to end. Foos go one way, Bars the other. */
export async function talk(setting: Setting, talking: Talk): Promise<Ended> {
  const { first, told, foos, subscribe } = talking;
  await using encounter = await Encounter.open(setting);
  const startResponder = (): Promise<Program> => encounter.start("responder", { subscribe });
  const early = first === "responder" ? await startResponder() : undefined;
  if (early !== undefined) await firstAttemptFailed(setting, "responder", early);
  const sender = await encounter.start("sender");
  if (early === undefined) await firstAttemptFailed(setting, "sender", sender);
  // A pair keeps messages until it can deliver them. Published messages without a subscriber are lost.
  if (setting.transport === "pair") sender.tell(...told);
  const responder = early ?? (await startResponder());
  if (setting.transport === "pubsub") {
    await joined(setting, sender);
    sender.tell(...told);
  }
  await responder.arrived(foos.length);
  await sender.arrived(foos.length);
  const ended = { sender, responder };
  // If the listening end were gone first, the connecting one would try to reconnect.
  await ended[otherAct(setting.binder)].finish();
  await ended[setting.binder].finish();
  checkSame("Foos at the responder", responder.values, foos);
  checkSame("Bars at the sender", sender.values, barsFor(foos, nodeIdUsual));
  return ended;
}

/**
 * If plexo connects to a pair and has started first, waits until it has found no peer. Otherwise a peer
 * that starts quickly could already be listening at the first attempt.
 */
async function firstAttemptFailed(setting: Setting, act: Act, program: Program): Promise<void> {
  if (setting.transport !== "pair" || act === setting.binder || setting[act].name !== "ours")
    return;
  await program.reported("connection-failed");
}

/** Exchanges Foos and Bars between running programs, which may have exchanged others before. */
export async function converse(
  sender: Program,
  responder: Program,
  foos: readonly unknown[],
  nodeId: string = nodeIdUsual,
): Promise<void> {
  const barsBefore = sender.values.length;
  const foosBefore = responder.values.length;
  sender.tell(...foos.map((foo) => ({ foo })));
  await responder.arrived(foosBefore + foos.length);
  await sender.arrived(barsBefore + foos.length);
  checkSame("Foos at the responder", responder.values.slice(foosBefore), foos);
  checkSame("Bars at the sender", sender.values.slice(barsBefore), barsFor(foos, nodeId));
}

/** Resolves when Foos of the sender reach the responder with this id, and its Bars come back. */
export async function joined(
  { form }: Setting,
  sender: Program,
  nodeId: string = nodeIdUsual,
): Promise<void> {
  probeCount += 1;
  const probe = probeOf(form, probeCount);
  const ask = (): void => sender.tell({ foo: probe });
  ask();
  const timer = setInterval(ask, probeIntervalMs);
  try {
    await sender.probed(barFor(probe, nodeId));
  } finally {
    clearInterval(timer);
  }
}

export function barsFor(foos: readonly unknown[], nodeId: string): readonly unknown[] {
  return foos.map((foo) => barFor(foo, nodeId));
}

/**
 * Checks the incidents of plexo's programs, except those about connections, and about messages that
 * were published without a subscriber (probes and their answers).
 */
export function checkIncidents(
  setting: Setting,
  programs: Partial<Readonly<Record<Act, Program>>>,
  wanted: Partial<Readonly<Record<Act, readonly string[]>>> = {},
): void {
  for (const act of ["sender", "responder"] as const) {
    const program = programs[act];
    if (setting[act].name !== "ours" || program === undefined) continue;
    const others = incidentsOf(program).filter(
      (each) =>
        !each.startsWith("connection-") &&
        // A plexo peer that is killed has not confirmed the last messages.
        !(takesPart("previous", setting) && each === "dropped unconfirmed") &&
        !(setting.transport === "pubsub" && each === "dropped unclaimed"),
    );
    checkSame(`incidents of ours, the ${act}`, others, wanted[act] ?? []);
  }
}

export function incidentsOf({ incidents }: Program): readonly string[] {
  return incidents.map(({ kind, reason }) => (reason === undefined ? kind : `${kind} ${reason}`));
}
