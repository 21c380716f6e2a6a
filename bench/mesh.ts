/**
 * `npm run bench -- mesh`: the mesh on loopback, with and without a key, beside pub/sub, a pair,
 * multicast, Zenoh and bare sockets. `messages`, `idle` or `newcomer` runs only that part. With
 * `--quick` the runs are short, and their results are not saved.
 */
import { randomBytes } from "node:crypto";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import process from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { freePort } from "../test/support/free-port.ts";
import { MissingPeer } from "../test/support/set-up/missing-peer.ts";
import { setUpPythonEnvironment } from "../test/support/set-up/python-environment.ts";
import { machine } from "./machine.ts";
import type { MemberJob, StreamJob } from "./mesh/job.ts";
import { meshTitles } from "./mesh/table.ts";
import { type QuietJob, urlOf } from "./multicast-quiet/job.ts";
import type { Section, Target } from "./report.ts";
import { tell } from "./results-file.ts";
import { type Figure, sideBySide, summary } from "./side-by-side.ts";
import { type Command, EndProcess } from "./wire/end-process.ts";
import { pythonEntrant } from "./wire/entrant.ts";

/** The URLs of the end that starts first and of the other one, for a free port. */
type Urls = (port: number) => readonly [string, string];

const isQuick = process.argv.includes("--quick");
const rounds = isQuick ? 1 : 3;
const made = `Made by \`npm run bench -- mesh\` on ${machine}.`;
const [mesh, keyed] = ["mesh", "mesh with a key"];
const [net, tls] = ["bare node:net", "bare node:tls"];
/** Enough for a busy machine. */
const patienceMs = 600_000;
const batchMsMax = 20_000;
const running = new Set<EndProcess>();

delete process.env["PLEXO_KEY"];
const folder = await mkdtemp(join(tmpdir(), "plexo-bench-"));
const keyFile = join(folder, "key");
const transports = {
  [mesh]: meshUrls(""),
  [keyed]: meshUrls(`&key=${encodeURIComponent(keyFile)}`),
  "pub/sub": (port) => [`pubsub://127.0.0.1:${port}`, `pubsub://?peers=127.0.0.1:${port}`],
  pair: (port) => [`pair://127.0.0.1:${port}?bind`, `pair://127.0.0.1:${port}`],
  multicast: (port) => [urlOf(port), urlOf(port)],
} satisfies Record<string, Urls>;

const parts = { messages: messageSections, idle: idleSections, newcomer: newcomerSections };
const named = Object.keys(parts).filter((name) => process.argv.includes(name));
try {
  await writeFile(keyFile, randomBytes(32).toString("hex"), { mode: 0o600 });
  for (const [name, sections] of Object.entries(parts)) {
    if (named.length > 0 && !named.includes(name)) continue;
    await tell(await sections(), { keeps: !isQuick });
  }
} finally {
  await killAll();
  await rm(folder, { recursive: true });
}

async function messageSections(): Promise<Section[]> {
  const statement = `import importlib.metadata as m, zenoh; print(m.version("eclipse-zenoh"))`;
  const zenoh = await setUpPythonEnvironment("zenoh", statement).catch((error: unknown) => {
    if (!(error instanceof MissingPeer)) throw error;
    console.log(`Left out: Zenoh: ${error.message}.`);
    return undefined;
  });
  const inNode = (rival: string): Command => [...programAt("./mesh/end.js"), rival];
  const entrants: { name: string; command: Command; urls?: Urls }[] = [
    ...Object.entries(transports).map(([name, urls]) => ({ name, urls, command: inNode("plexo") })),
    ...(zenoh
      ? [pythonEntrant(zenoh.python, "zenoh_stream.py", `Zenoh ${zenoh.description}, Python`, 0)]
      : []),
    { name: net, command: inNode("net") },
    { name: tls, command: inNode("tls") },
    { name: `${net}, chunks not joined`, command: inNode("unjoined") },
  ];
  const nearBare: Target[] = [
    ...[mesh, "pub/sub", "pair"].map((ours) => ({ ours, rival: net, ratio: 1.3 })),
    { ours: keyed, rival: tls, ratio: 1.3 },
  ];
  const sections: Section[] = [];
  for (const [title, payloadBytes, batch, boundUs] of [
    [meshTitles.short, 64, 150_000, 2.7],
    [meshTitles.long, 100_000, 1_200, 560],
    [meshTitles.huge, 5_000_000, 24, 20_000],
  ] as const) {
    const stuck = new Set<string>();
    const starting = entrants.map(async ({ name, command, urls }) => {
      // Multicast has a rate limit, and Python is slow with short messages.
      const isSlow = name === "multicast" || (name.startsWith("Zenoh") && payloadBytes === 64);
      const messages = Math.ceil(batch / (isSlow ? 30 : 1) / (isQuick ? 5 : 1));
      const port = await freePort();
      const [first = "", second = ""] = urls?.(port) ?? [];
      const open = async (role: StreamJob["role"], url: string): Promise<EndProcess> => {
        const end = start(name, command, { role, url, port, payloadBytes, messages });
        await end.next("listening");
        return end;
      };
      const ends = [await open("publisher", first), await open("subscriber", second)] as const;
      const run = async (): Promise<number> => {
        if (stuck.has(name)) return Number.NaN;
        const late = sleep(batchMsMax, Number.NaN, { ref: false });
        const usedNs = await Promise.race([batchNs(...ends), late]);
        if (Number.isNaN(usedNs)) {
          console.log(`Left out of "${title}": ${name}: a batch took over ${batchMsMax} ms.`);
          stuck.add(name);
        }
        return usedNs / 1_000 / messages;
      };
      return { name, run };
    });
    const rivals = await Promise.all(starting);
    const how = `The CPU time of a publisher and a subscriber together, each in its own process, in ${rounds} alternating batches after a warm-up. Nothing is lost.`;
    const all = [...(await sideBySide(rivals, rounds)).values()];
    const figures = all.filter(({ name }) => !stuck.has(name));
    await killAll();
    sections.push(
      section(title, how, "µs a message", figures, boundUs, payloadBytes > 64 ? nearBare : []),
    );
  }
  return sections;
}

/** Lets the publisher send a batch. Returns the CPU time of both ends. */
async function batchNs(publisher: EndProcess, subscriber: EndProcess): Promise<number> {
  const beforeNs = (await cpuNs([subscriber])) + (await cpuNs([publisher]));
  await subscriber.next("subscribed");
  return (await cpuNs([subscriber, publisher])) - beforeNs;
}

async function idleSections(): Promise<Section[]> {
  const [programs, settleMs, countMs] = isQuick ? [5, 1_000, 1_000] : [30, 5_000, 2_000];
  const figures: Figure[] = [];
  for (const [name, urls] of Object.entries(transports)) {
    if (name === "pub/sub" || name === "pair") continue;
    const port = await freePort();
    const [url] = urls(port);
    const ends = Array.from({ length: programs }, (_, index) =>
      start(name, programAt("./multicast-quiet/end.js"), { role: "plexo", port, index, url }),
    );
    await Promise.all(ends.map((end) => end.next("subscribed")));
    await sleep(settleMs);
    const shares: number[] = [];
    for (let round = 0; round < rounds; round++) {
      const [beforeNs, beforeMs] = [await cpuNs(ends), performance.now()];
      await sleep(countMs);
      const usedNs = (await cpuNs(ends)) - beforeNs;
      shares.push(usedNs / 1_000 / programs / (performance.now() - beforeMs));
    }
    await killAll();
    figures.push(summary(name, shares));
  }
  const how = `${programs} programs each keep one value, and follow those of all others. The mean CPU time of a program, from ${settleMs} ms after the last one is ready.`;
  return [section(meshTitles.idle, how, "ms a second", figures, 25)];
}

async function newcomerSections(): Promise<Section[]> {
  const times = Object.entries(transports)
    .filter(([name]) => name !== "pair")
    .map(([name, urls]) => ({ name, urls, firstMs: [] as number[], staleMs: [] as number[] }));
  for (let round = 0; round < rounds; round++) {
    for (const { name, urls, firstMs, staleMs } of times) {
      const [first, second] = urls(await freePort());
      const keeper = start(name, programAt("./mesh/member.js"), { role: "keeper", url: first });
      await keeper.next("listening");
      // The keeper is past its own start, during which a mesh holds its messages back.
      await sleep(1_200);
      const startedMs = performance.now();
      const url = second;
      const newcomer = start(name, programAt("./mesh/member.js"), { role: "newcomer", url });
      await newcomer.next("subscribed");
      firstMs.push(performance.now() - startedMs);
      await newcomer.next("subscribed");
      const killedMs = performance.now();
      await Promise.all([keeper.kill(), newcomer.next("done")]);
      staleMs.push(performance.now() - killedMs);
      await killAll();
    }
  }
  const first = times.map(({ name, firstMs }) => summary(name, firstMs));
  const stale = times.map(({ name, staleMs }) => summary(name, staleMs));
  const boundMs = (first.find(({ name }) => name === "pub/sub")?.median ?? 0) + 200;
  const howFirst = `From the start of a process until it receives a message of a running program, which sends one every 5 ms. The bound is that of pub/sub plus 200 ms.`;
  const howStale = "From SIGKILL until another program's state marks the kept value as stale.";
  return [
    section(meshTitles.first, howFirst, "ms", first, boundMs),
    section(meshTitles.stale, howStale, "ms", stale, 500),
  ];
}

/** @param bound The most that the mesh may need, with or without a key. */
function section(
  title: string,
  how: string,
  unit: string,
  measured: readonly Figure[],
  bound: number,
  more: readonly Target[] = [],
): Section {
  const all = [...measured, summary("the bound", [bound])];
  const figures = new Map(all.map((figure) => [figure.name, figure]));
  const targets = [mesh, keyed].map((ours) => ({ ours, rival: "the bound", ratio: 1 }));
  const common = { title, unit, figures, higherIsBetter: false };
  return { ...common, how: `${made} ${how}`, targets: [...targets, ...more] };
}

/** Each call of the result names a new mesh. */
function meshUrls(parameters: string): Urls {
  return () => {
    const url = `mesh://bench-${randomBytes(6).toString("hex")}?interface=127.0.0.1&port=0${parameters}`;
    return [url, url];
  };
}

async function cpuNs(ends: readonly EndProcess[]): Promise<number> {
  for (const end of ends) end.begin();
  const reports = await Promise.all(ends.map((end) => end.next("done")));
  return reports.reduce((sum, { elapsedNs }) => sum + elapsedNs, 0);
}

function programAt(path: string): Command {
  return [process.execPath, fileURLToPath(new URL(path, import.meta.url))];
}

function start(name: string, command: Command, job: StreamJob | MemberJob | QuietJob): EndProcess {
  const end = new EndProcess(`${name} ${job.role}`, command, job, patienceMs);
  running.add(end);
  return end;
}

async function killAll(): Promise<void> {
  await Promise.all([...running].map((end) => end.kill()));
  running.clear();
}
