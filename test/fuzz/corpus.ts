/**
 * Corpus: the inputs in this repository. Each target has a text file with one input a line, in hex. `#` begins
 * a comment, and an empty line is the empty input.
 */
import { existsSync, readFileSync, writeFileSync } from "node:fs";

/** Relative to the root of the repository, where all its programs are started. */
const pathOf = (target: string): string => `test/fuzz/corpus/${target}.txt`;

/** The inputs of one target, shortest first. */
export function readCorpus(target: string): Uint8Array[] {
  const path = pathOf(target);
  if (!existsSync(path)) return [];
  const lines = readFileSync(path, "utf8").replace(/\n$/, "").split("\n");
  const inputs = lines.map((line, index) => {
    const hex = line.replace(/#.*/, "").trim();
    const input = new Uint8Array(Buffer.from(hex, "hex"));
    // `Buffer.from` stops silently at the first wrong digit.
    if (input.length * 2 !== hex.length) throw new Error(`${path}:${index + 1} is not hex`);
    return input;
  });
  return inputs.sort((one, other) => one.length - other.length);
}

/** Replaces the inputs of one target. */
export function writeCorpus(target: string, inputs: readonly Uint8Array[]): void {
  const lines = inputs.map((input) => `${Buffer.from(input).toString("hex")}\n`);
  writeFileSync(pathOf(target), lines.join(""));
}
