/** Starts a rival's server in a process of its own. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { EndProcess } from "./end-process.ts";
import { type RivalName, token } from "./rivals.ts";

export interface RunningServer extends Disposable {
  readonly url: string;
  /** The process to which the clients connect. */
  readonly end: EndProcess;
}

export async function runServer(
  name: RivalName,
  origin = "http://127.0.0.1",
): Promise<RunningServer> {
  const program = new EndProcess();
  const url = await program.call("serve", name, origin);
  if (name !== "plexo serve")
    return { url, end: program, [Symbol.dispose]: () => program[Symbol.dispose]() };

  const folder = mkdtempSync(join(tmpdir(), "plexo-bench-"));
  const tokenFile = join(folder, "token");
  writeFileSync(tokenFile, token, { mode: 0o600 });
  const files = ["--token-file", tokenFile, "--store", join(folder, "store")];
  const log = ["--log", join(folder, "log.mcap"), "--max-size", "1GB"];
  const end = new EndProcess(["serve", url, "--port", "0", "--origin", origin, ...files, ...log]);
  return {
    url: `ws://${new URL(await end.firstLine()).host}/`,
    end,
    [Symbol.dispose]() {
      for (const each of [end, program]) each[Symbol.dispose]();
      rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
    },
  };
}
