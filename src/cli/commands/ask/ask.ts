/** `plexo ask`: sends a request, and prints the reply. */

import { NoAnswerError, Plexus, stringCodec, UsageError } from "plexo";
import { Network } from "plexo/network";
import { payloadFormatOf } from "../../../inspect/schemas/payload-format.ts";
import { traitsOf } from "../../../plexus/openable.ts";
import { Catalog, type EncodedRequest } from "../../../server/catalog/catalog.ts";
import { rawQuestion } from "../../../server/catalog/raw-question.ts";
import { Rejection } from "../../../server/catalog/rejection.ts";
import { ServedType } from "../../../server/catalog/served-type.ts";
import { closeListener } from "../../connect/listen.ts";
import { ProgramFinder } from "../../connect/program-finder.ts";
import { chooseVia, joinAll } from "../../connect/via.ts";
import { whyHint } from "../../connect/why-hint.ts";
import { asJsonIfSingleQuoted, inputOfArguments } from "../../input/messages.ts";
import { reportIncidents } from "../../output/incidents.ts";
import { LineOutput } from "../../output/line-output.ts";
import { codecNameOf, isKnownCodec, payloadReaderOf } from "../../payload/payload-text.ts";
import { defaultReplyTopic, wholeTopic } from "../../payload/request-topics.ts";
import { isCompleteTopic } from "../../payload/topic-kinds.ts";
import { exitCodes, type Shell } from "../../shell.ts";
import { printAllReplies, printReply } from "./print-replies.ts";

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
  const asJson = isConverted(topic) ? [codecNameOf(topic)] : [];
  const [message] = inputOfArguments([request], await payloadReaderOf(topic, asJson));
  const payload = message?.payload ?? new Uint8Array(0);
  const givenTopic = options.answerTopic ?? (isSubject ? defaultReplyTopic(topic) : undefined);
  if (givenTopic !== undefined) rawQuestion(wholeTopic(topic), undefined, wholeTopic(givenTopic));
  const deadlineMs = Date.now() + options.timeoutMs;
  const leftMs = (): number => Math.max(1, deadlineMs - Date.now());
  const plexus = new Plexus({ visibility: "hidden" });
  const programFinder = new ProgramFinder(shell, options);
  const stopReports = reportIncidents(plexus, shell, options);
  const output = new LineOutput(shell.stdout);
  const catalog = new Catalog(plexus);
  const type = new ServedType(topic);
  const send = async (answerTopic: string): Promise<boolean> => {
    const encoded = isConverted(topic) ? await convert(catalog, type, payload) : { payload };
    const askOptions = { timeoutMs: leftMs(), signal: shell.interruption, subject };
    const print = options.all ? printAllReplies : printReply;
    return await print({ catalog, type, answerTopic, encoded, askOptions }, output);
  };
  let network: Network | undefined;
  let isAnswered: boolean | undefined;
  try {
    programFinder.watch(await joinAll(plexus, via, {}, shell.interruption), via);
    if (!payloadFormatOf(topic).needsSchema) {
      if (givenTopic !== undefined) isAnswered = await send(givenTopic);
      else if (hasNats) isAnswered = await sendBlindly(defaultReplyTopic(topic), send);
    }
    if (isAnswered === undefined) {
      network = new Network(plexus, { skipsCounters: true });
      const nobody = (): Error => noResponderError(topic, options.via, plexus.confinement);
      const announced = await findAnswerTopic(network, type, leftMs(), nobody, shell);
      const answerTopic = givenTopic ?? announced;
      // The reply would queue behind the descriptions of all other programs.
      if (![topic, answerTopic].some((each) => payloadFormatOf(each).needsSchema)) network.close();
      isAnswered = await send(answerTopic);
    }
  } catch (error) {
    throw options.answerTopic !== undefined && isOtherReplyType(error)
      ? wrongAnswerError(error)
      : error;
  } finally {
    network?.close();
    await programFinder.finish();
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
    if (isOtherReplyType(error)) return undefined;
    if (error instanceof NoAnswerError && error.details["cause"] === "never-seen") return undefined;
    throw error;
  }
}

function isOtherReplyType(error: unknown): error is UsageError {
  return error instanceof UsageError && "answer" in error.details;
}

/** The library's message recommends a change of code, but here the cause is an option. */
function wrongAnswerError({ details }: UsageError): UsageError {
  const { topic, answer } = details;
  return new UsageError(
    `${String(topic)} is answered with ${String(answer)}; omit --answer, or give that topic`,
    { details },
  );
}

/** Whether a request is given as JSON, which the catalog encodes. Other requests are sent as they are typed. */
function isConverted(topic: string): boolean {
  const { isDecodable, needsSchema, compression } = payloadFormatOf(topic);
  return isDecodable && (needsSchema || compression !== undefined);
}

/** @throws {UsageError} (rejects) if no responder's schema accepts the request. */
async function convert(
  catalog: Catalog,
  type: ServedType,
  json: Uint8Array,
): Promise<EncodedRequest> {
  try {
    return await catalog.check(type, stringCodec.decode(json));
  } catch (cause) {
    throw cause instanceof Rejection ? new UsageError(cause.message) : cause;
  }
}

/**
 * Waits for a responder, and for its schema if the request needs one. Keeps `type` up to date.
 * @returns Its reply topic.
 * @throws {NoAnswerError} @throws {Interruption}
 */
async function findAnswerTopic(
  network: Network,
  type: ServedType,
  timeoutMs: number,
  nobody: () => Error,
  { interruption }: Shell,
): Promise<string> {
  interruption.throwIfAborted();
  const { topic } = type;
  const { needsSchema } = payloadFormatOf(topic);
  let timer: NodeJS.Timeout | undefined;
  try {
    return await new Promise<string>((resolve, reject) => {
      const check = (): void => {
        type.update(network.type(topic));
        const found = type.responders.find(({ schema }) => schema || !needsSchema)?.answerTopic;
        if (found !== undefined) resolve(found);
      };
      network.on("change", check);
      interruption.addEventListener("abort", () => reject(interruption.reason as Error), {
        once: true,
      });
      timer = setTimeout(() => reject(nobody()), timeoutMs);
      check();
    });
  } finally {
    clearTimeout(timer);
  }
}

function endsInCodec(name: string): boolean {
  return isCompleteTopic(name) && isKnownCodec(codecNameOf(name));
}

function noResponderError(
  topic: string,
  via: readonly string[],
  confinement: string | undefined,
): NoAnswerError {
  // The reply type comes from the responder's description, which a server may hide.
  const reasons = new Set(via.flatMap((url) => traitsOf(url).whyNothingSeen ?? []));
  if (confinement !== undefined) reasons.add(confinement);
  return new NoAnswerError(
    "nobody",
    `no responder for ${topic}; start plexo answer, or a program that calls answer()` +
      [...reasons].map((each) => `; ${each}`).join("") +
      whyHint(topic, via),
    { details: { topic } },
  );
}
