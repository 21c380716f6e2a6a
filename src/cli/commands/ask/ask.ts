/** `plexo ask`: sends a request, and prints the reply. */

import { AnswerError, NoAnswerError, Plexus, stringCodec, UsageError } from "plexo";
import { Network } from "plexo/network";
import { traitsOf } from "../../../ganglion/openable.ts";
import { onOneLine } from "../../../util/text/one-line.ts";
import { closeListener } from "../../connect/listen.ts";
import { MeshFinder } from "../../connect/mesh-finder.ts";
import { chooseVia, joinAll } from "../../connect/via.ts";
import { whyHint } from "../../connect/why-hint.ts";
import { asJsonIfSingleQuoted, inputOfArguments } from "../../input/messages.ts";
import { reportIncidents } from "../../output/incidents.ts";
import { LineOutput } from "../../output/line-output.ts";
import { codecNameOf, isKnownCodec, payloadReaderOf } from "../../payload/payload-text.ts";
import { lineOfPayload, printPayload } from "../../payload/print-payload.ts";
import { isCompleteTopic } from "../../payload/raw-neuron.ts";
import { defaultReplyTopic, rawQuestion } from "../../payload/raw-question.ts";
import { exitCodes, type Shell } from "../../shell.ts";
import { ReplyDecoders } from "./reply-decoders.ts";

export interface AskOptions {
  /** Transport URLs; if empty, `PLEXO_VIA` or the default applies. */
  readonly via: readonly string[];
  /** The reply topic; undefined to use the one that the responders announce. */
  readonly answerTopic: string | undefined;
  readonly timeoutMs: number;
  /** Whether to ask all responders. */
  readonly all: boolean;
  /** Whether the topic is a NATS subject, even if it ends in a codec. */
  readonly subject: boolean;
  readonly quiet: boolean;
}

/** The type of a request to a NATS subject. It only selects the codec, and is not sent. */
const textTopic = `plexo.Text.${stringCodec.name}`;

/**
 * @returns The exit code.
 * @throws {UsageError} if a topic, the request or a URL is malformed.
 * @throws {AnswerError} if the handler has failed.
 * @throws {NoAnswerError} @throws {TransportError}
 */
export async function ask(
  name: string,
  text: string,
  options: AskOptions,
  shell: Shell,
): Promise<number> {
  const via = chooseVia(options.via, shell.env);
  const hasNats = via.some((url) => traitsOf(url).hasSubjects === true);
  const isSubject = options.subject || (hasNats && !endsInCodec(name));
  if (isSubject && !hasNats)
    throw new UsageError("--subject needs a NATS server or an MQTT broker: add --via nats://…");
  const [topic, subject] = isSubject ? [textTopic, name] : [name, undefined];
  const request = isSubject ? asJsonIfSingleQuoted(text) : text;
  const [message] = inputOfArguments([request], await payloadReaderOf(topic));
  const payload = message?.payload ?? new Uint8Array(0);
  const givenTopic = options.answerTopic ?? (isSubject ? defaultReplyTopic(topic) : undefined);
  if (givenTopic !== undefined) rawQuestion(topic, givenTopic);
  const deadlineMs = Date.now() + options.timeoutMs;
  const leftMs = (): number => Math.max(1, deadlineMs - Date.now());
  const plexus = new Plexus({ visibility: "hidden" });
  const meshFinder = new MeshFinder(shell, options);
  const stopReports = reportIncidents(plexus, shell, options);
  const output = new LineOutput(shell.stdout);
  const send = (answerTopic: string): Promise<boolean> => {
    const askOptions = { timeoutMs: leftMs(), signal: shell.interruption, subject };
    return printReplies({ plexus, topic, answerTopic, payload, askOptions }, options.all, output);
  };
  let isAnswered: boolean | undefined;
  try {
    meshFinder.watch(await joinAll(plexus, via, {}, shell.interruption));
    if (givenTopic !== undefined) isAnswered = await send(givenTopic);
    else if (hasNats) isAnswered = await sendBlindly(defaultReplyTopic(topic), send);
    isAnswered ??= await send(await findAnswerTopic(plexus, topic, leftMs(), options.via, shell));
  } finally {
    await meshFinder.finish();
    stopReports();
    await closeListener(plexus);
  }
  await output.finish();
  return isAnswered ? exitCodes.done : exitCodes.failed;
}

/**
 * Sends a request without knowing the reply type, which other NATS clients do not announce.
 * @returns Undefined if no handler has started, so that the request can be sent again.
 */
async function sendBlindly(
  answerTopic: string,
  send: (answerTopic: string) => Promise<boolean>,
): Promise<boolean | undefined> {
  try {
    return await send(answerTopic);
  } catch (error) {
    if (error instanceof UsageError && "answer" in error.details) return undefined;
    if (error instanceof NoAnswerError && error.details["cause"] === "never-seen") return undefined;
    throw error;
  }
}

interface RawRequest {
  readonly plexus: Plexus;
  readonly topic: string;
  readonly answerTopic: string;
  readonly payload: Uint8Array;
  readonly askOptions: Parameters<Plexus["ask"]>[2];
}

/** @returns True if there was a reply. */
async function printReplies(
  { plexus, topic, answerTopic, payload, askOptions }: RawRequest,
  isForAll: boolean,
  output: LineOutput,
): Promise<boolean> {
  const codecName = codecNameOf(answerTopic);
  const decoders = await ReplyDecoders.load(plexus, answerTopic);
  const options = { ...askOptions, onSchemaId: decoders.onSchemaId };
  const question = rawQuestion(topic, answerTopic);
  if (!isForAll) {
    const reply = await plexus.ask(question, payload, options).catch(withData);
    void output.write(lineOfPayload(codecName, reply, await decoders.decoderOf(reply)));
    return true;
  }
  let isAnswered = false;
  const replies = plexus.askAll(question, payload, options);
  const stop = (): Promise<unknown> => replies.return();
  void output.readerGone.then(stop, stop);
  for await (const { sender = "", value, error } of replies) {
    isAnswered ||= value !== undefined;
    const members =
      value === undefined
        ? `"error":${onOneLine(JSON.stringify(error.message))}${dataOf(error)}`
        : printPayload(codecName, value, await decoders.decoderOf(value));
    await output.write(`{"sender":"${sender}",${members}}`);
  }
  return isAnswered;
}

/**
 * The data that a handler attached to an error, as a member of the JSON line; empty if there is
 * none.
 */
function dataOf(error: AnswerError | NoAnswerError): string {
  const hasData = error instanceof AnswerError && error.data !== undefined;
  return hasData ? `,"data":${onOneLine(JSON.stringify(error.data))}` : "";
}

/** @throws the same error, with the handler's data in its message. */
function withData(error: unknown): never {
  if (!(error instanceof AnswerError) || error.data === undefined) throw error;
  throw new AnswerError(`${error.message}: ${JSON.stringify(error.data)}`, { cause: error });
}

/**
 * Waits for a responder.
 * @returns Its reply topic.
 * @throws {NoAnswerError} @throws {Interruption}
 */
async function findAnswerTopic(
  plexus: Plexus,
  topic: string,
  timeoutMs: number,
  via: readonly string[],
  { interruption }: Shell,
): Promise<string> {
  interruption.throwIfAborted();
  const network = new Network(plexus);
  const find = (): string | undefined =>
    network.type(topic)?.listeners.find(({ answerTopic }) => answerTopic !== undefined)
      ?.answerTopic;
  let timer: NodeJS.Timeout | undefined;
  try {
    return await new Promise<string>((resolve, reject) => {
      const check = (): void => {
        const found = find();
        if (found !== undefined) resolve(found);
      };
      network.on("change", check);
      interruption.addEventListener("abort", () => reject(interruption.reason as Error), {
        once: true,
      });
      timer = setTimeout(() => reject(noResponderError(topic, via)), timeoutMs);
      check();
    });
  } finally {
    clearTimeout(timer);
    network.close();
  }
}

function endsInCodec(name: string): boolean {
  return isCompleteTopic(name) && isKnownCodec(codecNameOf(name));
}

function noResponderError(topic: string, via: readonly string[]): NoAnswerError {
  // The reply type comes from the responder's description, which a server may hide.
  const reasons = new Set(via.flatMap((url) => traitsOf(url).whyNothingSeen ?? []));
  return new NoAnswerError(
    "nobody",
    `no responder for ${topic}; start plexo answer, or a program that calls answer()` +
      [...reasons].map((each) => `; ${each}`).join("") +
      whyHint(topic, via),
    { details: { topic } },
  );
}
