/**
 * The common part of the sender and the responder: the ganglion, commands and lines. All peers'
 * programs use the same ones (see test/services/interop/README.md), so that one can replace another.
 */
import { stdin, stdout } from "node:process";
import { openGanglion, Plexus } from "plexo";
import { splitLines } from "../../lines.ts";
import { type Form, jsonForm, pickleForm, stringForm } from "./forms.ts";

/** One end of a pair, or a node that publishes and subscribes. */
export interface Exchange<Foo, Bar> {
  readonly form: Form<Foo, Bar>;
  readonly nodeId: string;
  readonly plexus: Plexus;
  /** The commands, until the end of standard input. */
  readonly commands: AsyncGenerator<Command<Foo>>;
}

export type Command<Foo> =
  | { readonly foo: Foo }
  | { readonly payload: string }
  | { readonly stranger: string };

/** A program that works with every form. */
export type Program = <Foo, Bar>(exchange: Exchange<Foo, Bar>) => Promise<void>;

/** Runs a program with the arguments of this process until it ends. */
export async function run(program: Program): Promise<void> {
  const [url, form, nodeId] = process.argv.slice(2);
  if (url === undefined || nodeId === undefined) throw new Error("wanted: URL FORM NODE_ID");
  await using plexus = new Plexus({ ganglia: [await openGanglion(url)] });
  sayIncidents(plexus);
  const exchange = <Foo, Bar>(chosen: Form<Foo, Bar>): Promise<void> =>
    program({ form: chosen, nodeId, plexus, commands: commandsOf<Command<Foo>>() });
  switch (form) {
    case "json":
      return await exchange(jsonForm("foo", "bar"));
    case "json-alias":
      return await exchange(jsonForm("Foo", "Bar"));
    case "string":
      return await exchange(stringForm());
    case "pickle":
      return await exchange(pickleForm());
    default:
      throw new Error(`the form ${form} is none of json, json-alias, string and pickle`);
  }
}

/** Prints the incidents of a plexus from now on. */
export function sayIncidents(plexus: Plexus): void {
  plexus.on("incident", ({ kind, reason, topic, message, cause }) => {
    say("incident", { kind, reason, topic, message, cause: String(cause) });
  });
}

export function say(event: string, fields: object = {}): void {
  stdout.write(`${JSON.stringify({ event, ...fields })}\n`);
}

/** The commands on standard input, one per line. */
export async function* commandsOf<Told>(): AsyncGenerator<Told> {
  const lines: string[] = [];
  const split = splitLines((line) => lines.push(line));
  // "as": with an encoding, the pieces are text.
  for await (const piece of stdin.setEncoding("utf8") as AsyncIterable<string>) {
    split(piece);
    // "as": the harness writes commands in the requested form, and the codec checks the rest.
    for (const line of lines.splice(0)) yield JSON.parse(line) as Told;
  }
}
