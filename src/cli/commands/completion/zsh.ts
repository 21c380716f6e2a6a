/** Generates the completion script for zsh. */
import { type CommandWords, type OptionWords, quotedForShell } from "./command-words.ts";

export function zshScript(program: CommandWords): string {
  const { name, commands } = program;
  const described = commands.map((each) =>
    quotedForShell(`${each.name}:${each.summary.replaceAll(":", "\\:")}`),
  );
  // In a folder of $fpath, the file is the function itself.
  return `#compdef ${name}
# Completion of ${name} for zsh. Load it in ~/.zshrc, after compinit: eval "$(${name} completion zsh)"
_${name}() {
  if ((CURRENT == 2)) && [[ $PREFIX != -* ]]; then
    local -a commands=(${described.join(" ")})
    _describe -t commands command commands
    return
  fi
  local command=$words[2]
  if ((CURRENT > 2)); then
    shift words
    ((CURRENT--))
  fi
  case $command in
${commands.map(commandCase).join("")}    *) _arguments ${program.options.flatMap(optionSpecs).join(" ")} ;;
  esac
}
if [[ $funcstack[1] == _${name} ]]; then
  _${name} "$@"
else
  compdef _${name} ${name}
fi
`;
}

function commandCase({ name, options, values, takesPath }: CommandWords): string {
  // Without this word, options after an argument would not be completed.
  const action = takesPath ? "_files" : `(${values.join(" ")})`;
  const specs = [...options.flatMap(optionSpecs), quotedForShell(`*:argument:${action}`)];
  return `    ${name}) _arguments -S ${specs.join(" ")} ;;\n`;
}

/** One `_arguments` spec for each flag. Source: zshcompsys(1). */
function optionSpecs({ flags, description, takesValue, ...rest }: OptionWords): string[] {
  return flags.map((flag) => {
    const isLong = flag.startsWith("--");
    const value = takesValue ? `:value:${valueAction(rest)}` : "";
    const separator = takesValue ? (isLong ? "=" : "+") : "";
    return quotedForShell(
      `*${flag}${separator}[${description.replaceAll(/[[\]:\\]/g, "\\$&")}]${value}`,
    );
  });
}

function valueAction({ values, arePrefixes }: Pick<OptionWords, "values" | "arePrefixes">): string {
  if (values.length === 0) return " ";
  const words = values.join(" ").replaceAll(":", "\\:");
  return arePrefixes ? `{compadd -S "" -- ${words}}` : `(${words})`;
}
