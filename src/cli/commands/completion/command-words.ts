/**
 * Extracts the words to complete (commands, options, values) from commander's definition of the
 * program.
 */
import { Argument, type Command, Option } from "commander";

/** An argument that names a file. */
export class PathArgument extends Argument {}

/** An option whose values have known prefixes, such as the schemes of URLs. */
export class PrefixedOption extends Option {
  prefixes: readonly string[] = [];

  withPrefixes(prefixes: readonly string[]): this {
    this.prefixes = prefixes;
    return this;
  }
}

export interface CommandWords {
  readonly name: string;
  readonly summary: string;
  readonly commands: readonly CommandWords[];
  readonly options: readonly OptionWords[];
  /** The possible values of its arguments. Empty if they are not known, as for topics. */
  readonly values: readonly string[];
  /** Whether an argument names a file. */
  readonly takesPath: boolean;
}

export interface OptionWords {
  /** Such as `-n` and `--count`. */
  readonly flags: readonly string[];
  readonly description: string;
  readonly takesValue: boolean;
  /** The possible values. Empty if they are not known, as for numbers. */
  readonly values: readonly string[];
  /** Whether `values` are only prefixes, so that no space may follow them. */
  readonly arePrefixes: boolean;
}

export function wordsOf(command: Command): CommandWords {
  const help = command.createHelp();
  const { registeredArguments } = command;
  return {
    name: command.name(),
    summary: help.subcommandDescription(command),
    commands: help.visibleCommands(command).map(wordsOf),
    options: help.visibleOptions(command).map(wordsOfOption),
    values: registeredArguments.flatMap(({ argChoices = [] }: Argument) => argChoices),
    takesPath: registeredArguments.some((each) => each instanceof PathArgument),
  };
}

function wordsOfOption(option: Option): OptionWords {
  const arePrefixes = option instanceof PrefixedOption;
  return {
    flags: [option.short, option.long].filter((flag) => flag !== undefined),
    description: option.description,
    takesValue: option.required || option.optional,
    values: arePrefixes ? option.prefixes : (option.argChoices ?? []),
    arePrefixes,
  };
}

/** `text` in single quotes, for bash and zsh. */
export function quotedForShell(text: string): string {
  return `'${text.replaceAll("'", "'\\''")}'`;
}
