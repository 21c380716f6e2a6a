/** Written file: what the generator writes, compiled and imported as a user's project does it. */
import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import process from "node:process";
import { tsc } from "../../../scripts/compiler.js";
import { messageSchema } from "../../../src/codec/protobuf.ts";
import type { Neuron } from "../../../src/core/neuron.ts";
import { type KnownType, typesFile } from "../../../src/inspect/schemas/types-file/types-file.ts";

/**
 * Stricter than the compiler is by default, as projects may be. It finds the declarations in dist/,
 * because with the sources, each run would check all of plexo.
 */
const project = {
  extends: "../../tsconfig.base.json",
  compilerOptions: { noEmit: true },
  include: ["*.ts"],
};

export interface WrittenFile {
  readonly text: string;
  /** What the compiler says of it, and of the program beside it; empty if nothing. */
  readonly faults: string;
  /** What the file exports: neurons, by the names of their constants. */
  readonly neurons: Readonly<Record<string, Neuron>>;
}

/** @param program A module that may import from `./types.ts`. */
export async function writeTypes(types: readonly KnownType[], program = ""): Promise<WrittenFile> {
  return await compileTypes(typesFile(types, { messageSchema }), program);
}

/** Like `writeTypes`, for a file that has already been generated. */
export async function compileTypes(text: string, program = ""): Promise<WrittenFile> {
  mkdirSync(".cache", { recursive: true });
  // Within the repository, where the dependencies are found.
  const folder = mkdtempSync(resolve(".cache", "types-file-"));
  try {
    writeFileSync(join(folder, "types.ts"), text);
    writeFileSync(join(folder, "program.ts"), `${program}\nexport {};\n`);
    writeFileSync(join(folder, "tsconfig.json"), JSON.stringify(project));
    const compiler = spawnSync(process.execPath, [tsc, "-p", folder], { encoding: "utf8" });
    const said = compiler.stdout + compiler.stderr;
    // "as": these are the exports of a file of neurons.
    const neurons = (await import(join(folder, "types.ts"))) as WrittenFile["neurons"];
    return {
      text,
      faults: compiler.status === 0 ? "" : said || "the compiler has failed",
      neurons,
    };
  } finally {
    rmSync(folder, { recursive: true });
  }
}
