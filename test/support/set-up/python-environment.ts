/** Creates virtual environments of Python, and keeps them until their requirements change. */
import { createHash } from "node:crypto";
import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { resolve } from "node:path";
import { MissingPeer } from "./missing-peer.ts";
import { run, runs } from "./process.ts";
import { findPython } from "./python.ts";

export interface PythonEnvironment {
  /** The path of the environment's Python. */
  readonly python: string;
  /** The installed packages, with versions. */
  readonly description: string;
}

export interface EnvironmentOptions {
  /**
   * The peer in `test/services/interop/peers` whose packages are installed. Default: the name of the
   * environment.
   */
  readonly packagesOf?: string;
  /** A Python whose own packages are also visible. Those listed here are not installed again. */
  readonly system?: { readonly python: string; readonly packages: readonly string[] };
}

/**
 * Installs the packages in `test/services/interop/peers/NAME/requirements.txt`.
 * @param statement Python code that imports the packages and prints the description.
 * @throws {MissingPeer} (rejects) if no suitable Python is available, or the installation fails.
 */
export async function setUpPythonEnvironment(
  name: string,
  statement: string,
  { packagesOf = name, system }: EnvironmentOptions = {},
): Promise<PythonEnvironment> {
  const environment = resolve(`.cache/interop/${name}`);
  const python = `${environment}/bin/python`;
  const requirements = requirementsOf(packagesOf, system?.packages);
  // The hash of the installed requirements. The file is written last.
  const stamp = `${environment}/requirements.sha256`;
  const hash = createHash("sha256").update(requirements.join("\n")).digest("hex");

  const describe = (): Promise<string> => run(python, ["-c", statement]);
  const isInstalled = existsSync(stamp) && readFileSync(stamp, "utf8") === hash;
  let description = isInstalled ? await describe().catch(() => undefined) : undefined;
  if (description === undefined) {
    const base = system?.python ?? (await findPython());
    console.log(`installing ${name} from PyPI into ${environment}, once`);
    rmSync(environment, { recursive: true, force: true });
    try {
      const access = system === undefined ? [] : ["--system-site-packages"];
      const [file, ...pip] = await createEnvironment(base, python, [...access, environment]);
      await run(file, [...pip, "install", "--no-deps", ...requirements]);
      description = await describe();
    } catch (cause) {
      // Probably there is no network, or no wheel for this machine and no C compiler to build one.
      throw new MissingPeer(`it cannot be installed: ${String(cause)}`, { cause });
    }
    writeFileSync(stamp, hash);
  }
  return { python, description: description.trim() };
}

/**
 * Installing pip takes longer than most packages, so the base's pip is used if it is 22.3 or later.
 * @returns The command of a pip for the environment.
 */
async function createEnvironment(
  base: string,
  python: string,
  args: readonly string[],
): Promise<readonly [string, ...string[]]> {
  await run(base, ["-m", "venv", "--without-pip", ...args]);
  const pip = ["-m", "pip", "--python", python];
  if (await runs(base, [...pip, "--version"])) return [base, ...pip];
  await run(base, ["-m", "venv", ...args]);
  return [python, "-m", "pip"];
}

/** The lines with packages, except those in `leftOut`. */
function requirementsOf(peer: string, leftOut: readonly string[] = []): readonly string[] {
  const lines = readFileSync(`test/services/interop/peers/${peer}/requirements.txt`, "utf8").split(
    "\n",
  );
  return lines.filter((line) => /^\w/.test(line) && !leftOut.includes(line.split("==")[0] ?? ""));
}
