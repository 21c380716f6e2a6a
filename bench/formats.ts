/** Encodes the same three messages in every data format, and measures sizes and times. */
import { isDeepStrictEqual } from "node:util";
import { entrants, type FormatEntrant } from "./formats/entrants.ts";
import { amount } from "./report.ts";
import type { Text } from "./results-file.ts";
import { type Figure, type Rival, sideBySide } from "./side-by-side.ts";

export async function formatTables(rounds: number, scale: number): Promise<readonly Text[]> {
  return [
    await table("a small reading", "reading", rounds, 300_000 * scale),
    await table("a document", "delivery", rounds, 50_000 * scale),
    await table("12,500 numbers", "curve", rounds, 300 * scale),
  ];
}

async function table(
  title: string,
  message: Exclude<keyof FormatEntrant, "name">,
  rounds: number,
  messages: number,
): Promise<Text> {
  const sides = entrants.map((entrant) => {
    const { codec, value } = entrant[message];
    const bytes = codec.encode(value);
    if (!isDeepStrictEqual(codec.decode(bytes), value))
      throw new Error(`${entrant.name} changes it`);
    return { name: entrant.name, codec, value, bytes };
  });
  const writing = await sideBySide(
    sides.map(({ name, codec, value }) => timed(name, messages, () => codec.encode(value))),
    rounds,
  );
  const reading = await sideBySide(
    sides.map(({ name, codec, bytes }) => timed(name, messages, () => codec.decode(bytes))),
    rounds,
  );
  const rows = sides.map(({ name, bytes }) => {
    const byteCount = bytes.length.toLocaleString("en");
    return `| ${name} | ${byteCount} | ${told(writing.get(name))} | ${told(reading.get(name))} |`;
  });
  const head = [
    "| codec | bytes | µs to encode, median (lowest – highest) | µs to decode |",
    "| --- | ---: | ---: | ---: |",
  ];
  return { title: `Formats: ${title}`, text: [...head, ...rows].join("\n") };
}

function timed(name: string, messages: number, act: () => unknown): Rival {
  return {
    name,
    run: () => {
      const start = process.hrtime.bigint();
      for (let index = 0; index < messages; index++) act();
      return Number(process.hrtime.bigint() - start) / 1_000 / messages;
    },
  };
}

function told(figure: Figure | undefined): string {
  if (figure === undefined) return "";
  const { median, min, max } = figure;
  return `${amount(median)} (${amount(min)} – ${amount(max)})`;
}
