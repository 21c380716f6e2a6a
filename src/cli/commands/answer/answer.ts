/** `plexo answer`: replies to each request with the output of a command. */
import { Plexus } from "plexo";
import { rawQuestion } from "../../../server/catalog/raw-question.ts";
import { describeTransports } from "../../connect/listen.ts";
import { ProgramFinder } from "../../connect/program-finder.ts";
import { chooseVia, joinAll } from "../../connect/via.ts";
import { reportIncidents } from "../../output/incidents.ts";
import { codecNameOf, payloadReaderOf } from "../../payload/payload-text.ts";
import { lineOfPayload, loadSchemalessDecoder } from "../../payload/print-payload.ts";
import { defaultReplyTopic, wholeTopic } from "../../payload/request-topics.ts";
import { exitCodes, interrupted, report, type Shell } from "../../shell.ts";
import { runCommand } from "./run-command.ts";

export interface AnswerOptions {
  /** The command and its arguments. */
  readonly command: readonly string[];
  /** Transport URLs; if empty, `PLEXO_VIA` or the default applies. */
  readonly via: readonly string[];
  /** The reply topic. Default: the request topic, with `Answer` appended to its type. */
  readonly answerTopic: string | undefined;
  /** How many commands may run at once. */
  readonly jobs: number;
  readonly quiet: boolean;
}

/**
 * Serves requests until the user interrupts the command, which is a normal exit.
 * @returns The exit code.
 * @throws {UsageError} if a topic or a URL is malformed. @throws {TransportError}
 */
export async function answer(topic: string, options: AnswerOptions, shell: Shell): Promise<number> {
  const { answerTopic = defaultReplyTopic(topic), command, quiet } = options;
  // Check the request topic first, because a mistake in it would also show in the reply topic.
  await payloadReaderOf(topic);
  const question = rawQuestion(wholeTopic(topic), undefined, wholeTopic(answerTopic));
  const codecName = codecNameOf(topic);
  const decoder = await loadSchemalessDecoder(topic);
  const readPayload = await payloadReaderOf(answerTopic);
  const plexus = new Plexus({ name: `plexo answer ${command[0] ?? ""}` });
  const programFinder = new ProgramFinder(shell, options);
  const stopReports = reportIncidents(plexus, shell, options);
  const readReply = (text: string): Uint8Array | undefined => {
    try {
      return readPayload(text);
    } catch (cause) {
      const lineCount = text.split("\n").length;
      if (lineCount === 1) throw cause;
      const what = `${command[0]} has printed ${lineCount} lines that are not one value`;
      throw new Error(what, { cause });
    }
  };
  const handler = async (payload: Uint8Array, { signal }: { readonly signal: AbortSignal }) => {
    const line = lineOfPayload(codecName, payload, decoder);
    const printed = await runCommand(command, { input: `${line}\n`, signal, stderr: shell.stderr });
    const text = printed.replace(/\r?\n$/, "");
    const reply = readReply(text);
    if (reply !== undefined) return reply;
    throw new Error(`${command[0]} has printed nothing`);
  };
  try {
    const via = chooseVia(options.via, shell.env);
    const ganglia = await joinAll(plexus, via, {}, shell.interruption);
    programFinder.watch(ganglia, via);
    await plexus.answer(question, handler, { concurrency: options.jobs }).ready;
    if (!quiet) {
      report(
        shell,
        `answering ${topic} with ${answerTopic} at ${describeTransports(ganglia, via)}; Ctrl-C ends it`,
      );
    }
    await interrupted(shell.interruption);
  } finally {
    programFinder.stop();
    stopReports();
    await plexus.close();
  }
  return exitCodes.done;
}
