/** The versions of the software in the benchmarks. */
import { readFileSync } from "node:fs";

interface Lock {
  readonly packages: Readonly<Record<string, { readonly version: string }>>;
}

/** In the order in which a benchmark finds their packages. */
const lockFiles = ["bench/package-lock.json", "package-lock.json"];

/** Returns the locked version of an npm package, which need not be installed. */
export function npmVersion(name: string): string {
  for (const file of lockFiles) {
    // "as": a lock file, which npm writes, has this form.
    const { packages } = JSON.parse(readFileSync(file, "utf8")) as Lock;
    const version = packages[`node_modules/${name}`]?.version;
    if (version !== undefined) return version;
  }
  throw new Error(`${name} is neither in ${lockFiles.join(" nor in ")}`);
}
