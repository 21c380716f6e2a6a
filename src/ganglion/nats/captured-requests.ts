/**
 * Detects a stream that captures the subject of native requests. Such a stream stores each request,
 * and sends its ack to the requester.
 */
import type { ReplyInbox } from "./reply-inbox.ts";

/** Lists the streams that capture a subject. Source: NATS JetStream API, "Streams". */
export const streamListSubject = "$JS.API.STREAM.LIST";

interface StreamList {
  readonly streams: readonly { readonly config: { name: string; no_ack?: boolean } }[] | null;
}

/** Reports a stream that acks the subject. Does nothing if this user may not list streams. */
export function checkCapture(replies: ReplyInbox, subject: string): void {
  const filter = new TextEncoder().encode(JSON.stringify({ subject }));
  const end = replies.request(
    streamListSubject,
    filter,
    {},
    {
      replied: (list) => {
        end();
        const stream = ackingStreamIn(list);
        if (stream !== undefined) replies.reportCapture(stream, subject);
      },
      failed: () => end(),
      foundNobody: () => end(),
    },
  );
}

function ackingStreamIn(list: Uint8Array): string | undefined {
  try {
    // "as": any other shape throws, or has no name.
    const { streams } = JSON.parse(new TextDecoder().decode(list)) as StreamList;
    const name = streams?.find(({ config }) => config.no_ack !== true)?.config.name;
    return typeof name === "string" ? name : undefined;
  } catch {
    return undefined;
  }
}
