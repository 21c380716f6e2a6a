/** Opens a URL that contains a secret in the user's browser. */
import { spawn } from "node:child_process";
import { existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { homedir, tmpdir } from "node:os";
import { join } from "node:path";
import process from "node:process";
import { report, type Shell } from "../../shell.ts";

/** How long a browser may take to start. */
const fileMsMax = 60_000;

/**
 * Other users can read the arguments of a process. So the browser gets the path of a private file that
 * redirects to the URL. A failure is only reported.
 * @returns A function that removes the file.
 */
export function openBrowser(url: string, shell: Shell): () => void {
  const opener = openerOf(shell.env);
  if (opener === undefined) return () => {};
  let folder: string | undefined;
  const fail = (reason: unknown): void => {
    const text = reason instanceof Error ? reason.message : String(reason);
    report(shell, `cannot open a browser (${text}); open the URL yourself`);
  };
  const remove = (): void => {
    try {
      if (folder !== undefined) rmSync(folder, { recursive: true, force: true });
    } catch (error) {
      report(shell, `cannot remove ${folder}: ${String(error)}`);
    }
  };
  try {
    // A browser that is installed as a snap, as on Ubuntu, has its own /tmp.
    const hasSnaps = process.platform === "linux" && existsSync(join(homedir(), "snap"));
    folder = mkdtempSync(join(hasSnaps ? homedir() : tmpdir(), "plexo-console-"));
    const file = join(folder, "open.html");
    const page = `<!doctype html><meta http-equiv="refresh" content="0;url=${url}"><title>plexo</title>`;
    writeFileSync(file, page, { mode: 0o600 });
    // Detached, so that Ctrl-C does not end a browser that this has started.
    spawn(opener, [file], { stdio: "ignore", detached: true })
      .on("error", fail)
      .on("exit", (code) => {
        // Explorer exits with 1 even if it succeeds.
        if (code !== 0 && opener !== "explorer.exe") fail(`${opener} has failed`);
      })
      .unref();
  } catch (error) {
    fail(error);
  }
  setTimeout(remove, fileMsMax).unref();
  return remove;
}

/** The program that opens a file; undefined on a machine without a desktop. */
function openerOf(env: Shell["env"]): string | undefined {
  if (env["BROWSER"]) return env["BROWSER"] === "none" ? undefined : env["BROWSER"];
  if (process.platform === "darwin") return "open";
  if (process.platform === "win32") return "explorer.exe";
  return env["DISPLAY"] || env["WAYLAND_DISPLAY"] ? "xdg-open" : undefined;
}
