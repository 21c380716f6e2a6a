/** Reads the messages to send from command-line arguments or from standard input. */
import type { Readable } from "node:stream";
import { CodecError, UsageError } from "plexo";
import { endsTooEarly } from "../payload/json-error-hint.ts";
import type { PayloadReader } from "../payload/payload-text.ts";
import { IndentedValue } from "./indented-value.ts";
import { lineError, readLines } from "./lines.ts";

export interface Message {
  /** The position in the input, for error messages, such as `line 3`. */
  readonly place: string;
  readonly payload: Uint8Array;
}

/**
 * One message for each argument.
 * @throws {UsageError} if one does not fit its codec, or contains nothing that can be sent.
 */
export function inputOfArguments(
  texts: readonly string[],
  readPayload: PayloadReader,
): readonly Message[] {
  return texts.map((text, index) => {
    const place = `message ${index + 1}`;
    try {
      const payload = readArgument(text, readPayload);
      if (payload !== undefined) return { place, payload };
    } catch (cause) {
      if (!(cause instanceof CodecError)) throw cause;
      throw new UsageError(`${place}: ${describeError(cause)}`, { cause, details: { text } });
    }
    throw new UsageError(`${place} is blank, and JSON needs a value, such as null`);
  });
}

/**
 * cmd, PowerShell and POSIX shells have no common way to write `"` in an argument. So a JSON object
 * or array without any `"` may use `'` instead. A JSON string may not: `'{"n":1}'` arrives from cmd
 * as `'{n:1}'`.
 */
function readArgument(text: string, readPayload: PayloadReader): Uint8Array | undefined {
  try {
    return readPayload(text);
  } catch (error) {
    const isNotJson = error instanceof CodecError && error.cause instanceof SyntaxError;
    const json = isNotJson ? withDoubleQuotes(text) : undefined;
    if (json === undefined) throw error;
    return readPayload(json);
  }
}

/**
 * For an argument that may be any text: converts JSON written with `'` for `"`, and leaves other
 * text unchanged.
 */
export function asJsonIfSingleQuoted(text: string): string {
  const json = withDoubleQuotes(text) ?? text;
  try {
    JSON.parse(json);
    return json;
  } catch {
    return text;
  }
}

/**
 * Replaces `'` with `"`, and `\'` with an apostrophe. Undefined unless `text` looks like an object
 * or array without `"`.
 */
function withDoubleQuotes(text: string): string | undefined {
  if (!/^\s*[[{][^"]*$/.test(text)) return undefined;
  return text.replaceAll(/\\.|'/g, (token) =>
    token === "'" ? '"' : token === "\\'" ? "'" : token,
  );
}

/**
 * The parser's message with advice on shell quoting. The error's own advice is meant for lines of a
 * file.
 */
function describeError({ message, cause }: CodecError): string {
  if (!(cause instanceof SyntaxError)) return message;
  return (
    `not JSON: ${cause.message}; shells remove quotes and spaces, so put each message in ` +
    `double quotes, with single quotes inside: "{'n':1}"`
  );
}

/**
 * Yields one message for each line or indented JSON value, as soon as it is complete.
 * @throws {CodecError} if one does not fit its codec. @throws {TransportError} if `stream` cannot be read.
 */
export async function* inputOfLines(
  stream: Readable,
  readPayload: PayloadReader,
  signal: AbortSignal,
): AsyncGenerator<Message> {
  let value: IndentedValue | undefined;
  for await (const line of readLines(stream, signal)) {
    if (value === undefined) {
      let payload: Uint8Array | undefined;
      try {
        payload = readPayload(line.text);
      } catch (cause) {
        if (!(cause instanceof CodecError)) throw cause;
        const mayContinue =
          cause.cause instanceof SyntaxError && endsTooEarly(line.text, cause.cause.message);
        if (!mayContinue) throw lineError(line.number, cause.message, cause);
        value = new IndentedValue(line);
      }
      if (payload !== undefined) yield { place: `line ${line.number}`, payload };
    } else value.add(line);
    if (value?.isOpen === false) {
      yield* messageOf(value, readPayload);
      value = undefined;
    }
  }
  if (value !== undefined) yield* messageOf(value, readPayload);
}

function* messageOf(value: IndentedValue, readPayload: PayloadReader): Generator<Message> {
  const { place, text, firstNumber } = value;
  try {
    const payload = readPayload(text);
    if (payload !== undefined) yield { place, payload };
  } catch (cause) {
    if (!(cause instanceof CodecError)) throw cause;
    throw new CodecError(`${place}: ${cause.message}`, { cause, details: { line: firstNumber } });
  }
}
