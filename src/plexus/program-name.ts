/** The file name of the program and its process id, such as `press.js 4711`. */
export function programName(): string {
  // Browsers have no `process`.
  const { process } = globalThis as { readonly process?: NodeJS.Process };
  const file = process?.argv?.[1]?.split(/[\\/]/).at(-1);
  return process?.pid === undefined ? "browser" : `${file ?? "node"} ${process.pid}`;
}
