/**
 * MutatedBuild: a copy of the compiled sources in which one rule is broken, so that the sources need no
 * switches for this.
 */
import { cpSync, readFileSync, rmSync, writeFileSync } from "node:fs";

export interface Mutation {
  readonly name: string;
  /** The broken rule. */
  readonly rule: string;
  readonly edits: readonly Edit[];
}

/** A change of the compiled code. */
export interface Edit {
  /** The path of the file in build/. */
  readonly file: string;
  /** Occurs exactly once in the file. */
  readonly code: string;
  /** The replacement. */
  readonly broken: string;
}

/** The folder build/, which contains this file after compilation. */
export const plainBuild: URL = new URL("../../", import.meta.url);

/**
 * Creates the copy.
 * @returns Its folder.
 * @throws {Error} if the code to replace does not occur exactly once.
 */
export function mutatedBuild({ name, edits }: Mutation): URL {
  // Within the repository, so that Node finds its package.json, and reads the files as modules.
  const folder = new URL(`../.cache/mutations/${name}/`, plainBuild);
  rmSync(folder, { recursive: true, force: true });
  for (const part of ["src", "test/simulation"]) {
    cpSync(new URL(part, plainBuild), new URL(part, folder), { recursive: true });
  }
  for (const edit of edits) {
    const path = new URL(edit.file, folder);
    writeFileSync(path, edited(name, readFileSync(path, "utf8"), edit));
  }
  return folder;
}

/**
 * The text of a compiled file after one edit of the mutation `name`.
 * @throws {Error} if the code to replace does not occur exactly once.
 */
export function edited(name: string, text: string, { file, code, broken }: Edit): string {
  const parts = text.split(code);
  if (parts.length !== 2) {
    throw new Error(
      `mutation ${name}: ${file} has this ${parts.length - 1} times, ` +
        `but it has to be there once: ${code}`,
    );
  }
  return parts.join(broken);
}
