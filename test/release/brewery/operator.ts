/** Operator: disturbs the brewery. The seed decides the actions, their targets and their durations. */
import { cpSync, rmSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { Random } from "../../../src/testing/random.ts";
import { thermometers } from "./devices.ts";
import { nowMs, type Trouble } from "./history.ts";
import type { HostChange } from "./host.ts";
import { places } from "./places.ts";
import { devices, folder, history, programs, servers, start, stop, versionsAt } from "./site.ts";

/** What the caller of an action can choose instead of the seed. `ms` is the duration of the disturbance. */
type Choices = { ms?: number; version?: string };
/** `note` adds a detail to the log. */
type Turn = Choices & { target: string; random: Random; ms: number; note: (text: string) => void };
/** Its weight, its possible targets, and a function that resolves when the disturbance is over. */
type Action = [weight: number, targets: () => string[], act: (turn: Turn) => Promise<unknown>];

const named = (pattern: RegExp) => () => Object.keys(places).filter((name) => pattern.test(name));
/** Controllers count twice, since they have the stores and handle the requests. So does the thermostat. */
const residents = () => [...named(/./)().filter((at) => !places[at].isGuest), ...controllers()];
const controllers = named(/^(controller-.|thermostat)$/);
const deployable = () => residents().filter((place) => versionsAt(place).length > 1);
const brokers = () => [...servers.keys()];

const actions: Readonly<Record<string, Action>> = {
  restart: [3, residents, (turn) => replace(turn, "SIGTERM")],
  kill: [3, residents, (turn) => replace(turn, "SIGKILL")],
  deploy: [6, deployable, deploy],
  pause: [4, residents, pause],
  "cut the link of": [2, residents, (turn) => changeHost(turn, { isCut: true })],
  "delay the link of": [1, residents, (turn) => changeHost(turn, { delayMs: turn.ms / 4 })],
  "set forward the clock of": [1, residents, (turn) => changeHost(turn, { clockErrorMs: 60_000 })],
  "set back the clock of": [1, residents, (turn) => changeHost(turn, { clockErrorMs: -60_000 })],
  "restart the server": [1, brokers, (turn) => disturbServer(turn, "stop", "restart")],
  "pause the server": [1, brokers, (turn) => disturbServer(turn, "pause", "resume")],
  silence: [1, () => thermometers, silence],
  "start the second copy": [1, named(/^controller-copy$/), startCopy],
  run: [5, named(/^(visitor|job|tool)/), visit],
};

export const log: { readonly atMs: number; text: string }[] = [];

/** Starts some actions, which overlap unless they have the same target. Resolves when all are over. */
export async function round(random: Random): Promise<void> {
  const names = Object.entries(actions).flatMap(([name, [weight]]) =>
    Array<string>(weight).fill(name),
  );
  const pending = new Map<string, Promise<void>>();
  for (let count = random.pick([3, 5, 8]); count > 0; count -= 1) {
    const name = pick(random, names);
    const target = pick(random, actions[name][1]());
    const seed = random.uint32();
    const before = pending.get(target) ?? Promise.resolve();
    pending.set(
      target,
      before.then(() => act(name, target, seed)),
    );
    await sleep(random.between(500, 4_000));
  }
  await Promise.all(pending.values());
}

/** With a seed of its own, the timing of an action does not change later ones. */
export async function act(name: string, target: string, seed: number, choices: Choices = {}) {
  const [entry, random] = [{ atMs: nowMs(), text: `${name} ${target}` }, new Random(seed)];
  log.push(entry);
  const note = (text: string): void => void (entry.text += ` ${text}`);
  const ms = random.pick([500, 2_000, 5_000, 9_000]);
  await actions[name][2]({ target, random, ms, note, ...choices });
  note(`(${((nowMs() - entry.atMs) / 1_000).toFixed(1)} s)`);
}

async function replace(turn: Turn, signal: "SIGTERM" | "SIGKILL", version?: string) {
  await stop(turn.target, signal);
  await sleep(turn.ms);
  const { run } = await start(turn.target, turn.random, version);
  turn.note(`→ ${run.name} ${run.version}`.trim());
}

function deploy(turn: Turn) {
  const running = programs.get(turn.target)?.run.version;
  const others = versionsAt(turn.target).filter((version) => version !== running);
  return replace({ ...turn, ms: 0 }, "SIGTERM", turn.version ?? pick(turn.random, others));
}

async function fault(
  { target, ms }: Turn,
  change: (isOn: boolean) => unknown,
  details: Pick<Trouble, "isPartial" | "linkDelayMs"> = {},
) {
  const trouble = Object.assign(history.trouble(target, "fault"), details);
  await change(true);
  await sleep(ms);
  await change(false);
  trouble.toMs = nowMs();
}

function pause(turn: Turn) {
  return fault(turn, (isOn) => programs.get(turn.target)?.child.kill(isOn ? "SIGSTOP" : "SIGCONT"));
}

function disturbServer(turn: Turn, begin: "stop" | "pause", end: "restart" | "resume") {
  return fault(turn, (isOn) => servers.get(turn.target)?.[isOn ? begin : end]());
}

function changeHost(turn: Turn, change: HostChange) {
  const normal = { isCut: false, delayMs: 0, clockErrorMs: 0 };
  const { child, run } = programs.get(turn.target) ?? {};
  // A wrong clock is no excuse for any check.
  const target = change.clockErrorMs === undefined ? turn.target : "a clock";
  const send = (isOn: boolean) => {
    if (run) history.add("clockSet", run, { errorMs: isOn ? (change.clockErrorMs ?? 0) : 0 });
    return child?.send(isOn ? change : normal, () => {});
  };
  const linkDelayMs = change.isCut ? Infinity : change.delayMs;
  return fault({ ...turn, target }, send, { isPartial: !change.isCut, linkDelayMs });
}

function silence(turn: Turn) {
  const change = (isOn: boolean) => devices.silent[isOn ? "add" : "delete"](turn.target);
  return fault({ ...turn, ms: turn.ms + 6_000 }, change);
}

async function startCopy({ target, random, ms, note }: Turn) {
  if (random.chance(0.5)) {
    note("with the store of controller-a");
    rmSync(`${folder}/${target}`, { recursive: true, force: true });
    cpSync(`${folder}/controller-a/values.db`, `${folder}/${target}/values.db`);
  }
  await start(target, random);
  await sleep(ms + 4_000);
  await stop(target, random.pick(["SIGTERM", "SIGKILL"]));
}

/** Runs a guest until it ends. Half of the visitors have the delay of Wi-Fi, which is no excuse. */
async function visit({ target, random, note, version }: Turn) {
  const delayMs = target.startsWith("visitor") ? random.pick([0, 300]) : 0;
  const program = await start(target, random, version ?? pick(random, versionsAt(target)), delayMs);
  note(`→ ${program.run.name} ${program.run.version}${delayMs > 0 ? "on Wi-Fi" : ""}`.trim());
  await program.until("end");
}

function pick(random: Random, choices: readonly string[]): string {
  return random.pick(choices as [string, ...string[]]);
}
