/** The command line of `plexo why`. */
import type { Command } from "commander";
import { jsonOption, viaOption } from "../../options.ts";
import type { WhyOptions } from "./why.ts";

interface WhyFlags {
  readonly via?: readonly string[];
  readonly json?: boolean;
}

/** @param run Diagnoses the topic, and prints the findings. */
export function addWhy(
  program: Command,
  run: (topic: string, options: WhyOptions) => Promise<void>,
): void {
  program
    .command("why")
    .summary("find out why nothing arrives")
    .description(
      "Trace a type from its senders to its subscribers, and report where its messages get lost.",
    )
    .argument("<topic>", "the full topic, as neuron.name gives it")
    .addOption(viaOption())
    .addOption(jsonOption())
    .addHelpText("after", help)
    .action(async (topic: string, { via = [], json = false }: WhyFlags) => {
      await run(topic, { via, json });
    });
}

const help = `
Give the URL that the programs use. why watches their counters for up to five
seconds, and each finding has a state:
  wrong    is why messages do not arrive, with the evidence and the remedy
  note     is about a few messages, or about a pause between two
  unseen   may be the reason, and nothing on this network can show it
  ok       messages arrived, and were handled, while it watched
why exits with 1 if something is wrong, else with 0. For a slow sender it gives
the age of the last message and the usual interval, and exits with 0.

On a terminal it prints text. With --json, or in a pipe, each finding is a line
of JSON with cause, state, text and, where there are any, evidence and remedy.

Examples:
  npx plexo why dev.brewery.Temperature.json
  npx plexo why dev.home.Door.json --via "pubsub://?peers=127.0.0.1:5570"`;
