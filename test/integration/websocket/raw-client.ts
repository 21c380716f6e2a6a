/** A client that speaks the session protocol directly, so that it can send what plexo never would. */
import { once } from "node:events";
import { onTestFinished } from "vitest";
import { WebSocket } from "ws";
import { Origin } from "../../../src/core/impulse-id.ts";
import {
  type Hello,
  subprotocol,
  type Welcome,
} from "../../../src/protocol/websocket/handshake.ts";
import { Session, type SessionMessage } from "../../../src/protocol/websocket/session.ts";
import { origin, type Server } from "./site.ts";

export interface RawClient {
  readonly socket: WebSocket;
  readonly session: Session<SessionMessage>;
  /** Everything that the server has sent, as Latin-1 text. */
  readonly received: () => string;
  readonly closed: Promise<{ code: number; reason: string }>;
  /** Resolves when the server has processed all that was sent. */
  sync(): Promise<void>;
}

export async function rawClient(
  { ganglion }: Server,
  hello: Partial<Hello> = {},
): Promise<RawClient> {
  const socket = new WebSocket(ganglion.url, subprotocol, { origin });
  onTestFinished(() => socket.terminate());
  socket.on("error", () => {});
  const closed = new Promise<{ code: number; reason: string }>((resolve) => {
    socket.on("close", (code, reason) => resolve({ code, reason: String(reason) }));
  });
  let synced = (): void => {};
  let received = "";
  const session = new Session({
    wrote: () => socket.send(session.takeFrame() ?? ""),
    deliver: () => true,
    deliverControl: () => true,
    noticeReceived: (text) => (text.includes("synced") ? synced() : undefined),
    acknowledged: () => {},
  });
  await once(socket, "open");
  const secret = new Origin().text + new Origin().text;
  socket.send(JSON.stringify({ secret, receivedCount: 0, isNode: true, ...hello }));
  const welcomed = new Promise<void>((resolve) => {
    socket.on("message", (data: Buffer, isBinary) => {
      received += data.toString("latin1");
      if (isBinary) return session.receive(new Uint8Array(data));
      session.connect(0, (JSON.parse(String(data)) as Welcome).messageBytesMax);
      resolve();
    });
  });
  await Promise.race([welcomed, closed]);
  const sync = (): Promise<void> =>
    new Promise((resolve) => {
      synced = resolve;
      session.sendNotice('{"sync":1}');
    });
  return { socket, session, received: () => received, closed, sync };
}
