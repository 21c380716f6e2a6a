/** The HTTP server: it serves the page's files to anyone, and the rest to those who have the token. */
import { Buffer } from "node:buffer";
import { createReadStream } from "node:fs";
import { stat } from "node:fs/promises";
import type { IncomingMessage, RequestListener, ServerResponse } from "node:http";
import { pipeline } from "node:stream/promises";
import { UsageError } from "plexo";
import type { RequestFilter } from "../../ganglion/websocket/request-filter.ts";
import { isSameSecret } from "../../io/websocket-listener.ts";
import { tokenOf } from "../http/access.ts";
import type { Result } from "./api.ts";
import type { PageFile } from "./page-files.ts";

export interface Tokens {
  readonly token: string;
  /** Its holder cannot send or record, and gets no requests or replies. */
  readonly readToken?: string | undefined;
}

type Access = "full" | "read-only";

export interface HandlerOptions {
  readonly filter: RequestFilter;
  readonly tokens: Tokens;
  readonly files: ReadonlyMap<string, PageFile>;
  readonly backend: Routes;
}

export interface Routes {
  /** Runs one call, which is not validated yet. */
  call(call: unknown, access: Access): Promise<Result>;
  /** Makes the file of a request, which is not validated yet. The file exists while `send` runs. */
  download(
    request: unknown,
    access: Access,
    signal: AbortSignal,
    send: (download: Download) => Promise<void>,
  ): Promise<void>;
}

export interface Download {
  readonly path: string;
  /** Safe in a header as it is. */
  readonly name: string;
  readonly contentType: string;
  /** Sentences about what the file lacks. */
  readonly notes: readonly string[];
}

const bodyBytesMax = 1024 * 1024;
const callsMax = 64;
/** Notes travel in a header, whose size clients limit. */
const notesMax = 4;
const noteLengthMax = 300;
/** A connection that never sends a byte, or never reads, must not keep its slot. */
export const idleMsMax = 60_000;

const policy = [
  "default-src 'none'",
  "script-src 'self'",
  "style-src 'self'",
  "img-src 'self' data:",
  "connect-src 'self'",
  "worker-src 'self'",
  "base-uri 'none'",
  "form-action 'none'",
  "frame-ancestors 'none'",
].join("; ");

const commonHeaders = {
  "content-security-policy": policy,
  "x-frame-options": "DENY",
  "x-content-type-options": "nosniff",
  "referrer-policy": "no-referrer",
  "cross-origin-resource-policy": "same-origin",
  "cache-control": "no-store",
};

export class HttpError extends Error {
  readonly status: number;

  constructor(status: number, message: string) {
    super(message);
    this.status = status;
  }
}

export function createHandler(options: HandlerOptions): RequestListener {
  return (request, response) => {
    handle(request, response, options).catch((error: unknown) => {
      // The client sees that the body is shorter than announced.
      if (response.headersSent) return void response.destroy();
      // The rest of a refused request is not worth keeping the connection for.
      if (!request.complete) response.setHeader("connection", "close");
      const body = error instanceof Error ? error.message : String(error);
      const status =
        error instanceof HttpError ? error.status : error instanceof UsageError ? 400 : 500;
      respond(response, status, { contentType: "text/plain; charset=utf-8", body });
    });
  };
}

function respond(response: ServerResponse, status: number, { contentType, body }: PageFile): void {
  const length = Buffer.byteLength(body);
  response.writeHead(status, {
    ...commonHeaders,
    "content-type": contentType,
    "content-length": length,
  });
  response.end(body);
}

/** @throws {HttpError} */
async function handle(
  request: IncomingMessage,
  response: ServerResponse,
  { filter, tokens, files, backend }: HandlerOptions,
): Promise<void> {
  const { method, url = "" } = request;
  if (filter.refusalOf(request) !== undefined) {
    throw new HttpError(
      403,
      "only the console's own page may send requests to it; open it by its address, or give its host name to --host",
    );
  }
  const [path = ""] = url.split("?");
  if (path !== "/api" && path !== "/download") {
    const file = files.get(path);
    if (file === undefined) throw new HttpError(404, "there is no such file");
    if (method !== "GET" && method !== "HEAD") throw new HttpError(405, "use GET");
    return respond(response, 200, file);
  }
  if (method !== "POST") throw new HttpError(405, "use POST");
  const access = accessOf(request, tokens);
  if (access === undefined) {
    throw new HttpError(
      401,
      "the token is missing or wrong; open the URL that the console printed",
    );
  }
  const closed = new AbortController();
  if (path === "/download") response.once("close", () => closed.abort());
  const body = parseJson(await readBody(request));
  if (path === "/download") {
    // The connection is idle while a large file is written.
    request.socket.setTimeout(0);
    return await backend.download(body, access, closed.signal, (file) => sendFile(response, file));
  }
  const results: Result[] = [];
  for (const each of callsIn(body)) {
    // A client that has gone would not learn the outcome of further commands.
    if (request.socket.destroyed) break;
    results.push(await backend.call(each, access));
  }
  respond(response, 200, { contentType: "application/json", body: JSON.stringify(results) });
}

/** @returns Undefined if the token is missing or wrong. */
function accessOf(request: IncomingMessage, { token, readToken }: Tokens): Access | undefined {
  const given = tokenOf(request, undefined);
  if (given === undefined) return undefined;
  if (isSameSecret(given, token)) return "full";
  return readToken !== undefined && isSameSecret(given, readToken) ? "read-only" : undefined;
}

async function sendFile(response: ServerResponse, download: Download): Promise<void> {
  const { path, name, contentType } = download;
  const notes = download.notes.slice(0, notesMax).map((note) => note.slice(0, noteLengthMax));
  response.setTimeout(idleMsMax);
  response.writeHead(200, {
    ...commonHeaders,
    "content-type": contentType,
    "content-length": (await stat(path)).size,
    "content-disposition": `attachment; filename="${name}"`,
    "plexo-notes": encodeURIComponent(JSON.stringify(notes)),
  });
  await pipeline(createReadStream(path), response);
}

/** Reads an oversized body to its end without storing it, so that the client gets the error. */
async function readBody(request: AsyncIterable<Uint8Array>): Promise<string> {
  const chunks: Uint8Array[] = [];
  let byteCount = 0;
  for await (const chunk of request) {
    byteCount += chunk.length;
    if (byteCount <= bodyBytesMax) chunks.push(chunk);
  }
  if (byteCount <= bodyBytesMax) return Buffer.concat(chunks).toString();
  throw new HttpError(413, `the request has ${byteCount} bytes; the limit is ${bodyBytesMax}`);
}

function parseJson(body: string): unknown {
  try {
    return JSON.parse(body);
  } catch {
    throw new HttpError(400, "the request is not JSON");
  }
}

function callsIn(calls: unknown): readonly unknown[] {
  if (!Array.isArray(calls)) throw new HttpError(400, "the request must be an array of calls");
  if (calls.length <= callsMax) return calls;
  throw new HttpError(413, `the request has ${calls.length} calls; the limit is ${callsMax}`);
}
