/** Corpus: the inputs in this repository, one per file, named by their hash. */
import { createHash } from "node:crypto";
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";

/** Relative to the root of the repository, where all its programs are started. */
const folder = "test/fuzz/corpus";

/** The inputs of one target, shortest first. */
export function readCorpus(target: string): Uint8Array[] {
  const of = join(folder, target);
  if (!existsSync(of)) return [];
  return readdirSync(of)
    .filter((name) => !name.startsWith("."))
    .map((name) => new Uint8Array(readFileSync(join(of, name))))
    .sort((one, other) => one.length - other.length);
}

/** Replaces the inputs of one target. */
export function writeCorpus(target: string, inputs: readonly Uint8Array[]): void {
  rmSync(join(folder, target), { recursive: true, force: true });
  for (const input of inputs) keep(join(folder, target), input);
}

/** Saves an input. @returns The path of its file. */
export function keep(inFolder: string, input: Uint8Array): string {
  const path = join(inFolder, createHash("sha256").update(input).digest("hex").slice(0, 16));
  mkdirSync(inFolder, { recursive: true });
  writeFileSync(path, input);
  return path;
}
