/** The command line of `plexo ask`. */
import { type Command, Option } from "commander";
import { parsePositiveTimeout } from "../../duration.ts";
import { askHelp } from "../../help.ts";
import { quietOption, viaOption } from "../../options.ts";
import type { Shell } from "../../shell.ts";

interface AskFlags {
  readonly via?: readonly string[];
  readonly answer?: string;
  readonly timeout: number;
  readonly all?: boolean;
  readonly subject?: boolean;
  readonly quiet?: boolean;
}

/** @param finish Called with the exit code when the command has ended. */
export function addAsk(program: Command, shell: Shell, finish: (exitCode: number) => void): void {
  program
    .command("ask")
    .summary("send a request")
    .description("Send a request, and print the reply.")
    .argument("<topic>", "the request topic, as for send")
    .argument("<question>", "the request, written like a message of send")
    .addOption(viaOption())
    .addOption(
      new Option("--timeout <duration>", "how long to wait for the reply")
        .default(10_000, "10s")
        .argParser(parsePositiveTimeout),
    )
    .option("--answer <topic>", "the reply topic, if no responder announces it")
    .option("--all", "ask all responders; prints a line of JSON for each reply")
    .option("--subject", "treat <topic> as a NATS subject or MQTT topic")
    .addOption(quietOption())
    .addHelpText("after", askHelp)
    .action(async (topic: string, question: string, flags: AskFlags) => {
      const { via = [], answer, timeout: timeoutMs, all = false, quiet = false } = flags;
      const { subject = false } = flags;
      // Loaded lazily, so that other commands start faster.
      const { ask } = await import("./ask.ts");
      const options = { via, answerTopic: answer, timeoutMs, all, subject, quiet };
      finish(await ask(topic, question, options, shell));
    });
}
