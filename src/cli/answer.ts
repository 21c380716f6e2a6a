/** `plexo answer`: answers questions with the output of a command. */
import { AnswerError, Plexus } from "plexo";
import { makeDecoder } from "./decoder.ts";
import { placesOf } from "./hearing.ts";
import { tellIncidents } from "./incidents.ts";
import { codecNameOf, lineOfPayload, payloadReaderOf } from "./payload.ts";
import { rawQuestion, usualAnswerTopic } from "./raw-question.ts";
import { runCommand } from "./run-command.ts";
import { exitCodes, type Shell, tell } from "./shell.ts";
import { chooseVia, joinAll } from "./via.ts";

export interface AnswerOptions {
  /** The command and its arguments. */
  readonly command: readonly string[];
  /** URLs; if empty, those in the environment are used. */
  readonly via: readonly string[];
  /** The topic of the answers. Default: that of the question, with `Answer` after its type. */
  readonly answerTopic: string | undefined;
  /** How many commands may run at once. */
  readonly jobs: number;
  readonly quiet: boolean;
}

/**
 * Answers until the user interrupts it, which is its usual end.
 * @returns The exit code.
 * @throws {UsageError} if a topic or a URL is malformed. @throws {TransportError}
 */
export async function answer(topic: string, options: AnswerOptions, shell: Shell): Promise<number> {
  const { answerTopic = usualAnswerTopic(topic), command, quiet } = options;
  // First, because a mistake in this topic would also show in that of the answer.
  await payloadReaderOf(topic);
  const question = rawQuestion(topic, answerTopic);
  const codecName = codecNameOf(topic);
  const decode = await makeDecoder(codecName);
  const readPayload = await payloadReaderOf(answerTopic);
  const plexus = new Plexus({ name: `plexo answer ${command[0] ?? ""}` });
  const tellNoMore = tellIncidents(plexus, shell, options);
  const readAnswer = (text: string): Uint8Array | undefined => {
    try {
      return readPayload(text);
    } catch (cause) {
      const lineCount = text.split("\n").length;
      if (lineCount === 1) throw cause;
      const what = `${command[0]} has printed ${lineCount} lines that are not one value`;
      throw new AnswerError(what, { cause });
    }
  };
  const answerer = async (payload: Uint8Array, { signal }: { readonly signal: AbortSignal }) => {
    const line = lineOfPayload(codecName, payload, decode);
    const printed = await runCommand(command, { input: `${line}\n`, signal, stderr: shell.stderr });
    const text = printed.replace(/\r?\n$/, "");
    const answered = readAnswer(text);
    if (answered !== undefined) return answered;
    throw new AnswerError(`${command[0]} has printed nothing`);
  };
  try {
    const via = chooseVia(options.via, shell.env);
    const ganglia = await joinAll(plexus, via, {});
    await plexus.answer(question, answerer, { concurrency: options.jobs }).ready;
    if (!quiet) {
      tell(
        shell,
        `answering ${topic} with ${answerTopic} at ${placesOf(ganglia, via)}; Ctrl-C ends it`,
      );
    }
    await interrupted(shell.interruption);
  } finally {
    tellNoMore();
    await plexus.close();
  }
  return exitCodes.done;
}

async function interrupted(signal: AbortSignal): Promise<void> {
  if (signal.aborted) return;
  await new Promise<void>((resolve) => {
    signal.addEventListener("abort", () => resolve(), { once: true });
  });
}
