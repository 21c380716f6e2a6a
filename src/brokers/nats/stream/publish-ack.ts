/** Parses a stream's reply to a published message: a publish ack or an error. */
import { PeerError } from "../../../util/errors.ts";
import type { ReceivedMessage } from "../headers.ts";
import { classifyReply, isLimitReached, wrongLastSequence } from "../server-errors.ts";
import { isReplyFrom, type StreamIdentity } from "./validation.ts";

/** The stream has stored the message, refuses it temporarily, or refuses it permanently. */
export type PublishResult =
  | { readonly kind: "taken" }
  | { readonly kind: "not-now"; readonly why: string; readonly isFull: boolean }
  | { readonly kind: "never"; readonly why: string; readonly cause: PeerError };

/** The JSON body of the reply. No field is guaranteed. */
interface Reply {
  readonly stream?: unknown;
  readonly domain?: unknown;
  readonly error?: {
    readonly code?: unknown;
    readonly err_code?: unknown;
    readonly description?: unknown;
  } | null;
}

const stored: PublishResult = { kind: "taken" };
const utf8 = new TextDecoder();

/**
 * Parses a reply. Never throws.
 * @returns undefined if the reply is not from `stream`: other streams and subscribers also get the
 *   message, and may reply.
 */
export function parsePublishAck(
  { data, headers }: Pick<ReceivedMessage, "data" | "headers">,
  stream: StreamIdentity,
): PublishResult | undefined {
  // The server itself replies if no stream captures the subject, or the stream's leader is gone.
  if (headers?.code === 503) return { kind: "not-now", why: "no stream answers", isFull: false };
  const reply = replyIn(data) ?? {};
  if (!isReplyFrom(stream, reply)) return undefined;
  const { code, description } = reply.error ?? {};
  if (typeof code !== "number" || typeof description !== "string") {
    return reply.error === undefined ? stored : undefined;
  }
  const { isTransient, remedy } = classifyReply(reply.error ?? {});
  const isFull = isLimitReached(reply.error ?? {});
  if (isTransient) return { kind: "not-now", why: description, isFull };
  const what = `the stream refuses the message: ${description}`;
  const cause = new PeerError(remedy ? `${what}; ${remedy}` : what);
  return { kind: "never", why: description, cause };
}

/** Whether the subject had another last message than expected, or another write was in progress. */
export function isConflict({ data }: Pick<ReceivedMessage, "data">): boolean {
  const code = replyIn(data)?.error?.err_code;
  // Source of the second: `JSStreamWrongLastSequenceConstantErr`.
  return code === wrongLastSequence || code === 10_164;
}

function replyIn(data: Uint8Array): Reply | null | undefined {
  try {
    return JSON.parse(utf8.decode(data)) as Reply | null;
  } catch {
    return undefined;
  }
}
