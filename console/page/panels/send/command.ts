/** Writes a message as a `plexo` command for POSIX shells. */
import { compact } from "../json-text.ts";

export interface CommandParts {
  readonly verb: "send" | "ask";
  readonly topic: string;
  readonly codec: string;
  readonly json: string;
  /** The URLs of the transports. */
  readonly places: readonly string[];
}

export function commandOf({ verb, topic, codec, json, places }: CommandParts): string {
  const value: unknown = JSON.parse(json);
  // The command takes the text of a string codec as it is, without JSON's quotes.
  const isPlain = codec.startsWith("string_") && typeof value === "string";
  const operands = [topic, isPlain ? value : compact(json)];
  const options = places.flatMap((place) => ["--via", place]);
  const words = operands.some((operand) => operand.startsWith("-"))
    ? [...options, "--", ...operands]
    : [...operands, ...options];
  return ["npx", "plexo", verb, ...words].map(quoted).join(" ");
}

function quoted(word: string): string {
  if (/^[\w./:-]+$/.test(word)) return word;
  // A pasted control character acts on the terminal even within quotes, so it is written in octal.
  // A backslash stays outside the quotes, where fish reads it like the other shells.
  const escaped = word.replace(/['\\]|\p{Cc}/gu, (character) => {
    if (character === "'" || character === "\\") return `'\\${character}'`;
    if (character === "\n") return character;
    const octal = [...new TextEncoder().encode(character)].map((byte) => `\\${byte.toString(8)}`);
    return `'"$(printf '${octal.join("")}')"'`;
  });
  return `'${escaped}'`;
}
