/** Installs Wine, the Windows builds of Node and Python, and a project with the packed plexo. */
import { existsSync } from "node:fs";
import { cp, mkdir, rm, writeFile } from "node:fs/promises";
import { join, resolve } from "node:path";
import process from "node:process";
import { installFromDebian, mayInstallFromDebian } from "../../support/set-up/debian.ts";
import { setUpPackedProject } from "../../support/set-up/packed-project.ts";
import { run, runs } from "../../support/set-up/process.ts";
import { findPython } from "../../support/set-up/python.ts";

/** Wine 8 cannot run Node 24. */
const nodeVersion = "22";
const pythonVersion = "3.12";

export async function setUpWine(): Promise<void> {
  if (await runs("wine", ["--version"])) return;
  if (await mayInstallFromDebian()) await installFromDebian(["wine", "wine64", "binutils"]);
  if (!(await runs("wine", ["--version"]))) throw new Error("This step needs Wine; install it");
}

/** @returns The folder of node.exe and python.exe. */
export async function setUpRuntimes(): Promise<string> {
  const folder = resolve(process.env["WINDOWS_RUNTIMES"] ?? ".cache/windows");
  if (["node.exe", "python.exe"].every((file) => existsSync(join(folder, file)))) return folder;
  if (process.env["WINDOWS_RUNTIMES"] !== undefined)
    throw new Error(`WINDOWS_RUNTIMES must name a folder with node.exe and python.exe: ${folder}`);
  if (!(await runs("micromamba", ["--version"])))
    throw new Error("This step needs micromamba, or node.exe and python.exe in WINDOWS_RUNTIMES");
  await run("micromamba", [
    ...["create", "-q", "-y", "-p", folder, "--platform", "win-64"],
    ...["--override-channels", "-c", "conda-forge"],
    ...[`nodejs=${nodeVersion}`, `python=${pythonVersion}`],
  ]);
  return folder;
}

/** Fills `folder` with plexo, its Python client, the quickstart and the programs of the tests. */
export async function setUpProject(folder: string): Promise<void> {
  await mkdir(folder, { recursive: true });
  const packed = await setUpPackedProject();
  const sources = [packed, "examples/quickstart", "test/release/windows/programs"];
  for (const source of sources) await cp(source, folder, { recursive: true, dereference: true });
  await rm(packed, { recursive: true });
  await cp("node_modules/zod", join(folder, "node_modules/zod"), { recursive: true });
  // On Windows, npm writes this shim. The Python client must find it, and must not run it.
  await writeFile(join(folder, "node_modules/.bin/plexo.cmd"), "@exit /b 1\r\n");

  const environment = join(folder, ".venv");
  await run(await findPython(), ["-m", "venv", environment]);
  await run(join(environment, "bin/pip"), [
    ...["install", "-q", "--no-compile", "--target", folder, "--only-binary=:all:"],
    ...["--platform", "win_amd64", "--python-version", pythonVersion],
    ...["-c", "clients/python/tests/requirements.txt", "./clients/python"],
  ]);
}

/**
 * pydantic takes random numbers from bcryptprimitives.dll, which Wine 8 lacks. This links a library
 * that forwards the call to an older function with the same arguments.
 */
export async function addRandomLibrary(systemFolder: string): Promise<void> {
  const library = "bcryptprimitives.dll";
  if (existsSync(join(systemFolder, library))) return;
  const exports = "EXPORTS\nProcessPrng = advapi32.SystemFunction036\n";
  await writeFile(join(systemFolder, "random.def"), exports);
  const args = ["-m", "i386pep", "--shared", "-e", "0", "random.def", "-o", library];
  await run("ld", args, { cwd: systemFolder });
}
