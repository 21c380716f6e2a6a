/** Opens a WebSocket in any runtime, and observes the page that contains it. */
import { UsageError } from "../util/errors.ts";

/** An open, or opening, WebSocket. After `close` or `abort`, it reports no more events. */
export interface FrameSocket {
  /** Bytes that were sent, but have not reached the operating system. */
  bufferedBytes(): number;
  /** All bytes that have arrived, including those of an incomplete frame. Browsers do not show them. */
  readBytes?(): number;
  send(frame: Uint8Array | string): void;
  /** Resolves when the connection has closed. */
  close(code: number, reason?: string): Promise<void>;
  /** Ends the connection without waiting for the peer. */
  abort(code: number): void;
  /** Whether the connection keeps the process alive, where the runtime lets a program choose. */
  setReferenced(isReferenced: boolean): void;
}

export interface FrameSocketEvents {
  opened?(): void;
  received(frame: Uint8Array | string): void;
  /** @param reason The peer's text, or the local error; empty if the runtime reveals neither. */
  closed(code: number, reason: string): void;
}

/** Options that only Node supports. */
export interface NodeSocketOptions {
  /** Further HTTP headers, such as `Cookie`. Only in Node. */
  readonly headers?: Readonly<Record<string, string>> | undefined;
  /** The certificate authority of a `wss://` server, in PEM. Only in Node. */
  readonly ca?: string | undefined;
}

export type OpenSocket = (url: string, protocol: string, events: FrameSocketEvents) => FrameSocket;

/** The part of the standard class that is used here. The DOM's types are not loaded. */
interface StandardSocket {
  binaryType: string;
  readonly bufferedAmount: number;
  onopen: (() => void) | null;
  onmessage: ((event: { readonly data: ArrayBuffer | string }) => void) | null;
  onclose: ((event: { readonly code: number; readonly reason: string }) => void) | null;
  onerror: (() => void) | null;
  send(frame: Uint8Array | string): void;
  close(code: number, reason?: string): void;
}

type PageEventListener = (event: { readonly persisted?: boolean }) => unknown;

interface PageEvents {
  addEventListener(name: string, listener: PageEventListener): void;
  removeEventListener(name: string, listener: PageEventListener): void;
}

// "as": each member is checked before it is used.
const scope = globalThis as unknown as Partial<PageEvents> & {
  readonly WebSocket?: new (url: string, protocol: string) => StandardSocket;
  readonly location?: { readonly href: string; readonly origin: string };
  readonly document?: PageEvents;
  readonly process?: { readonly versions?: Readonly<Record<string, string | undefined>> };
};

export function needsNode(options: NodeSocketOptions): boolean {
  return options.headers !== undefined || options.ca !== undefined;
}

/** @throws {UsageError} if the runtime has no WebSocket, or the options need the package `ws`. */
export function standardOpenSocket(options: NodeSocketOptions): OpenSocket {
  if (needsNode(options)) throw new UsageError("the options headers and ca work only in Node");
  const { WebSocket: Socket } = scope;
  if (Socket === undefined) throw new UsageError("this runtime has no WebSocket");
  return (url, protocol, events) => adapt(new Socket(url, protocol), events);
}

function adapt(socket: StandardSocket, events: FrameSocketEvents): FrameSocket {
  const abnormal = 1006;
  const close = (code: number, reason?: string): Promise<void> =>
    new Promise((resolve) => {
      socket.onopen = socket.onmessage = null;
      socket.onclose = socket.onerror = () => resolve();
      socket.close(code, reason);
    });
  const closed = (code: number, reason: string): void => {
    socket.onclose = socket.onerror = null;
    events.closed(code, reason);
  };
  socket.binaryType = "arraybuffer";
  socket.onopen = () => events.opened?.();
  socket.onmessage = ({ data }) =>
    events.received(typeof data === "string" ? data : new Uint8Array(data));
  socket.onclose = ({ code, reason }) => closed(code, reason);
  // Node's own class reports a failed attempt only as an error.
  socket.onerror = () => closed(abnormal, "");
  return {
    bufferedBytes: () => socket.bufferedAmount,
    send: (frame) => socket.send(frame),
    close,
    abort: (code) => void close(code),
    setReferenced: () => {},
  };
}

/** The address of the page or worker; undefined elsewhere. */
export function pageLocation(): { readonly href: string; readonly origin: string } | undefined {
  return scope.process?.versions?.["node"] === undefined ? scope.location : undefined;
}

export interface PageListener {
  /** The tab was hidden or shown, or the network has returned. */
  readonly changed: () => void;
  /** The page is about to be frozen, or to enter the back/forward cache. */
  readonly suspended: () => void;
  readonly resumed: () => void;
  /** The page is being unloaded for good. */
  readonly left: () => void;
}

/** @returns A function that stops the watching. */
export function watchPage({ changed, suspended, resumed, left }: PageListener): () => void {
  const { document } = scope;
  const listeners: [Partial<PageEvents> | undefined, string, PageEventListener][] = [
    [scope, "online", changed],
    [document, "visibilitychange", changed],
    [document, "freeze", suspended],
    [document, "resume", resumed],
    [scope, "pagehide", ({ persisted }) => (persisted ? suspended() : left())],
    [scope, "pageshow", resumed],
  ];
  for (const [target, name, listener] of listeners) target?.addEventListener?.(name, listener);
  return () => {
    for (const [target, name, listener] of listeners) target?.removeEventListener?.(name, listener);
  };
}
