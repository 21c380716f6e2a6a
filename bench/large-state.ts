/**
 * `npm run bench -- large-state`: the CPU time of one change, of a late client's snapshot and of
 * `GET /state`, with 1,000 and 10,000 keys, beside Socket.IO and Fastify. Name `whole`, `key`, `snapshot`
 * or `http` to run only those scenes. `--quick` has short rounds, and its results are not saved.
 */
import { parseArgs } from "node:util";
import { type Library, largeStateTitle, type Scene } from "./large-state/job.ts";
import { Programs } from "./large-state/programs.ts";
import { amount } from "./report.ts";
import { tell } from "./results-file.ts";
import { processesSideBySide } from "./side-by-side.ts";

interface Comparison {
  readonly scene: Scene;
  readonly title: string;
  readonly ours: readonly Library[];
  readonly peer: Library;
  /** How often a round repeats the scene. */
  readonly countOf: (keyCount: number) => number;
  /** The warm-up, in rounds. Code that runs once for each change needs thousands of them to be compiled. */
  readonly warmUpRounds: number;
}

const change = {
  ours: ["plexo/client", "a plexus"],
  peer: "Socket.IO",
  countOf: () => 500,
  warmUpRounds: 16,
} as const;
const comparisons: readonly Comparison[] = [
  { ...change, scene: "whole", title: "one change, `subscribe` to the whole state" },
  { ...change, scene: "key", title: "one change, `subscribe` to read one key" },
  {
    scene: "snapshot",
    title: "a late client's snapshot",
    ours: ["plexo/client"],
    peer: "Socket.IO",
    warmUpRounds: 2,
    countOf: (keyCount) => 40_000 / keyCount,
  },
  {
    scene: "http",
    title: "`GET /state`",
    ours: ["HttpGateway"],
    peer: "Fastify",
    warmUpRounds: 2,
    countOf: (keyCount) => 40_000 / keyCount,
  },
];

const { values, positionals } = parseArgs({
  options: { quick: { type: "boolean" } },
  allowPositionals: true,
});
const isQuick = values.quick === true;
const lines = [
  "| CPU time of all processes | keys | plexo | µs | peer | µs | ratio |",
  "| --- | ---: | --- | ---: | --- | ---: | ---: |",
];
for (const comparison of comparisons) {
  if (positionals.length > 0 && !positionals.includes(comparison.scene)) continue;
  for (const keyCount of [1_000, 10_000]) lines.push(...(await rowsOf(comparison, keyCount)));
}
const text = lines.join("\n");
await tell([{ title: largeStateTitle, text }], { keeps: !isQuick && positionals.length === 0 });

async function rowsOf(comparison: Comparison, keyCount: number): Promise<string[]> {
  const { scene, title, ours, peer, countOf, warmUpRounds } = comparison;
  const count = Math.ceil(countOf(keyCount) / (isQuick ? 5 : 1));
  const all = [...ours, peer].map((library) => ({ library, programs: new Programs() }));
  try {
    await Promise.all(
      all.map(async ({ library, programs }) => {
        await programs.start({ library, scene, keyCount });
        await programs.measure(warmUpRounds * count);
      }),
    );
    const rivals = all.map(({ library, programs }) => ({
      name: library,
      run: () => programs.measure(count),
    }));
    const figures = await processesSideBySide(rivals, isQuick ? 3 : 7);
    const usOf = (library: Library): number => figures.get(library)?.median ?? Number.NaN;
    return ours.map((library) => {
      const [us, peerUs] = [usOf(library), usOf(peer)];
      const sides = [library, amount(us), peer, amount(peerUs)];
      const cells = [title, amount(keyCount), ...sides, (peerUs / us).toFixed(2)];
      return `| ${cells.join(" | ")} |`;
    });
  } finally {
    for (const { programs } of all) programs[Symbol.dispose]();
  }
}
