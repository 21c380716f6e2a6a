/** Installs Debian packages, where that is allowed. */
import { mkdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import process from "node:process";
import { run, runs } from "./process.ts";

/** Whether this system uses Debian's packages, and we are root. */
export async function mayInstallFromDebian(): Promise<boolean> {
  return process.getuid?.() === 0 && (await runs("apt-get", ["--version"]));
}

/** One at a time: another test file may need it, too, and apt does not wait for its lock. */
async function aptGet(
  args: readonly string[],
  options: Parameters<typeof run>[2] = {},
): Promise<void> {
  await run("flock", [join(tmpdir(), "plexo-apt-get.lock"), "apt-get", ...args], options);
}

let isUpdated = false;

/** Fetches the package lists, once for each process. */
async function update(): Promise<void> {
  if (!isUpdated) await aptGet(["update"]);
  isUpdated = true;
}

/** Installs packages. Failures are only logged: the caller checks what is available afterwards. */
export async function installFromDebian(packages: readonly string[]): Promise<void> {
  console.log(`installing from Debian: ${packages.join(" ")}`);
  const env = { ...process.env, DEBIAN_FRONTEND: "noninteractive" };
  try {
    await update();
    await aptGet(["install", "-y", "--no-install-recommends", ...packages], { env });
  } catch (error) {
    // Not every release has every package.
    console.log(String(error));
  }
}

/**
 * Unpacks packages into a folder without installing them, since some start a service at each boot. Failures
 * are only logged, too.
 */
export async function unpackFromDebian(folder: string, packages: readonly string[]): Promise<void> {
  console.log(`unpacking from Debian into ${folder}, once: ${packages.join(" ")}`);
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder, { recursive: true });
  try {
    await update();
    await aptGet(["download", ...packages], { cwd: folder });
    await run("sh", ["-c", 'for file in *.deb; do dpkg-deb -x "$file" .; done'], { cwd: folder });
  } catch (error) {
    // Not every release has every package.
    console.log(String(error));
  }
}
