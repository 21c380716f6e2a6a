/** Parses the command line of `plexo` and runs the command. */
import { Argument, Command, CommanderError, Option } from "commander";
import { version } from "../util/version.ts";
import { groupCommands } from "./command-groups.ts";
import { addAnswer } from "./commands/answer/command.ts";
import { addAsk } from "./commands/ask/command.ts";
import { addBridge } from "./commands/bridge/command.ts";
import { addCheck } from "./commands/check/command.ts";
import { PathArgument } from "./commands/completion/command-words.ts";
import { completionOf, type ShellName, shells } from "./commands/completion/completion.ts";
import { addConsole } from "./commands/console/command.ts";
import { addDoctor } from "./commands/doctor/command.ts";
import { addExport } from "./commands/export/command.ts";
import { addInfo } from "./commands/info/command.ts";
import { keygen, keygenShared } from "./commands/keygen.ts";
import { addListCommands } from "./commands/ls/command.ts";
import { addPlay } from "./commands/play/command.ts";
import { addRecord } from "./commands/record/command.ts";
import { addRepair } from "./commands/repair/command.ts";
import { type Need, needOption, schema } from "./commands/schema.ts";
import { send } from "./commands/send/send.ts";
import { addServe } from "./commands/serve/command.ts";
import { addWhy } from "./commands/why/command.ts";
import { parseDuration, parsePositiveDuration, parseTimeout } from "./duration.ts";
import { reportFailure } from "./failure.ts";
import {
  completionHelp,
  echoHelp,
  hzHelp,
  keygenHelp,
  programHelp,
  schemaHelp,
  sendHelp,
} from "./help.ts";
import { jsonOption, parseCount, quietOption, viaOption } from "./options.ts";
import { allWritten } from "./output/line-output.ts";
import { exitCodes, type Shell } from "./shell.ts";

/**
 * Runs the command in `args`, which do not include the program's own name.
 * @returns The exit code. Failures are reported on standard error.
 */
export async function run(args: readonly string[], shell: Shell): Promise<number> {
  let exitCode: number = exitCodes.done;
  let hasPrinted = false;
  const program = makeProgram(shell, {
    print: (text) => {
      hasPrinted = true;
      shell.stdout.write(text);
    },
    finish: (code) => {
      exitCode = code;
    },
  });
  try {
    await program.parseAsync(args, { from: "user" }).catch(ignoreEarlyExit);
    if (hasPrinted) await allWritten(shell.stdout);
    return exitCode;
  } catch (cause) {
    const [name] = args;
    const hasHelp = name !== "help" && program.commands.some((each) => each.name() === name);
    return reportFailure(cause, hasHelp ? `plexo help ${name}` : "plexo help", shell);
  }
}

/** Ignores the error that commander throws after printing the help or the version. */
function ignoreEarlyExit(cause: unknown): void {
  if (!(cause instanceof CommanderError) || cause.exitCode !== 0) throw cause;
}

interface Callbacks {
  /** Prints output of the program itself, such as its help. */
  readonly print: (text: string) => void;
  /** Called when a command has ended. */
  readonly finish: (exitCode: number) => void;
}

function makeProgram(shell: Shell, { print, finish }: Callbacks): Command {
  const program = new Command("plexo")
    .description("Send and receive typed messages from the command line.")
    .version(version)
    .helpCommand(false)
    // Commands inherit only settings made before they are added.
    .exitOverride()
    .configureOutput({
      writeOut: print,
      writeErr: (text) => shell.stderr.write(text),
      // `reportFailure` reports all errors.
      outputError: () => {},
    })
    .addHelpText("after", programHelp);
  program
    .command("echo")
    .summary("print messages")
    .description(
      "Print every message of the given topics to standard output, one JSON object per line.",
    )
    .argument("<topic...>", "topics or patterns: * matches one part, a final > matches the rest")
    .addOption(viaOption())
    .option("-n, --count <number>", "exit after this many messages", parseCount)
    .option("--for <duration>", "exit after this time", parseDuration)
    .option("--kept", "start with the kept (retained) values of these topics")
    .addOption(
      new Option("--events", "like --kept; also print stale and withdrawn values as JSON").implies({
        kept: true,
      }),
    )
    .addOption(quietOption())
    .addHelpText("after", echoHelp)
    .action(async (topics: readonly string[], options: EchoFlags) => {
      const { via = [], count, for: forMs, kept = false, quiet = false } = options;
      const { events = false } = options;
      const { echo } = await import("./commands/echo/echo.ts");
      finish(await echo(topics, { via, count, forMs, kept, events, quiet }, shell));
    });
  program
    .command("send")
    .summary("send messages")
    .description("Send each argument, or else each line of standard input, as one message.")
    .argument("<topic>", "namespace.Type.codec; the codecs are listed below")
    .argument("[message...]", "what to send; without any, standard input is read")
    .addOption(viaOption())
    .addOption(
      new Option("--wait <duration>", "how long to wait for a receiver; 0 does not wait")
        .default(10_000, "10s")
        .argParser(parseTimeout),
    )
    .option("--no-check", "do not check messages against the schemas of subscribers")
    .addOption(quietOption())
    .addHelpText("after", sendHelp)
    .action(async (topic: string, messages: readonly string[], options: SendFlags) => {
      const { via = [], wait: waitMs, check, quiet = false } = options;
      finish(await send(topic, { messages, via, waitMs, check, quiet }, shell));
    });
  addAsk(program, shell, finish);
  addAnswer(program, shell, finish);
  addServe(program, shell, finish);
  addBridge(program, shell, finish);
  addListCommands(program, shell, finish);
  addPlay(program, shell, finish);
  addConsole(program, shell, finish);
  addRecord(program, shell, finish);
  addInfo(program, shell);
  addRepair(program, shell);
  program
    .command("hz")
    .summary("measure message rates")
    .description(
      "Print the messages and bytes per second of each topic, and the gaps between messages.",
    )
    .argument("<topic>", "a topic or pattern, as for echo")
    .addOption(viaOption())
    .addOption(
      new Option("--window <duration>", "the period that the statistics cover")
        .default(5_000, "5s")
        .argParser(parsePositiveDuration),
    )
    .option("--once", "print the statistics once, after one window, and exit")
    .addOption(jsonOption())
    .addOption(quietOption())
    .addHelpText("after", hzHelp)
    .action(async (topic: string, options: HzFlags) => {
      const { via = [], window: windowMs, once = false, json = false, quiet = false } = options;
      // Loaded lazily, so that other commands start faster.
      const { hz } = await import("./commands/hz/hz.ts");
      finish(await hz(topic, { via, windowMs, once, json, quiet }, shell));
    });
  program
    .command("schema")
    .summary("print or compare schemas")
    .description(
      "Print the schema of a neuron that a module exports, or compare two versions of it.",
    )
    .addArgument(
      new PathArgument(
        "<neuron>",
        "MODULE#EXPORT, where MODULE is a path; without #EXPORT, lists the neurons",
      ),
    )
    .addArgument(new PathArgument("[newer]", "a newer version to compare it with"))
    .addOption(needOption())
    .addHelpText("after", schemaHelp)
    .action(async (older: string, newer: string | undefined, { need }: { readonly need: Need }) => {
      finish(await schema({ older, newer, need }, shell));
    });
  addCheck(program, shell, finish);
  addExport(program, shell, finish);
  addWhy(program, async (topic, options) => {
    const { why } = await import("./commands/why/why.ts");
    finish(await why(topic, options, shell));
  });
  addDoctor(program, async (options) => {
    // Loaded lazily, so that other commands start faster.
    const { doctor } = await import("./commands/doctor/doctor.ts");
    finish(await doctor(options, shell));
  });
  program
    .command("keygen")
    .summary("create keys for encrypted connections")
    .description("Create a key file for ?curve=FILE, and print its public key.")
    .addArgument(
      new PathArgument("<file>", "created with mode 600; an existing file is never overwritten"),
    )
    .option("--shared", "create one key for a whole mesh or multicast network instead")
    .addHelpText("after", keygenHelp)
    .action(async (file: string, { shared }: { readonly shared?: true }) => {
      if (shared) await keygenShared(file);
      else print(`${await keygen(file)}\n`);
    });
  program
    .command("completion")
    .summary("print a tab-completion script")
    .description("Print the script that gives a shell tab completion for plexo.")
    .addArgument(new Argument("<shell>").choices(shells))
    .addHelpText("after", completionHelp)
    .action((name: ShellName) => print(completionOf(program, name)));
  const helpArgument = new Argument("[command]");
  program
    // Replaces commander's own help command, which prints the general help for an unknown command.
    .command("help")
    .description("display help for command")
    .addArgument(helpArgument)
    .action(async (name: string | undefined) => {
      const command = program.commands.find((each) => each.name() === name);
      if (command === undefined && name !== undefined) {
        await program.parseAsync([name], { from: "user" });
      }
      (command ?? program).outputHelp();
    });
  // Only for completion. With `choices`, `plexo help NAME` would reject an unknown name with a
  // different error than `plexo NAME`.
  helpArgument.argChoices = program.commands.map((each) => each.name());
  groupCommands(program);
  return program;
}

// The options in the form that commander returns.
interface EchoFlags {
  readonly via?: readonly string[];
  readonly count?: number;
  readonly for?: number;
  readonly kept?: boolean;
  readonly events?: boolean;
  readonly quiet?: boolean;
}

interface HzFlags {
  readonly via?: readonly string[];
  readonly window: number;
  readonly once?: boolean;
  readonly json?: boolean;
  readonly quiet?: boolean;
}

interface SendFlags {
  readonly check: boolean;
  readonly via?: readonly string[];
  readonly wait: number;
  readonly quiet?: boolean;
}
