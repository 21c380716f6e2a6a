/** Generates the completion script for fish. */
import type { CommandWords, OptionWords } from "./command-words.ts";

export function fishScript(program: CommandWords): string {
  const { name, commands } = program;
  const lines = [
    ...optionLines(program, ""),
    ...commands.map((each) => [`-a ${each.name}`, `-d ${quoted(each.summary)}`]).map(lineFor("")),
    ...commands.flatMap((each) => [...optionLines(each, each.name), ...argumentLines(each)]),
  ];
  return `# Completion of ${name} for fish. Load it in config.fish: ${name} completion fish | source
function __${name}_runs -a command
    set -l words (commandline -opc)
    test "$words[2]" = "$command"
end
complete -c ${name} -f
${lines.map((line) => `complete -c ${name} -n ${line}\n`).join("")}`;

  function lineFor(command: string): (parts: readonly string[]) => string {
    return (parts) => [quoted(`__${name}_runs "${command}"`), ...parts].join(" ");
  }

  function optionLines({ options }: CommandWords, command: string): string[] {
    return options.map(optionParts).map(lineFor(command));
  }

  function argumentLines({ name: command, values, takesPath }: CommandWords): string[] {
    const parts = [
      ...(takesPath ? ["-F"] : []),
      ...(values.length > 0 ? [`-a ${quoted(values.join(" "))}`] : []),
    ];
    return parts.map((part) => lineFor(command)([part]));
  }
}

function optionParts({ flags, description, takesValue, values }: OptionWords): string[] {
  return [
    ...flags.map((flag) => (flag.startsWith("--") ? `-l ${flag.slice(2)}` : `-s ${flag.slice(1)}`)),
    ...(takesValue ? ["-x"] : []),
    ...(values.length > 0 ? [`-a ${quoted(values.join(" "))}`] : []),
    `-d ${quoted(description)}`,
  ];
}

function quoted(text: string): string {
  return `'${text.replaceAll(/['\\]/g, "\\$&")}'`;
}
