/** The server keeps each device's last reading, reports disconnects, and forwards requests. */
import { Server, type Socket } from "socket.io";
import { io } from "socket.io-client";
import { type Reading, type Rival, requestTimeoutMs } from "./rival.ts";

type Reply = (reading?: Reading) => void;

/** A device has an id. Any other client may send requests. */
interface Role {
  readonly id?: string;
  readonly isReader?: boolean;
}

function connect(port: number, auth: Role): ReturnType<typeof io> {
  return io(`ws://127.0.0.1:${port}/`, { transports: ["websocket"], forceNew: true, auth });
}

export const socketIo: Rival = {
  async serve(httpServer) {
    const server = new Server(httpServer, { transports: ["websocket"], serveClient: false });
    const devices = new Map<string, Socket>();
    const readings = new Map<string, Reading>();
    const addDevice = (socket: Socket, id: string): void => {
      devices.set(id, socket);
      socket.on("disconnect", () => server.to("readers").emit("offline", id));
      socket.on("reading", (reading: Reading) => {
        readings.set(id, reading);
        server.to("readers").emit("reading", reading);
      });
    };
    const addReader = (socket: Socket): void => {
      void socket.join("readers");
      for (const reading of readings.values()) socket.emit("reading", reading);
    };
    const addRequester = (socket: Socket): void => {
      socket.on("adjust", (request: Reading, reply: Reply) => {
        devices.get(request.id)?.emit("adjust", request, reply);
      });
    };
    server.on("connection", (socket) => {
      const { id, isReader } = socket.handshake.auth;
      if (typeof id === "string") addDevice(socket, id);
      else addRequester(socket);
      if (isReader === true) addReader(socket);
    });
  },

  connectDevice(id, { port }) {
    const socket = connect(port, { id });
    let last: Reading | undefined;
    socket.on("adjust", (request: Reading, reply: Reply) => reply(request));
    socket.on("connect", () => socket.emit("reading", last));
    return {
      publish(reading) {
        last = reading;
        if (socket.connected) socket.emit("reading", reading);
      },
      close: () => void socket.close(),
    };
  },

  async connectRequester({ port }) {
    const socket = connect(port, {});
    return (request) => socket.timeout(requestTimeoutMs).emitWithAck("adjust", request);
  },

  async follow(_kind, { port }, changed) {
    const socket = connect(port, { isReader: true });
    socket.on("reading", ({ id }: Reading) => changed(id, true));
    socket.on("offline", (id: string) => changed(id, false));
    await new Promise<void>((resolve) => socket.once("connect", resolve));
    return (request) => socket.timeout(requestTimeoutMs).emitWithAck("adjust", request);
  },
};
