/** Finds the data that the releases have stored. See test/golden/README.md. */
import { cpSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { onTestFinished } from "vitest";

const versions = ["0.1", "0.2", "0.3", "0.4", "0.5", "0.6", "0.7", "0.8", "0.9", "0.10"];

/** The given release and all later ones. */
export function versionsFrom(first: string): string[] {
  return versions.slice(versions.indexOf(first));
}

export function storedPath(version: string, name: string): string {
  return resolve("test/golden/stored", version, name);
}

/** Copies a file or folder for a test that changes it. Returns the path of the copy. */
export function copyOfStored(version: string, name: string): string {
  const folder = mkdtempSync(join(tmpdir(), "plexo-stored-"));
  onTestFinished(() => rmSync(folder, { recursive: true, maxRetries: 5 }));
  const path = join(folder, name);
  cpSync(storedPath(version, name), path, { recursive: true });
  return path;
}
