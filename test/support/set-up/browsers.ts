/** Chromium and Firefox: the ones that the environment names, installed ones, or Debian's. */
import { existsSync } from "node:fs";
import { delimiter, join } from "node:path";
import process from "node:process";
import { installFromDebian, mayInstallFromDebian } from "./debian.ts";
import { MissingPeer } from "./missing-peer.ts";

export type BrowserName = "chromium" | "firefox";

/** The first command of each is also the name of Debian's package. */
const commands = {
  chromium: ["chromium", "chromium-browser", "google-chrome"],
  firefox: ["firefox-esr", "firefox"],
} as const;

/**
 * Finds a browser by the variable `CHROMIUM` or `FIREFOX`, or on the path, or installs it.
 * @returns Its file.
 * @throws {MissingPeer} (rejects) if there is none. The message says how to get one.
 */
export async function setUpBrowser(name: BrowserName): Promise<string> {
  const variable = name.toUpperCase();
  const named = process.env[variable];
  if (named) {
    if (existsSync(named)) return named;
    throw new MissingPeer(`${variable} is ${named}, and there is no such file`);
  }
  const [debianName] = commands[name];
  if (look(name) === undefined && (await mayInstallFromDebian())) {
    await installFromDebian([debianName]);
  }
  const file = look(name);
  if (file !== undefined) return file;
  throw new MissingPeer(
    `no ${name} on the path; set ${variable} to its file, or get it on Debian as root by: ` +
      `apt-get install ${debianName}`,
  );
}

function look(name: BrowserName): string | undefined {
  const folders = (process.env["PATH"] ?? "").split(delimiter);
  return commands[name]
    .flatMap((command) => folders.map((folder) => join(folder, command)))
    .find((file) => existsSync(file));
}
