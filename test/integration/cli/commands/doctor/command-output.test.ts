import { existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { outputOf } from "../../../../../src/cli/commands/doctor/command-output.ts";
import { needs } from "../../../../support/platform.ts";

test("what a command has printed is never taken for nothing, however late it is read", async () => {
  needs("a POSIX shell");
  const folder = mkdtempSync(join(tmpdir(), "plexo-"));
  const sign = join(folder, "sign");
  try {
    writeFileSync(sign, "");
    const output = outputOf("sh", ["-c", `echo here; rm "${sign}"`], 1);
    // This process is busy until the command is over, and the time for it as well.
    while (existsSync(sign));
    expect([{ text: "here\n" }, { why: "sh does not answer" }]).toContainEqual(await output);
  } finally {
    rmSync(folder, { recursive: true });
  }
});
