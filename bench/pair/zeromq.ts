/** libzmq through the npm package `zeromq`: PAIR sockets, bare frames. */
import { Pair } from "zeromq";
import { bindLoopback, receiveAll } from "../wire/zeromq.ts";
import type { PairEnd, PairRival } from "./rival.ts";

export const zeromqPair: PairRival = {
  async listen(port, payloadBytes) {
    const socket = new Pair();
    return { end: endOf(socket, payloadBytes), port: await bindLoopback(socket, port) };
  },
  async connect(port, payloadBytes) {
    const socket = new Pair();
    socket.connect(`tcp://127.0.0.1:${port}`);
    return endOf(socket, payloadBytes);
  },
};

function endOf(socket: Pair, payloadBytes: number): PairEnd {
  const payload = Buffer.alloc(payloadBytes);
  return {
    awaitsEach: true,
    send: () => socket.send(payload),
    // Begins to receive only when this is called: a sender that has a receive pending is slower, and
    // sometimes hangs.
    receive: (onPayload) => {
      void receiveAll(socket, onPayload);
    },
    close: async () => socket.close(),
  };
}
