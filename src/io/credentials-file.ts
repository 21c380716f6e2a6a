/**
 * Reads credential and certificate files synchronously, for a client library that asks for them
 * while it connects.
 */
import { readFileSync, statSync } from "node:fs";
import { TransportError } from "../util/errors.ts";
import { decodeFileText } from "../util/text/file-text.ts";

const credentialsBytesMax = 65_536;
/** A system's bundle of trusted certificate authorities takes a quarter of this. */
const certificatesBytesMax = 1024 * 1024;

/**
 * Reads a credentials file. Errors never show its contents.
 * @throws {TransportError} if it cannot be read, or is too long for credentials.
 * @throws {UsageError} if it is not UTF-8.
 */
export function readCredentialsFile(path: string): string {
  return decodeFileText(read(path, "credentials", credentialsBytesMax), path);
}

/** Like `readCredentialsFile`, without the final line break. */
export function readPasswordFile(path: string): string {
  return readCredentialsFile(path).replace(/\r?\n$/, "");
}

/**
 * Reads certificates or a private key in PEM format.
 * @throws {TransportError} if the file cannot be read, or is too long.
 * @throws {UsageError} if it is not UTF-8.
 */
export function readCertificateFile(path: string): string {
  return decodeFileText(read(path, "certificate", certificatesBytesMax), path);
}

function read(path: string, what: string, bytesMax: number): Uint8Array {
  try {
    const { size } = statSync(path);
    if (size <= bytesMax) return readFileSync(path);
  } catch (cause) {
    const { message } = cause as Error;
    throw new TransportError(`cannot read the ${what} in ${path}: ${message}`, {
      cause,
      details: { path },
    });
  }
  throw new TransportError(`${path} has over ${bytesMax} bytes, so it holds no ${what}`, {
    details: { path, fileBytesMax: bytesMax },
  });
}
