/** The shells zsh and fish: installed ones, or Debian's. */
import { installFromDebian, mayInstallFromDebian } from "./debian.ts";
import { runs } from "./process.ts";

/** Installs those that are missing, where that is allowed. The caller checks what is available. */
export async function installShells(): Promise<void> {
  const missing: string[] = [];
  for (const name of ["zsh", "fish"]) if (!(await runs(name, ["--version"]))) missing.push(name);
  if (missing.length > 0 && (await mayInstallFromDebian())) await installFromDebian(missing);
}
