/** Reads and writes the payloads of devices: JSON, or bare text. */
import { CodecError, UsageError } from "../../util/errors.ts";

export type Payload =
  | { readonly kind: "empty" | "no-reading" }
  | { readonly kind: "value"; readonly value: unknown; readonly text: string };

/** Larger payloads are dropped before they are parsed. */
const payloadBytesMax = 65_536;

const decoder = new TextDecoder("utf-8", { fatal: true });
const encoder = new TextEncoder();
/** C's printf writes `-nan` for some values. */
const noReading = /^(?:-?nan|NaN|NAN|None|null)$/;

/** @throws {CodecError} if the payload is too large, or not UTF-8. */
export function parsePayload(bytes: Uint8Array): Payload {
  if (bytes.length === 0) return { kind: "empty" };
  if (bytes.length > payloadBytesMax) {
    throw new CodecError(`the payload has ${bytes.length} bytes; the limit is ${payloadBytesMax}`);
  }
  let text: string;
  try {
    text = decoder.decode(bytes);
  } catch (cause) {
    throw new CodecError("the payload is not UTF-8 text", { cause });
  }
  if (noReading.test(text.trim())) return { kind: "no-reading" };
  try {
    return { kind: "value", value: JSON.parse(text), text };
  } catch {
    return { kind: "value", value: text, text };
  }
}

/** Bytes and text are sent as they are, and everything else as JSON. */
export function writePayload(value: unknown): Uint8Array {
  if (value instanceof Uint8Array) return value;
  if (typeof value === "string") return encoder.encode(value);
  // JSON would turn NaN into `null`, and a function into nothing.
  const text = typeof value === "number" && !Number.isFinite(value) ? "" : JSON.stringify(value);
  if (!text) throw new CodecError(`a payload cannot be ${String(value)}`);
  return encoder.encode(text);
}

/** Returns the result of a user's function. @throws {UsageError} if it is a promise. */
export function synchronous<T>(what: string, result: T): Exclude<T, Promise<unknown>> {
  // "as": the compiler does not narrow a type parameter.
  if (!(result instanceof Promise)) return result as Exclude<T, Promise<unknown>>;
  // An unhandled rejection would end the process.
  result.catch(() => {});
  throw new UsageError(`${what} returned a promise; it must be synchronous`);
}
