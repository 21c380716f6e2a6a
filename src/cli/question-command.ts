/** The command lines of `plexo ask` and `plexo answer`. */
import { type Command, Option } from "commander";
import { answerHelp, askHelp } from "./help.ts";
import { parseCount, quietOption, spanOf, viaOption } from "./options.ts";
import type { Shell } from "./shell.ts";

interface AskFlags {
  readonly via?: readonly string[];
  readonly answer?: string;
  readonly timeout: number;
  readonly all?: boolean;
  readonly subject?: boolean;
  readonly quiet?: boolean;
}

interface AnswerFlags {
  readonly via?: readonly string[];
  readonly answer?: string;
  readonly jobs: number;
  readonly quiet?: boolean;
}

/** @param finish Called with the exit code when a command has ended. */
export function addQuestions(
  program: Command,
  shell: Shell,
  finish: (exitCode: number) => void,
): void {
  program
    .command("ask")
    .summary("ask a question")
    .description("Ask a question, and print the answer.")
    .argument("<topic>", "the topic of the question, as for send")
    .argument("<question>", "what to ask, as for send")
    .addOption(viaOption())
    .addOption(
      new Option("--timeout <duration>", "how long to wait for the answer")
        .default(10_000, "10s")
        .argParser(spanOf),
    )
    .option("--answer <topic>", "the topic of the answer, if no answerer names it")
    .option("--all", "ask all who answer it; prints a line of JSON for each answer")
    .option("--subject", "treat <topic> as a NATS subject, even if it ends in a codec")
    .addOption(quietOption())
    .addHelpText("after", askHelp)
    .action(async (topic: string, question: string, flags: AskFlags) => {
      const { via = [], answer, timeout: timeoutMs, all = false, quiet = false } = flags;
      const { subject = false } = flags;
      // No other command loads what these need.
      const { ask } = await import("./ask.ts");
      const options = { via, answerTopic: answer, timeoutMs, all, subject, quiet };
      finish(await ask(topic, question, options, shell));
    });
  program
    .command("answer")
    .summary("answer questions with a command")
    .description("Answer each question with what a command prints for it.")
    .argument("<topic>", "the topic of the questions")
    .argument("<command...>", "after --: it reads the question from standard input")
    .addOption(viaOption())
    .option("--answer <topic>", "the topic of the answers (default: Answer is added to the type)")
    .addOption(
      new Option("-j, --jobs <number>", "how many questions are answered at once")
        .default(1)
        .argParser(parseCount),
    )
    .addOption(quietOption())
    .addHelpText("after", answerHelp)
    .action(async (topic: string, command: readonly string[], flags: AnswerFlags) => {
      const { via = [], answer: answerTopic, jobs, quiet = false } = flags;
      const { answer } = await import("./answer.ts");
      finish(await answer(topic, { command, via, answerTopic, jobs, quiet }, shell));
    });
}
