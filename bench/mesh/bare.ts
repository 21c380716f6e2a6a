/**
 * Bare node:net and node:tls. Short messages are frames, gathered into blocks. Long ones have a size
 * that both ends know: each is one write, and the receiver joins its chunks once.
 */
import { once } from "node:events";
import type { Socket } from "node:net";
import { connect, createServer } from "node:tls";
import { connectBare, listenBare } from "../wire/bare-net.ts";
import { FrameWriter, readFrames } from "../wire/frames.ts";
import { sendAll } from "../wire/send-all.ts";
import type { StreamRival } from "./job.ts";

interface BareOptions {
  readonly isSecure: boolean;
  /** False to count the bytes of a long message, which then never exists in one piece. */
  readonly joins: boolean;
}

const host = "127.0.0.1";
const shortBytesMax = 1_024;
/** As in a mesh with a key. */
const tls = { minVersion: "TLSv1.3", ciphers: "TLS_AES_128_GCM_SHA256" } as const;
const psk = Buffer.alloc(32, 1);

export function bareStream({ isSecure, joins }: BareOptions): StreamRival {
  return {
    async publisher({ port, messages }, payload) {
      let accept: (socket: Socket) => void = () => {};
      const accepted = new Promise<Socket>((resolve) => {
        accept = resolve;
      });
      await (isSecure ? listenSecure : listenBare)(port, accept);
      const writer = new FrameWriter();
      void accepted.then((socket) => writer.add(socket.on("error", () => {})));
      return async () => {
        const socket = await accepted;
        const sendLong = async (): Promise<void> => {
          if (!socket.write(payload)) await once(socket, "drain");
        };
        const send = payload.length > shortBytesMax ? sendLong : () => writer.write(payload);
        await sendAll({ awaitsEach: true, send }, messages);
      };
    },
    async subscriber({ port, payloadBytes }, onMessage) {
      const socket = await (isSecure ? connectSecure : connectBare)(port);
      socket.on("error", () => {});
      if (payloadBytes <= shortBytesMax)
        return readFrames(socket, (body) => onMessage(body.length));
      let pieces: Buffer[] = [];
      let missing = payloadBytes;
      socket.on("data", (chunk: Buffer) => {
        for (let at = 0; at < chunk.length; ) {
          const taken = Math.min(missing, chunk.length - at);
          if (joins) pieces.push(chunk.subarray(at, at + taken));
          at += taken;
          missing -= taken;
          if (missing > 0) return;
          onMessage(joins ? Buffer.concat(pieces).length : payloadBytes);
          pieces = [];
          missing = payloadBytes;
        }
      });
    },
  };
}

async function listenSecure(port: number, onSocket: (socket: Socket) => void): Promise<void> {
  const server = createServer({ ...tls, noDelay: true, pskCallback: () => psk }, onSocket);
  await once(server.listen(port, host), "listening");
}

async function connectSecure(port: number): Promise<Socket> {
  const pskCallback = () => ({ psk, identity: "bench" });
  const socket = connect({ ...tls, host, port, pskCallback, checkServerIdentity: () => undefined });
  await once(socket, "secureConnect");
  return socket;
}
