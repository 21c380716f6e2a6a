/** WebSockets in Node, by the package `ws`. */
import type { WebSocket } from "ws";
import { explainSystemError } from "./system-error.ts";
import type { FrameSocket, FrameSocketEvents, NodeSocketOptions, OpenSocket } from "./websocket.ts";

/** The HTTP header in which a server explains why it refuses the upgrade. */
export const refusalHeader = "plexo-refusal";

/** The connection below a WebSocket. */
interface Connection {
  readonly bytesRead?: number;
  ref?(): void;
  unref?(): void;
}

/** What the package exports. */
export type WsLibrary = typeof import("ws");

export function openSocketOf(library: WsLibrary, { headers, ca }: NodeSocketOptions): OpenSocket {
  const { WebSocket: Socket } = library;
  return (url, protocol, events) => {
    let connection: Connection | undefined;
    let isReferenced = true;
    const applyReference = (): void => (isReferenced ? connection?.ref?.() : connection?.unref?.());
    const socket = new Socket(url, protocol, {
      ...(headers && { headers }),
      ...(ca !== undefined && { ca }),
      perMessageDeflate: false,
      // The session limits messages, by the size that the server announces.
      maxPayload: 0,
      finishRequest: (request) => {
        request.once("socket", (opened) => {
          connection = opened;
          applyReference();
        });
        request.end();
      },
    });
    const adapted = adaptNodeSocket(socket, events);
    socket.once("unexpected-response", (_, { statusCode, headers: received }) => {
      const refusal = received[refusalHeader];
      adapted.abort(0);
      if (typeof refusal === "string" && statusCode === 403) events.closed(4403, refusal);
      else {
        const why = typeof refusal === "string" ? `: ${refusal}` : "";
        events.closed(1006, `the server responded with HTTP status ${statusCode}${why}`);
      }
    });
    return {
      ...adapted,
      readBytes: () => connection?.bytesRead ?? 0,
      setReferenced: (isWanted) => {
        isReferenced = isWanted;
        applyReference();
      },
    };
  };
}

/** @param connection Unknown for a socket that is still connecting. */
export function adaptNodeSocket(
  socket: WebSocket,
  given: FrameSocketEvents,
  connection?: Connection,
): FrameSocket {
  let events: FrameSocketEvents | undefined = given;
  const closed = (code: number, reason: string): void => {
    const last = events;
    events = undefined;
    last?.closed(code, reason);
  };
  socket.on("open", () => events?.opened?.());
  socket.on("message", (data: Buffer, isBinary) => {
    // Not a Buffer, whose `slice` does not copy.
    const frame = isBinary ? new Uint8Array(data.buffer, data.byteOffset, data.length) : undefined;
    events?.received(frame ?? data.toString());
  });
  socket.on("close", (code, reason) => closed(code, reason.toString()));
  socket.on("error", (cause: NodeJS.ErrnoException) => {
    const isOfSystem = cause.syscall !== undefined || cause instanceof AggregateError;
    const text = isOfSystem ? explainSystemError("connect", cause).text : cause.message;
    closed(cause.code?.startsWith("WS_ERR") ? 1002 : 1006, text);
  });
  return {
    bufferedBytes: () => socket.bufferedAmount,
    send: (frame) => socket.send(frame),
    close: (code, reason) =>
      new Promise((resolve) => {
        events = undefined;
        if (socket.readyState === socket.CLOSED) return resolve();
        socket.once("close", () => resolve());
        socket.close(code, reason);
      }),
    abort: () => {
      events = undefined;
      socket.terminate();
    },
    setReferenced: (isReferenced) => (isReferenced ? connection?.ref?.() : connection?.unref?.()),
  };
}
