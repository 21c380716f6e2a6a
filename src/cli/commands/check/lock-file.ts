/** Reads and writes the lock file. Every later version must open test/golden/lock-1.json. */
import { readFile } from "node:fs/promises";
import { StoreError } from "plexo";
import { Staging } from "../../../io/staging.ts";
import { isObject } from "../../../util/checks/is-object.ts";
import { reasonOf } from "../../../util/text/failure-reason.ts";
import { decodeFileText } from "../../../util/text/file-text.ts";
import type { Definition } from "./definition.ts";

const format = 1;

export interface Recorded extends Definition {
  /** Counts from 1 for each topic. */
  readonly version: number;
  /** True if an accepted change has broken this version, so that it is not compared. */
  readonly isRetired?: boolean;
  /** The only direction that is still compared, because `--need` has allowed a break of the other. */
  readonly need?: "backward" | "forward";
  /** True if `--accept` has allowed this version to have no schema. */
  readonly isUnchecked?: boolean;
}

/** @returns Undefined if there is no such file. @throws {StoreError} (rejects) */
export async function readLock(path: string): Promise<readonly Recorded[] | undefined> {
  try {
    return parse(decodeFileText(await readFile(path)));
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code === "ENOENT") return undefined;
    const hint = cause instanceof SyntaxError ? "; it is damaged, so restore it" : "";
    const message = `cannot read ${path}: ${reasonOf(cause)}${hint}`;
    throw new StoreError(message, { cause, details: { path } });
  }
}

function parse(text: string): readonly Recorded[] {
  if (/^(?:<{7}|={7}|>{7})/m.test(text)) {
    throw new Error("it has a merge conflict; take the released side, and run --update again");
  }
  const lock: unknown = JSON.parse(text);
  const { format: found, types } = isObject(lock) ? lock : {};
  if (typeof found === "number" && found > format) {
    throw new Error(`it has format ${found}, and this plexo reads format ${format}; update plexo`);
  }
  if (found !== format || !Array.isArray(types)) throw new Error("it is no lock file of plexo");
  const index = types.findIndex((each) => !isRecorded(each));
  if (index >= 0) throw new SyntaxError(`entry ${index + 1} of types is malformed`);
  return types as Recorded[];
}

const isText = (value: unknown): boolean => typeof value === "string";
const isTexts = (value: unknown): boolean => Array.isArray(value) && value.every(isText);

function isRecorded(entry: unknown): boolean {
  if (!isObject(entry)) return false;
  const { topic, version, isRetired = false, schema, keep = true, reply = "", failure } = entry;
  const { need = "backward", isUnchecked = false, key = "" } = entry;
  return (
    /^[^.]+(?:\.[^.]+){2,}$/.test(typeof topic === "string" ? topic : "") &&
    Number.isSafeInteger(version) &&
    typeof isRetired === "boolean" &&
    (need === "backward" || need === "forward") &&
    typeof isUnchecked === "boolean" &&
    isSchema(schema) &&
    isText(reply) &&
    isText(key) &&
    (keep === true || isTexts(keep)) &&
    (failure === undefined ||
      (isObject(failure) && isText(failure["codec"]) && isSchema(failure["schema"])))
  );
}

function isSchema(schema: unknown): boolean {
  if (!isObject(schema)) return schema === undefined;
  const { notation, json, lines } = schema;
  return isText(notation) && (isObject(json) || isTexts(lines));
}

/** Replaces the file atomically. @throws {StoreError} (rejects) */
export async function writeLock(path: string, entries: readonly Recorded[]): Promise<void> {
  const types = entries.toSorted((one, other) => {
    return one.topic === other.topic
      ? one.version - other.version
      : one.topic < other.topic
        ? -1
        : 1;
  });
  const staging = await Staging.beside(path);
  try {
    const file = await staging.create();
    await file.append(new TextEncoder().encode(`${JSON.stringify({ format, types }, null, 2)}\n`));
    await file.finish();
    await staging.publish(new Map([[path, file]]), true);
  } finally {
    await staging.close();
  }
}
