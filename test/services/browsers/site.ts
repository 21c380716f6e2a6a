/** Serves pages on loopback. The benchmarks use this too, so it knows no test runner. */
import { once } from "node:events";
import { readFile } from "node:fs/promises";
import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { extname, join } from "node:path";
import process from "node:process";
import { type BuildOptions, build } from "esbuild";

export interface Site {
  /** Such as `http://127.0.0.1:41234`. It is also the URL of the file `/index.html`. */
  readonly origin: string;
  /** For a WebSocket server to attach to. */
  readonly server: Server;
  close(): Promise<void>;
}

export interface SiteOptions {
  /** Contents by path, such as `/index.html`. */
  readonly files?: Readonly<Record<string, string | Uint8Array>>;
  /** The folder with all other files. */
  readonly folder?: string;
  /** Headers for every response. */
  readonly headers?: Readonly<Record<string, string>>;
}

const contentTypes: Readonly<Record<string, string>> = {
  ".html": "text/html; charset=utf-8",
  ".js": "text/javascript",
  ".mjs": "text/javascript",
  ".css": "text/css",
};

/** Bundles TypeScript for a browser. It imports `plexo` from `dist`, as a user's page does. */
export async function bundle(source: string, options: BuildOptions = {}): Promise<string> {
  const { outputFiles } = await build({
    stdin: { contents: source, loader: "tsx", resolveDir: process.cwd() },
    bundle: true,
    format: "esm",
    // Our tsconfig.json would lead from "plexo" to the sources.
    tsconfigRaw: {},
    logLevel: "silent",
    ...options,
    write: false,
  });
  return outputFiles[0]?.text ?? "";
}

/** The files of a page that runs `source` as a module, and has `body` as its HTML. */
export async function pageFiles(source: string, body = ""): Promise<Record<string, string>> {
  return {
    "/index.html": `<!doctype html><title>test</title>${body}<script type="module" src="/page.js"></script>`,
    "/page.js": await bundle(source),
  };
}

export async function openSite({ files = {}, folder, headers }: SiteOptions): Promise<Site> {
  const contentOf = async (path: string) =>
    files[path] ?? (folder === undefined ? undefined : await readFile(join(folder, path)));
  const respond = async (request: IncomingMessage, response: ServerResponse) => {
    const { pathname } = new URL(request.url ?? "/", "http://127.0.0.1");
    const path = pathname === "/" ? "/index.html" : pathname;
    const content = await contentOf(path).catch(() => undefined);
    // A browser asks for the icon unprompted, and would log an error.
    const missing = path === "/favicon.ico" ? 204 : 404;
    const type = contentTypes[extname(path)] ?? "application/octet-stream";
    response.writeHead(content === undefined ? missing : 200, { "content-type": type, ...headers });
    response.end(content);
  };
  const server = createServer((request, response) => void respond(request, response));
  await once(server.listen(0, "127.0.0.1"), "listening");
  return {
    // "as": it listens on a port.
    origin: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    server,
    async close() {
      server.close();
      server.closeAllConnections();
    },
  };
}
