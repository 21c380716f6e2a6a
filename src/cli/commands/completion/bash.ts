/** Generates the completion script for bash 3.2 and later. */
import { type CommandWords, type OptionWords, quotedForShell } from "./command-words.ts";

export function bashScript(program: CommandWords): string {
  const { name, commands, options } = program;
  const first = [...commands.map((each) => each.name), ...options.flatMap(({ flags }) => flags)];
  // bash 3.2 lacks compopt, so there a space follows each completion, and no files are offered.
  return `# Completion of ${name} for bash. Load it in ~/.bashrc: eval "$(${name} completion bash)"
_${name}() {
  local IFS=$' \\t\\n' words=
  local current=\${COMP_WORDS[COMP_CWORD]} previous=\${COMP_WORDS[COMP_CWORD - 1]}
  # To bash the = of --option=value is a word.
  if [[ $current == = ]]; then
    current=
  elif [[ $previous == = ]]; then
    previous=\${COMP_WORDS[COMP_CWORD - 2]}
  fi
  if ((COMP_CWORD == 1)); then
    words=${wordList(first)}
  else
    case "\${COMP_WORDS[1]} $previous" in
${commands.flatMap(valueCases).join("")}      *)
        case "\${COMP_WORDS[1]} $current" in
${commands.map(wordCases).join("")}        esac
        ;;
    esac
  fi
  COMPREPLY=($(compgen -W "$words" -- "$current"))
}
complete -F _${name} ${name}
`;
}

/** The `case` branches that complete the values of a command's options. */
function valueCases(command: CommandWords): string[] {
  return command.options
    .filter(({ takesValue }) => takesValue)
    .map(({ flags, values, arePrefixes }: OptionWords) => {
      const pattern = flags.map((flag) => quotedForShell(`${command.name} ${flag}`)).join(" | ");
      const noSpace = arePrefixes ? " compopt -o nospace 2> /dev/null;" : "";
      return `      ${pattern})${noSpace} words=${wordList(values)} ;;\n`;
    });
}

/** The `case` branches that complete a command's options and arguments. */
function wordCases({ name, options, values, takesPath }: CommandWords): string {
  const flags = wordList(options.flatMap((each) => each.flags));
  const files = takesPath ? " compopt -o default 2> /dev/null;" : "";
  return `          '${name} -'*) words=${flags} ;;
          '${name} '*)${files} words=${wordList(values)} ;;
`;
}

function wordList(words: readonly string[]): string {
  return quotedForShell(words.join(" "));
}
