/** `plexo schema`: prints the schemas of neurons that a module exports, and compares two versions. */
import { Option } from "commander";
import { type Compatibility, compatible, type Neuron, UsageError } from "plexo";
import { importTypes, isNeuron } from "../input/types-module.ts";
import { LineOutput } from "../output/line-output.ts";
import { exitCodes, type Shell } from "../shell.ts";

/** Which direction has to be compatible for exit code 0. */
const needs = ["backward", "forward", "both"] as const;
export type Need = (typeof needs)[number];

export function needOption(): Option {
  return new Option("--need <direction>", "which direction must hold for exit code 0")
    .choices(needs)
    .default("both");
}

/** `older` and `newer` have the form `MODULE#EXPORT`. */
export interface SchemaRequest {
  readonly older: string;
  readonly newer: string | undefined;
  readonly need: Need;
}

/**
 * With one argument, prints its schema, or lists the neurons of the module if it names no export.
 * With two, the older one first, prints whether they are compatible.
 * @returns The exit code: `failed` if they are not as compatible as needed.
 * @throws {UsageError} if there is no such module, export or schema, or no neuron at all.
 */
export async function schema({ older, newer, need }: SchemaRequest, shell: Shell): Promise<number> {
  const result = newer === undefined ? await show(older) : await compare(older, newer, need);
  const output = new LineOutput(shell.stdout);
  void output.write(result.text);
  await output.finish();
  return result.exitCode;
}

interface Result {
  readonly text: string;
  readonly exitCode: number;
}

async function show(place: string): Promise<Result> {
  if (place.includes("#"))
    return { text: textOf(place, await neuronAt(place)), exitCode: exitCodes.done };
  const neurons = await neuronsOf(place);
  if (neurons.size === 0) {
    throw new UsageError(`${place} exports no neurons`, { details: { path: place } });
  }
  const lines = Array.from(
    neurons,
    ([name, { name: topic, codec }]) =>
      `${place}#${name}  ${topic}  ${codec.schema?.notation ?? "no schema"}`,
  );
  return { text: lines.join("\n"), exitCode: exitCodes.done };
}

async function compare(older: string, newer: string, need: Need): Promise<Result> {
  const verdict = compatible(await neuronAt(older), await neuronAt(newer));
  const exitCode = holds(verdict, need) ? exitCodes.done : exitCodes.failed;
  return { text: linesOf(verdict).join("\n"), exitCode };
}

function holds({ backward, forward }: Compatibility, need: Need): boolean {
  return (need === "forward" || backward) && (need === "backward" || forward);
}

function linesOf({ backward, forward, obstacles }: Compatibility): string[] {
  return [
    `backward: ${backward ? "yes" : "no"}, the newer ${backward ? "reads" : "does not read"} all that the older sends`,
    `forward: ${forward ? "yes" : "no"}, the older ${forward ? "reads" : "does not read"} all that the newer sends`,
    ...obstacles.map(({ direction, path, reason, isDoubt }) => {
      const place = path === "" ? "" : ` at ${path}`;
      return `${direction}${place}: ${isDoubt === true ? "in doubt, " : ""}${reason}`;
    }),
  ];
}

function textOf(place: string, { name, codec }: Neuron): string {
  if (codec.schema !== undefined) return codec.schema.text;
  throw new UsageError(
    `${place} is ${name}, whose codec has no schema; give ${codec.name} one that can be printed`,
    { details: { place, topic: name } },
  );
}

async function neuronAt(place: string): Promise<Neuron> {
  const end = place.lastIndexOf("#");
  if (end < 0) throw new UsageError(`${place} names no export; give MODULE#EXPORT`);
  const [path, name] = [place.slice(0, end), place.slice(end + 1)];
  const neurons = await neuronsOf(path);
  const neuron = neurons.get(name);
  if (neuron !== undefined) return neuron;
  const known = neurons.size === 0 ? "none" : [...neurons.keys()].join(", ");
  throw new UsageError(`${path} exports no neuron ${name}; it has: ${known}`, {
    details: { path, name },
  });
}

async function neuronsOf(path: string): Promise<ReadonlyMap<string, Neuron>> {
  const exported = Object.entries(await importTypes(path));
  return new Map(exported.filter((entry): entry is [string, Neuron] => isNeuron(entry[1])));
}
