/** The files of the built page. They are read once, so that no request ever names a path on disk. */
import { readdir, readFile } from "node:fs/promises";
import { createRequire } from "node:module";
import { dirname, extname, join } from "node:path";

export interface PageFile {
  readonly contentType: string;
  readonly body: Uint8Array | string;
}

const contentTypes: Readonly<Record<string, string>> = {
  ".html": "text/html; charset=utf-8",
  ".js": "text/javascript; charset=utf-8",
  ".css": "text/css; charset=utf-8",
  ".svg": "image/svg+xml",
  ".txt": "text/plain; charset=utf-8",
};

/** @returns The files by the paths of their URLs. */
export async function readPageFiles(): Promise<ReadonlyMap<string, PageFile>> {
  // The field `imports` of package.json finds the built console, also from the sources.
  const folder = join(dirname(createRequire(import.meta.url).resolve("#console")), "page");
  const files = new Map<string, PageFile>();
  for (const name of await readdir(folder)) {
    const contentType = contentTypes[extname(name)];
    if (contentType === undefined) continue;
    const body = await readFile(join(folder, name));
    files.set(name === "index.html" ? "/" : `/${name}`, { contentType, body });
  }
  return files;
}
