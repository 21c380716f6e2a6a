/**
 * `npm run test:release -- hosts`: tests multicast without configuration on 5 hosts (network namespaces
 * on a bridge) with 3 processes each, all of which listen to 50 types. The processes start in random
 * order, and 2 % of all datagrams are always lost. The network is cut in two and healed; a host is killed
 * and started again. In the end, all processes must have the same map of addresses, and have received
 * every message once and in order from all processes they could reach.
 *
 * Needs Linux and root. Writes the times to .cache/hosts-times.json.
 */
import { mkdirSync, writeFileSync } from "node:fs";
import process from "node:process";
import { Lan } from "../../services/interop/epgm/lan.ts";
import { setUpNamespaces } from "../../services/interop/epgm/namespaces.ts";
import { type CaseResult, writeCaseReport } from "../../support/case-report.ts";
import { run } from "../../support/set-up/process.ts";
import type { Member } from "./members.ts";
import { Network, pause } from "./network.ts";
import { types as commonTypes, type Row, rivals } from "./plan.ts";

const hostNames = ["host0", "host1", "host2", "host3", "host4"] as const;
const parts = { near: hostNames.slice(0, 3), far: hostNames.slice(3) } as const;
const killed = "host1";
const lossPercent = 2;
const port = 5560;

/**
 * The duration of each steady phase, and of the cut: long enough for the other part to be considered
 * gone.
 */
const phaseMs = 5_000;
const cutMs = 5_000;

/**
 * The maximum time until all have the same map after the cut. On two processors it takes 3 to 10 s, if
 * no other program uses them.
 */
const healingMsMax = 120_000;

/** How much more memory a process may use at the end than after the first phase. */
const growthBytesMax = 16 * 2 ** 20;

const cases: CaseResult[] = [];
const times: Record<string, string> = {};
const startedMs = performance.now();

await setUpNamespaces();
try {
  await using lan = await Lan.open({ near: hostNames });
  await using network = new Network(lan);
  for (const host of lan.hosts) await host.lose(lossPercent, port);
  await play(lan, network);
} catch (error) {
  // The steps depend on each other, so the following ones cannot be judged.
  cases.push({ name: "the play goes on to its end", ok: false, detail: String(error) });
}
await attempt("no process and no namespace is left", async () => {
  const namespaces = await run("ip", ["netns", "list"]);
  if (namespaces.includes(`-${process.pid}-`)) throw new Error(namespaces);
});

for (const { name, ok, detail } of cases)
  console.log(`${ok ? "passed" : "FAILED"}  ${name} ${detail}`);
console.log("\n| what | measured |\n| --- | ---: |");
for (const [what, measured] of Object.entries(times)) console.log(`| ${what} | ${measured} |`);
console.log(`\nAll took ${Math.round((performance.now() - startedMs) / 1_000)} s.`);
writeCaseReport(cases);
mkdirSync(".cache", { recursive: true });
writeFileSync(".cache/hosts-times.json", `${JSON.stringify(times, undefined, 2)}\n`);
process.exitCode = cases.every(({ ok }) => ok) ? 0 : 1;

async function play(lan: Lan, network: Network): Promise<void> {
  const all = (): readonly Member[] => network.members;

  await step("started in random order, all hear each other and have one map", async () => {
    await network.start(hostNames);
    await network.agreed();
  });
  const firsts = [...network.firstHeardMs.values()].sort((left, right) => left - right);
  times["cold start: a process's first message is heard, median of all"] = inMs(
    firsts[firsts.length >> 1] ?? Number.NaN,
  );
  times["the same, the slowest"] = inMs(firsts.at(-1) ?? Number.NaN);

  await steady("at rest", [all()]);
  const before = await Promise.all(all().map((member) => member.measure()));

  const [near, far] = [network.on(parts.near), network.on(parts.far)];
  await step("cut in two, each part has a map of its own, with types of its own", async () => {
    await lan.part(parts.far);
    useRivals(near, rivals.near);
    useRivals(far, rivals.far);
    await pause(cutMs);
    // Only types that get their addresses during the cut collide.
    const typeCount = commonTypes.length + rivals.near.length;
    await network.until("an address for each type", () =>
      all().every(({ state }) => state.types === typeCount),
    );
    await Promise.all([network.agreed(near), network.agreed(far)]);
  });
  await steady("while the parts meet again, within each part", [near, far], async () => {
    await step("healed, all have one map", async () => {
      await lan.heal(parts.far);
      const healedMs = performance.now();
      await network.agreed();
      await network.moved(rivals.near.length);
      await network.agreed();
      const tookMs = performance.now() - healedMs;
      times["one map after the cut was healed, with all types moved that had to"] = inMs(tookMs);
      if (tookMs > healingMsMax) throw new Error(`it took ${inMs(tookMs)}`);
    });
  });
  for (const member of near) member.order({ do: "use", types: rivals.far, sends: [] });
  for (const member of far) member.order({ do: "use", types: rivals.near, sends: [] });
  const spreadsMs = [...network.moves.values()].map(({ firstMs, lastMs }) => lastMs - firstMs);
  times["a type moves: from the first to the last process that knows, the slowest"] = inMs(
    Math.max(...spreadsMs),
  );
  await steady("after the healing", [all()]);

  await step("a host whose processes are killed is missed, and one map is left", async () => {
    await network.kill(killed);
    times["3 of 15 processes are killed: all others know"] = await timeOf(() => network.agreed());
  });
  await step("its processes, started again, are part of it", async () => {
    await network.start([killed]);
    const types = [...rivals.near, ...rivals.far];
    for (const member of network.on([killed])) member.order({ do: "use", types, sends: [] });
    times["3 processes start: all 15 have one map"] = await timeOf(() => network.agreed());
  });
  await steady("after the restart", [all()]);

  await step("the memory of nobody has grown", async () => {
    const veterans = all().filter(({ host }) => host.name !== killed);
    const after = await Promise.all(veterans.map((member) => member.measure()));
    const grown = after.map(({ heapBytes }, index) => heapBytes - (before[index]?.heapBytes ?? 0));
    times["heap of a process, the largest"] = inMegabytes(
      Math.max(...after.map(({ heapBytes }) => heapBytes)),
    );
    times["how much a heap has grown from the first phase to the last, at most"] = inMegabytes(
      Math.max(...grown),
    );
    if (Math.max(...grown) > growthBytesMax) throw new Error(`by ${grown.join(", ")} bytes`);
  });
  await step("all close, and end by themselves: no socket and no timer keeps them", async () => {
    times["15 processes close"] = await timeOf(() =>
      Promise.all(all().map((member) => member.finish())),
    );
  });
}

/** Lets all members listen to all these types, and each send one of them. */
function useRivals(members: readonly Member[], types: readonly string[]): void {
  for (const [index, member] of members.entries()) {
    member.order({ do: "use", types, sends: types.slice(index % types.length).slice(0, 1) });
  }
}

/**
 * Lets every member send for a while, during `meanwhile`, and checks that it gets all messages of the
 * others in its group, once and in order.
 */
async function steady(
  phase: string,
  groups: readonly (readonly Member[])[],
  meanwhile: () => Promise<void> = () => pause(phaseMs),
): Promise<void> {
  const members = groups.flat();
  await step(`${phase}, every message comes once and in order`, async () => {
    for (const group of groups) {
      for (const member of group) member.order({ do: "send", phase, receivers: group.length - 1 });
    }
    await Promise.all(members.map((member) => member.said("sending", phase)));
    await meanwhile();
    for (const member of members) member.order({ do: "stop" });
    await Promise.all(members.map((member) => member.said("sent", phase)));
    const endMs = performance.now();
    for (const group of groups) for (const member of group) expectOthers(member, group, phase);
    await Promise.all(members.map((member) => member.said("complete", phase)));
    const faults = members.flatMap((member) => member.faults.splice(0));
    if (faults.length > 0)
      throw new Error(`${faults.length} faults: ${faults.slice(0, 5).join(", ")}`);
    times[`${phase}: the last message comes after the end`] = inMs(performance.now() - endMs);
  });
}

function expectOthers(member: Member, group: readonly Member[], phase: string): void {
  const others = group.filter((other) => other !== member);
  const rows = others.flatMap((other): readonly Row[] => other.sent.get(phase) ?? []);
  member.order({ do: "expect", phase, rows });
}

/** Runs one case of the report. A failure ends the whole play. */
async function step(name: string, act: () => Promise<void>): Promise<void> {
  console.log(`${Math.round((performance.now() - startedMs) / 1_000)} s: ${name}`);
  await act();
  cases.push({ name, ok: true, detail: "" });
}

async function attempt(name: string, act: () => Promise<void>): Promise<void> {
  try {
    await act();
    cases.push({ name, ok: true, detail: "" });
  } catch (error) {
    cases.push({ name, ok: false, detail: String(error) });
  }
}

async function timeOf(act: () => Promise<unknown>): Promise<string> {
  const beganMs = performance.now();
  await act();
  return inMs(performance.now() - beganMs);
}

function inMs(durationMs: number): string {
  return `${Math.round(durationMs).toLocaleString("en")} ms`;
}

function inMegabytes(byteCount: number): string {
  return `${(byteCount / 2 ** 20).toFixed(1)} MB`;
}
