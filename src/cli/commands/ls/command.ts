/** The command lines of `plexo ls`, `plexo nodes` and `plexo types`, which inspect a network. */
import { type Command, Option } from "commander";
import { lsHelp, nodesHelp, typesHelp } from "../../help.ts";
import { append, jsonOption, quietOption, viaOption } from "../../options.ts";
import type { Shell } from "../../shell.ts";
import type { TypesOptions } from "../types.ts";
import type { ListOptions } from "./ls.ts";

// The options in the form that commander returns.
interface InspectFlags {
  readonly via?: readonly string[];
  readonly watch?: boolean;
  readonly json?: boolean;
  readonly quiet?: boolean;
}

const patternHelp = "only topics that match, as for echo";

/** @param finish Called with the exit code when a command has ended. */
export function addListCommands(
  program: Command,
  shell: Shell,
  finish: (exitCode: number) => void,
): void {
  const add = (name: string, summary: string, description: string): Command =>
    program
      .command(name)
      .summary(summary)
      .description(description)
      .addOption(viaOption())
      .addOption(quietOption());
  const watching = (command: Command): Command =>
    command.option("--watch", "keep updating until Ctrl-C").addOption(jsonOption());

  watching(
    add(
      "ls",
      "show the types on the network",
      "Print the message types, with their senders, subscribers and rates.",
    ),
  )
    .argument("[pattern]", patternHelp, ">")
    .addHelpText("after", lsHelp)
    .action(async (pattern: string, flags: InspectFlags) => {
      // Loaded lazily, so that other commands start faster.
      const { ls } = await import("./ls.ts");
      finish(await ls(pattern, optionsOf(flags), shell));
    });
  watching(
    add(
      "nodes",
      "show the programs on the network",
      "Print the programs (plexuses) on the network: names, hosts, versions and transports.",
    ),
  )
    .addHelpText("after", nodesHelp)
    .action(async (flags: InspectFlags) => {
      const { nodes } = await import("./ls.ts");
      finish(await nodes(optionsOf(flags), shell));
    });
  add(
    "types",
    "write types as TypeScript or OpenAPI",
    "Print a TypeScript file with a neuron for each type, from the schemas that programs provide.",
  )
    .argument("[pattern]", patternHelp, ">")
    .addOption(
      new Option(
        "--format <format>",
        "openapi describes the HTTP gateway; json-schema is for Python models",
      )
        .choices(["typescript", "openapi", "json-schema"])
        .default("typescript"),
    )
    .addOption(
      new Option(
        "--types <module>",
        "read this module or JSON file instead of the network; repeatable",
      )
        .argParser(append)
        .conflicts("via"),
    )
    .addHelpText("after", typesHelp)
    .action(
      async (pattern: string, flags: InspectFlags & Pick<TypesOptions, "format" | "types">) => {
        const { types } = await import("../types.ts");
        finish(
          await types(
            pattern,
            { ...optionsOf(flags), format: flags.format, types: flags.types },
            shell,
          ),
        );
      },
    );
}

function optionsOf({
  via = [],
  watch = false,
  json = false,
  quiet = false,
}: InspectFlags): ListOptions {
  return { via, watch, json, quiet };
}
