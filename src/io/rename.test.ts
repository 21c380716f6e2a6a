import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import timers from "node:timers/promises";
import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import { DurableFile } from "./durable-file.ts";
import { writeAtomically } from "./large-file.ts";
import { Staging } from "./staging.ts";

const bytes = new TextEncoder().encode("new");

let file: DurableFile;
let waitedMs: number;
beforeEach(() => {
  file = new DurableFile(fs.mkdtempSync(join(tmpdir(), "plexo-rename-")), "values");
  fs.writeFileSync(file.path, "old");
  waitedMs = 0;
});
afterEach(() => {
  vi.restoreAllMocks();
  syncBuiltinESMExports();
  fs.rmSync(file.directory, { recursive: true });
});

/** Lets renames fail until the caller has waited for `durationMs`. Waits take no real time. */
function refuseRenames(platform: NodeJS.Platform, code: string, durationMs: number): void {
  const { renameSync } = fs;
  const rename = (from: fs.PathLike, to: fs.PathLike): void => {
    if (waitedMs < durationMs) throw Object.assign(new Error(code), { code });
    renameSync(from, to);
  };
  vi.spyOn(process, "platform", "get").mockReturnValue(platform);
  vi.spyOn(fs, "renameSync").mockImplementation(rename);
  vi.spyOn(fs.promises, "rename").mockImplementation(async (from, to) => rename(from, to));
  vi.spyOn(timers, "setTimeout").mockImplementation(async (delayMs = 0) => {
    waitedMs += delayMs;
  });
  vi.spyOn(Atomics, "wait").mockImplementation((_array, _index, _value, delayMs = 0) => {
    waitedMs += delayMs;
    return "timed-out";
  });
  syncBuiltinESMExports();
}

const writers = {
  "DurableFile.replace": () => file.replace([bytes]),
  "DurableFile.replaceSync": async () => file.replaceSync([bytes]),
  writeAtomically: () =>
    writeAtomically(file.path, { overwrite: true }, (path) => fs.promises.writeFile(path, bytes)),
  "Staging.publish": async () => {
    const staging = await Staging.beside(file.path);
    const staged = await staging.create();
    await staged.append(bytes);
    await staged.finish();
    await staging.publish(new Map([[file.path, staged]]), true);
  },
};

describe.each(Object.entries(writers))("%s", (_, write) => {
  test.each(["EPERM", "EACCES", "EBUSY"])("outlasts two seconds of %s on Windows", async (code) => {
    refuseRenames("win32", code, 2000);
    await write();
    expect(fs.readFileSync(file.path, "utf8")).toBe("new");
    expect(waitedMs).toBeGreaterThanOrEqual(2000);
  });

  test("reports a lasting refusal, and keeps the old file", async () => {
    refuseRenames("win32", "EPERM", 5000);
    await expect(write()).rejects.toThrow("EPERM");
    expect(fs.readFileSync(file.path, "utf8")).toBe("old");
  });

  test.each([
    ["linux", "EACCES"],
    ["darwin", "EPERM"],
    ["win32", "ENOSPC"],
  ] as const)("on %s reports %s at once", async (platform, code) => {
    refuseRenames(platform, code, 1);
    await expect(write()).rejects.toThrow(code);
    expect(waitedMs).toBe(0);
  });
});
