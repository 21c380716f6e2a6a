/** The command line of `plexo answer`. */
import { type Command, Option } from "commander";
import { answerHelp } from "../../help.ts";
import { parseCount, quietOption, viaOption } from "../../options.ts";
import type { Shell } from "../../shell.ts";

interface AnswerFlags {
  readonly via?: readonly string[];
  readonly answer?: string;
  readonly jobs: number;
  readonly quiet?: boolean;
}

/** @param finish Called with the exit code when the command has ended. */
export function addAnswer(
  program: Command,
  shell: Shell,
  finish: (exitCode: number) => void,
): void {
  program
    .command("answer")
    .summary("reply to requests with a command")
    .description("Run a command for each request, and reply with its output.")
    .argument("<topic>", "the request topic")
    .argument("<command...>", "after --; it reads the request from standard input")
    .addOption(viaOption())
    .option("--answer <topic>", "the reply topic (default: Answer is appended to the type)")
    .addOption(
      new Option("-j, --jobs <number>", "how many requests are handled at once")
        .default(1)
        .argParser(parseCount),
    )
    .addOption(quietOption())
    .addHelpText("after", answerHelp)
    .action(async (topic: string, command: readonly string[], flags: AnswerFlags) => {
      const { via = [], answer: answerTopic, jobs, quiet = false } = flags;
      // Loaded lazily, so that other commands start faster.
      const { answer } = await import("./answer.ts");
      finish(await answer(topic, { command, via, answerTopic, jobs, quiet }, shell));
    });
}
