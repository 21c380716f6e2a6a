/**
 * Creates and reads CURVE key files. A file holds a node's key pair, the clients that it allows and
 * the servers that it connects to, one per line:
 *
 *     public-key KEY
 *     secret-key KEY
 *     client KEY NAME
 *     server KEY HOST:PORT
 */

import { createSecretFile, readSecretFile } from "../../io/secret-file.ts";
import { UsageError } from "../../util/errors.ts";
import type { CurveOptions } from "./curve.ts";
import { type CurveKeys, generateCurveKeys, parseKey } from "./keys.ts";

const head = `# CURVE keys of one plexo node. Anyone who can read this file can impersonate the node.
# Allowed clients, one per line (client * allows all):     client PUBLIC-KEY NAME
# Servers to connect to (without an address: all others):  server PUBLIC-KEY HOST:PORT
`;

/**
 * Generates a key pair, and writes it to a file that only its owner can read. Never overwrites a
 * file.
 * @returns The key pair. Give the public key to the peers.
 * @throws {TransportError} (rejects) if the file exists already or cannot be created.
 */
export async function createCurveFile(path: string): Promise<CurveKeys> {
  const keys = generateCurveKeys();
  const lines = `public-key ${keys.publicKey}\nsecret-key ${keys.secretKey}\n`;
  await createSecretFile(path, head + lines);
  return keys;
}

/**
 * Reads the options of `curve` from a file made by `createCurveFile`, including the `client` and
 * `server` lines that you have added.
 * @throws {UsageError} (rejects) if other users can read the file, or a line is invalid, missing or
 *   repeated.
 * @throws {TransportError} (rejects) if the file cannot be read.
 */
export async function readCurveFile(path: string): Promise<CurveOptions> {
  const text = await readSecretFile(path);
  const entries = text.split("\n").flatMap((line, index) => {
    return readLine(line, `line ${index + 1} of the key file ${path}`);
  });
  const servers = new Map<string, string>();
  for (const { key, note: address = "*", where } of entries.filter(isOf("server"))) {
    if (servers.has(address)) throw fileError(`${where} gives ${address} a second server key`);
    servers.set(address, key);
  }
  return {
    keys: {
      publicKey: onlyKey(entries.filter(isOf("public-key")), "public-key", path),
      secretKey: onlyKey(entries.filter(isOf("secret-key")), "secret-key", path),
    },
    clients: entries.filter(isOf("client")).map(({ key }) => key),
    servers: Object.fromEntries(servers),
  };
}

const kinds = ["public-key", "secret-key", "client", "server"] as const;
type Kind = (typeof kinds)[number];

interface Entry {
  readonly kind: Kind;
  readonly key: string;
  /** The client's name, or the server's address. */
  readonly note: string | undefined;
  /** The file and line, for errors. */
  readonly where: string;
}

/** @returns One entry; none for an empty line or a comment. */
function readLine(line: string, where: string): readonly Entry[] {
  // No key begins with #, though one may contain it.
  const [content = ""] = line.split(/(?<!\S)#/);
  const [word = "", key = "", note] = content.trim().split(/\s+/);
  if (word === "") return [];
  const kind = kinds.find((each) => each === word);
  // The error does not show the line, which may contain a secret key.
  if (kind === undefined) throw fileError(`${where} must begin with one of: ${kinds.join(", ")}`);
  if (kind !== "client" || key !== "*") parseKey(`what follows ${kind} in ${where}`, key);
  return [{ kind, key, note, where }];
}

function isOf(kind: Kind): (entry: Entry) => boolean {
  return (entry) => entry.kind === kind;
}

function onlyKey(entries: readonly Entry[], kind: Kind, path: string): string {
  const [entry] = entries;
  if (entry !== undefined && entries.length === 1) return entry.key;
  throw fileError(`the key file ${path} has ${entries.length} lines of ${kind}, and needs one`);
}

function fileError(message: string): UsageError {
  return new UsageError(`${message}; npx plexo keygen FILE makes a new one`);
}
