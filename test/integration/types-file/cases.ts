/** Cases: values that must compile and arrive, and values that must not, for one written file. */
import { inspect } from "node:util";
import { expect } from "vitest";
import type { Codec } from "../../../src/codec/codec.ts";
import { writeTypes } from "./written-file.ts";

export interface Case {
  /** The codec of the source program. */
  readonly codec: Codec<unknown>;
  /** The source accepts them. They compile, and the written neuron exchanges them with it. */
  readonly valid?: readonly unknown[];
  /** They compile, but have only undeclared members, so the written neuron sends an empty object. */
  readonly undeclared?: readonly unknown[];
  /** The source accepts them as JSON, so the written neuron must. They need not compile. */
  readonly tolerated?: readonly unknown[];
  /** They must not compile. */
  readonly mistyped?: readonly unknown[];
  /** Both the source and the written neuron refuse them as JSON. */
  readonly refused?: readonly unknown[];
}

/** @param cases By the names of their types. */
export async function expectCases(cases: Readonly<Record<string, Case>>): Promise<void> {
  const entries = Object.entries(cases);
  const types = entries.map(([name, { codec }]) => ({
    topic: `dev.${name}.${codec.name}`,
    notation: codec.schema?.notation,
    text: codec.schema?.text,
  }));
  const lines = entries.flatMap(([name, { valid = [], undeclared = [], mistyped = [] }]) => [
    ...[...valid, ...undeclared].map(
      (value, at) => `export const valid${name}_${at}: types.${name} = ${code(value)};`,
    ),
    ...mistyped.map(
      (value, at) =>
        `// @ts-expect-error\nexport const wrong${name}_${at}: types.${name} = ${code(value)};`,
    ),
  ]);
  const program = ['import type * as types from "./types.ts";', ...lines].join("\n");
  const { faults, neurons } = await writeTypes(types, program);
  // Shows the line that an error names, and the one after it.
  const shown = faults.replace(/program\.ts\((\d+),.*/g, (error, line) =>
    [error, ...program.split("\n").slice(line - 1, Number(line) + 1)].join("\n"),
  );
  expect.soft(shown).toBe("");
  for (const [
    name,
    { codec, valid = [], undeclared = [], tolerated = [], refused = [] },
  ] of entries) {
    const written = neurons[name].codec;
    for (const value of valid) {
      expect.soft(written.decode(codec.encode(value)), name).toEqual(value);
      expect.soft(codec.decode(written.encode(value)), name).toEqual(value);
    }
    for (const value of undeclared)
      expect.soft(codec.decode(written.encode(value)), name).toEqual({});
    for (const each of [codec, written]) {
      const label = (value): string =>
        `${each === codec ? "source" : "written"} ${name} ${code(value)}`;
      for (const value of tolerated) {
        expect.soft(() => each.decode(json(value)), label(value)).not.toThrow();
      }
      for (const value of refused) {
        expect.soft(() => each.decode(json(value)), label(value)).toThrow("payload refused");
      }
    }
  }
}

function json(value: unknown): Uint8Array {
  return new TextEncoder().encode(JSON.stringify(value));
}

/** The value as an expression in one line. */
function code(value: unknown): string {
  return inspect(value, { depth: null, breakLength: Infinity, compact: true })
    .replace(/(?<!')\d{4}-[\d-]+T[\d:.]+Z/g, 'new Date("$&")')
    .replace(/Uint8Array\(\d+\) (\[.*?\])/g, "new Uint8Array($1)");
}
