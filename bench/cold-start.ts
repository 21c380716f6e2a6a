/**
 * Measures the time from the start of two programs on one network to the first message between them.
 */
import { type ChildProcess, spawn } from "node:child_process";
import process from "node:process";
import { fileURLToPath } from "node:url";
import { freePort } from "../test/support/free-port.ts";
import type { Section } from "./report.ts";
import { processesSideBySide } from "./side-by-side.ts";

const end = fileURLToPath(new URL("./cold-start/end.js", import.meta.url));

// A run takes far less time than this.
const patienceMs = 20_000;

export async function coldStartSections(rounds: number): Promise<Section[]> {
  const [whole, agreeing] = [
    "from the start of both programs",
    "from when both are on the network",
  ];
  const agreeingMs: number[] = [];
  const run = async (): Promise<number> => {
    const times = await firstMessage();
    agreeingMs.push(times.agreeingMs);
    return times.wholeMs;
  };
  const figures = new Map([
    ...(await processesSideBySide([{ name: whole, run }], rounds)),
    ...(await processesSideBySide([{ name: agreeing, run: () => agreeingMs.pop() ?? 0 }], rounds)),
  ]);
  figures.set("the bound", { name: "the bound", median: 500, min: 500, max: 500 });
  return [
    {
      title: "Multicast, cold start",
      how:
        "Two programs that share only a type start at the same time. The time until the reactant has the " +
        "first typed JSON, with and without the start of Node and all imports.",
      unit: "ms",
      higherIsBetter: false,
      figures,
      targets: [{ ours: whole, rival: "the bound", ratio: 1 }],
    },
  ];
}

/** Measures one run. @throws {Error} (rejects) if no message arrives, or if a program fails. */
async function firstMessage(): Promise<{ readonly wholeMs: number; readonly agreeingMs: number }> {
  // A port that no other program uses, so that the network is empty at the start.
  const port = await freePort();
  const startedMs = performance.now();
  const programs = [start(port, "receiver"), start(port, "sender")];
  let openMs = startedMs;
  let heardMs = Number.NaN;
  for (const { stdout } of programs) {
    stdout?.on("data", (text: Buffer) => {
      const nowMs = performance.now();
      if (text.includes("open")) openMs = nowMs;
      if (text.includes("heard")) heardMs = nowMs;
    });
  }
  await Promise.all(programs.map(endOf));
  if (Number.isNaN(heardMs)) throw new Error("the first message has not come");
  return { wholeMs: heardMs - startedMs, agreeingMs: heardMs - openMs };
}

function start(port: number, role: "receiver" | "sender"): ChildProcess {
  return spawn(process.execPath, [end, `${port}`, role], {
    stdio: ["ignore", "pipe", "inherit"],
    timeout: patienceMs,
  });
}

function endOf(program: ChildProcess): Promise<void> {
  return new Promise((resolve, reject) => {
    program.once("error", reject);
    program.once("exit", (code, signal) => {
      if (code === 0) resolve();
      else reject(new Error(`a program of the cold start ended with ${signal ?? code}`));
    });
  });
}
