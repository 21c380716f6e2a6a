/** Writes short programs that use a type from the generated `types.ts`. */
import type { TypeDetail } from "../../../../src/server/console/api.ts";
import { compact } from "../json-text.ts";

export interface Snippet {
  readonly title: string;
  readonly text: string;
}

/** Returns none if the module has no neuron for the type or its reply, because the user must supply its codec. */
export function snippetsOf(
  {
    topic,
    codec,
    kept,
    example,
    answerTopic,
  }: Pick<TypeDetail, "topic" | "codec" | "kept" | "example" | "answerTopic">,
  module: string,
  urls: readonly string[],
): readonly Snippet[] {
  // The module renames types whose names are taken, or are no identifiers.
  const section = module.slice(Math.max(0, module.indexOf(`\`${topic}\``)));
  // A type that needs a codec has a function instead. The next constant is then another type's.
  const neuron = /^export (?:const ([\p{ID_Continue}$]+)|function .*): Neuron</mu.exec(
    section,
  )?.[1];
  if (neuron === undefined) return [];
  const questions = module.matchAll(/^export const ([\p{ID_Continue}$]+): \w+<([^,>]+), /gmu);
  const question = [...questions].find(([, , request]) => request === neuron)?.[1];
  if (answerTopic !== undefined && question === undefined) return [];

  const quoted = urls.map((url) => JSON.stringify(url)).join(", ");
  const program = (title: string, names: string, ...lines: string[]): Snippet => ({
    title,
    text: [
      'import { Plexus } from "plexo";',
      `import { ${names} } from "./types.js";`,
      "",
      `const plexus = await Plexus.open(${urls.length === 1 ? quoted : `[${quoted}]`});`,
      ...lines,
    ].join("\n"),
  });
  // Only for these codecs is the JSON of a value also its TypeScript literal.
  const isLiteral = example !== undefined && /^(?:json|string)(?:_|$)/.test(codec);
  const value = isLiteral
    ? `const value: ${neuron} = ${compact(example)};`
    : `declare const value: ${neuron}; // Replace this line with your value.`;

  if (question !== undefined) {
    const ask = `console.log(await plexus.ask(${question}, value));`;
    return [program("Ask", `type ${neuron}, ${question}`, value, ask, "await plexus.close();")];
  }
  const subscribe = kept
    ? `for await (const change of plexus.state(${neuron})) console.log(change.value);`
    : `plexus.react(${neuron}, (value) => console.log(value));`;
  return [
    program("Subscribe", neuron, subscribe),
    program(
      "Send",
      neuron,
      value,
      `await plexus.ready(${neuron}); // Waits for a subscriber.`,
      `await plexus.transmit(${neuron}, value);`,
      kept ? "// The value stays fresh as long as this program runs." : "await plexus.close();",
    ),
  ];
}
