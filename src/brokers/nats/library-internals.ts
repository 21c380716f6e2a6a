/**
 * Accesses private parts of the NATS client library, as of versions 3.3 to 3.5.
 *
 * The library's public interface lacks the following features. If a version also lacks the private
 * part, plexo degrades as described:
 * - `unref` for the socket and the heartbeat timer: the process stays alive until the ganglion is
 *   closed.
 * - Telling a slow link from a silent one: a message that takes three heartbeats ends the connection.
 * - The errors of its reconnects: no incident says why the client stays offline.
 * - Counting buffered bytes: the warning at exit misses long messages.
 * - Sending and reading raw bytes: short messages are slower.
 * - Corking the socket: requests and replies take more system calls.
 */
import type { NatsConnection } from "@nats-io/transport-node";
import type { BatchedSocket } from "../../io/write-batch.ts";
import type { ReceivedMessage } from "./headers.ts";

interface Handle {
  ref(): unknown;
  unref(): unknown;
}

/** Receives the messages of a subscription. */
type Callback = (error: null, message: ReceivedMessage) => void;

const takesShortMessages = Symbol("takes short messages");

interface SubscriptionInternals {
  readonly callback?: Callback;
  [takesShortMessages]?: boolean;
}

interface ConnectionInternals {
  readonly protocol?: {
    readonly transport?: {
      readonly socket?: Handle & BatchedSocket & { readonly bytesRead?: number };
      send?: (bytes: Uint8Array) => void;
      discard?(): void;
    };
    readonly heartbeats?: { readonly timer?: Handle; pendings?: unknown[] };
    readonly parser?: { readonly state?: number; parse(received: Buffer): void };
    readonly subscriptions?: {
      get(subscription: number): SubscriptionInternals | undefined;
    };
    readonly outbound?: { size?(): number };
    readonly connected?: boolean;
    flushPending?: () => void;
    dial?: (server: unknown) => Promise<void>;
    sendCommand?(bytes: Uint8Array): void;
  };
}

/** Sets whether the current socket and timer of `connection` keep the process alive. */
export function holdProcess(connection: NatsConnection, isReferenced: boolean): void {
  const { protocol } = connection as unknown as ConnectionInternals;
  for (const handle of [protocol?.transport?.socket, protocol?.heartbeats?.timer]) {
    if (isReferenced) handle?.ref();
    else handle?.unref();
  }
}

/** Passes on the error of each failed attempt to reconnect, which the library discards. */
export function watchFailedAttempts(
  connection: NatsConnection,
  failed: (cause: unknown) => void,
): void {
  const { protocol } = connection as unknown as ConnectionInternals;
  const dial = protocol?.dial?.bind(protocol);
  if (protocol === undefined || dial === undefined) return;
  protocol.dial = (server) => {
    const attempt = dial(server);
    attempt.catch(failed);
    return attempt;
  };
}

/** The bytes that the library and its socket have not passed to the operating system yet. */
export function bufferedBytesOf(connection: NatsConnection): number {
  const { protocol } = connection as unknown as ConnectionInternals;
  return (protocol?.outbound?.size?.() ?? 0) + (protocol?.transport?.socket?.writableLength ?? 0);
}

export function socketOf(connection: NatsConnection): BatchedSocket | undefined {
  return (connection as unknown as ConnectionInternals).protocol?.transport?.socket;
}

/** Forgets the unanswered PINGs but one, if `isExcused` says so of the bytes received so far. */
export function excusePings(
  connection: NatsConnection,
  isExcused: (readBytes: number) => boolean,
): void {
  const { protocol } = connection as unknown as ConnectionInternals;
  if (isExcused(protocol?.transport?.socket?.bytesRead ?? 0))
    protocol?.heartbeats?.pendings?.splice(1);
}

/**
 * Closes the socket of a connection that was closed during a reconnect. The library leaks that
 * socket, which would stay open until the server closes it. A socket that is still connecting ends
 * when the operating system times out.
 */
export function discardSocket(connection: NatsConnection): void {
  (connection as unknown as ConnectionInternals).protocol?.transport?.discard?.();
}

/**
 * Returns a function that sends raw bytes after all earlier publishes; undefined if the library
 * does not allow that.
 */
export function rawSenderOf(connection: NatsConnection): ((bytes: Uint8Array) => void) | undefined {
  const { protocol } = connection as unknown as ConnectionInternals;
  if (typeof protocol?.sendCommand !== "function") return undefined;
  return (bytes) => {
    // The library's buffer would copy them once more.
    const isDirect = protocol.connected && protocol.flushPending && protocol.transport?.send;
    if (!isDirect) return protocol.sendCommand?.(bytes);
    protocol.flushPending?.();
    protocol.transport?.send?.(bytes);
  };
}

/** The client library's protocol parser. */
export interface LibraryParser {
  /** Parses received bytes, which need not be aligned with messages. */
  parse(received: Buffer): void;
  /** True if the parser is between two messages. */
  isBetweenMessages(): boolean;
  /** The callback of a subscription; undefined without `allowShortMessages`, or once it has ended. */
  callbackOf(subscription: number): Callback | undefined;
}

/**
 * Lets the custom parser deliver to a subscription. All others, such as the library's own, need the
 * library's message objects.
 */
export function allowShortMessages(subscription: object): void {
  (subscription as SubscriptionInternals)[takesShortMessages] = true;
}

/** Puts a custom parser in front of the library's on the current connection, if possible. */
export function interceptParser(
  connection: NatsConnection,
  readerOn: (library: LibraryParser) => { read(received: Buffer): void },
): void {
  const { parser, subscriptions } = (connection as unknown as ConnectionInternals).protocol ?? {};
  if (parser?.state === undefined || subscriptions === undefined) return;
  const reader = readerOn({
    parse: parser.parse.bind(parser),
    isBetweenMessages: () => parser.state === 0,
    callbackOf: (id) => {
      const subscription = subscriptions.get(id);
      return subscription?.[takesShortMessages] ? subscription.callback : undefined;
    },
  });
  parser.parse = (received) => reader.read(received);
}
