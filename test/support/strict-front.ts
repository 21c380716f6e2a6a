/**
 * Makes an MQTT broker strict. The front refuses a denied filter in its SUBACK, and disconnects at a
 * denied message (MQTT 5.0, 4.13.2). A filter for all topics is always denied.
 */
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Server, type Socket } from "node:net";
import { generate, type Packet, parser } from "mqtt-packet";
import type { Permissions } from "./permissions.ts";

const version = { protocolVersion: 5 };
const notAuthorized = 0x87;

export class StrictFront implements Disposable {
  /** How often it has disconnected a client. */
  disconnectCount = 0;
  readonly #server: Server = createServer((near) => this.#passOn(near));
  readonly #sockets = new Set<Socket>();
  readonly #brokerPort: number;
  readonly #permissionsOf: (user: string) => Permissions;

  private constructor(brokerPort: number, permissionsOf: (user: string) => Permissions) {
    this.#brokerPort = brokerPort;
    this.#permissionsOf = permissionsOf;
  }

  static async open(
    brokerPort: number,
    permissionsOf: (user: string) => Permissions,
  ): Promise<StrictFront> {
    const front = new StrictFront(brokerPort, permissionsOf);
    await once(front.#server.listen(0, "127.0.0.1"), "listening");
    return front;
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  get url(): string {
    return `mqtt://127.0.0.1:${this.port}`;
  }

  [Symbol.dispose](): void {
    for (const socket of this.#sockets) socket.destroy();
    this.#server.close();
  }

  #passOn(near: Socket): void {
    const far = connect(this.#brokerPort, "127.0.0.1");
    const [up, down] = [parser(version), parser(version)];
    for (const [socket, other, packets] of [
      [near, far, up],
      [far, near, down],
    ] as const) {
      this.#sockets.add(socket);
      socket.setNoDelay(true).on("error", () => {});
      socket.on("data", (bytes) => packets.parse(bytes));
      socket.on("close", () => {
        this.#sockets.delete(socket);
        other.end();
      });
    }
    const send = (socket: Socket, packet: Packet): void => {
      if (socket.writable) socket.write(generate(packet, version));
    };
    const end = (packet: Packet): void => {
      send(near, packet);
      up.removeAllListeners("packet");
      near.end();
    };
    let permissions: Permissions = { publish: [], subscribe: [] };
    down.on("packet", (packet) => send(near, packet));
    up.on("packet", (packet) => {
      if (packet.cmd === "connect") {
        permissions = this.#permissionsOf(packet.username ?? "");
        if (packet.will && !permits(permissions.publish, packet.will.topic))
          return end({ cmd: "connack", reasonCode: notAuthorized, sessionPresent: false });
      } else if (packet.cmd === "subscribe") {
        const { subscriptions, messageId = 0 } = packet;
        const filters = subscriptions.map(({ topic }) => topic.replace(/^\$share\/[^/]+\//, ""));
        const isDenied = (filter: string): boolean =>
          /^(?:\+\/)?#$/.test(filter) || !permits(permissions.subscribe, filter);
        const granted = filters.map(() => notAuthorized);
        if (filters.some(isDenied)) return send(near, { cmd: "suback", messageId, granted });
      } else if (packet.cmd === "publish" && !permits(permissions.publish, packet.topic)) {
        const { qos, messageId = 0, topic } = packet;
        const refusal = { reasonCode: notAuthorized, properties: { reasonString: `no ${topic}` } };
        if (qos === 1) send(near, { cmd: "puback", messageId, ...refusal });
        this.disconnectCount += 1;
        return end({ cmd: "disconnect", ...refusal });
      }
      return send(far, packet);
    });
  }
}

/** Whether one of the permitted filters includes all topics of `filter`. */
function permits(permitted: readonly string[], filter: string): boolean {
  const levels = filter.split("/");
  return permitted.some((each) => {
    const allowed = each.split("/");
    for (const [at, level] of allowed.entries()) {
      if (level === "#") return true;
      const given = levels[at];
      if (given === undefined || given === "#" || (level !== "+" && level !== given)) return false;
    }
    return allowed.length === levels.length;
  });
}
