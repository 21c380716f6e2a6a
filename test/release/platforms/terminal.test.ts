import { execFile } from "node:child_process";
import process from "node:process";
import { promisify } from "node:util";
import { expect, test } from "vitest";
import { openRecording } from "../../../src/record/index.ts";
import { temporaryPath } from "../../support/recording-files.ts";

/** Runs a command in a terminal, closes that at the first output, and prints the wait status. */
const inClosingTerminal = `
import os, pty, sys
child, terminal = pty.fork()
if child == 0:
    os.execv(sys.argv[1], sys.argv[1:])
os.read(terminal, 1)
os.close(terminal)
print(os.waitpid(child, 0)[1])
`;

test("when its terminal closes, a recorder completes the file and exits with 0", async () => {
  const path = await temporaryPath();
  const via = "mesh://terminal?interface=127.0.0.1";
  const command = [process.execPath, "dist/cli/main.js", "record", ">", "-o", path, "--via", via];
  const { stdout } = await promisify(execFile)("python3", ["-c", inClosingTerminal, ...command]);
  expect(stdout).toBe("0\n");
  expect((await openRecording(path)).info.isComplete).toBe(true);
});
