/** The devices of a dashboard, and the page of one device. */
import { connect } from "plexo/client";
import { io } from "socket.io-client";
import { type Reading, type RivalName, Temperature, token } from "./rivals.ts";

/** @returns A function that publishes a reading. */
function connectDevice(name: RivalName, url: string, tank: string): (value: Reading) => void {
  if (name === "Socket.IO") {
    const socket = io(url, { transports: ["websocket"], forceNew: true });
    return (value) => void socket.emit("temperature", value);
  }
  const client = connect(url, { token, name: tank });
  return (value) => void client.transmit(Temperature, value);
}

/** Resolves when the server has confirmed the subscription. */
export async function followTanks(
  name: RivalName,
  url: string,
  keys: readonly string[],
  receive: (value: Reading) => void,
): Promise<void> {
  if (name === "Socket.IO") {
    const socket = io(url, { transports: ["websocket"], forceNew: true });
    await socket.on("temperature", receive).emitWithAck("follow", keys);
    return;
  }
  const state = connect(url, { token }).state(Temperature, { keys });
  state.on("change", ({ key }) => {
    const value = state.entry(key)?.value;
    if (value !== undefined) receive(value);
  });
  await state.ready;
}

/** Devices, and a page that shows them all. */
export class Fleet {
  readonly #devices = new Map<string, (value: Reading) => void>();
  #receive: (value: Reading) => void = () => {};

  /** Resolves when the page has a reading of each device. */
  async join(name: RivalName, url: string, count: number): Promise<void> {
    const tanks = Array.from({ length: count }, (_, index) => `tank-${index}`);
    await followTanks(name, url, tanks, (value) => this.#receive(value));
    for (const tank of tanks) this.#devices.set(tank, connectDevice(name, url, tank));
    await this.update(0);
  }

  /** Each device publishes a reading. Resolves when the page has them all. */
  update(count: number): Promise<void> {
    return new Promise((resolve) => {
      const missing = new Set(this.#devices.keys());
      this.#receive = (value) => {
        if (value.count === count) missing.delete(value.tank);
        if (missing.size === 0) resolve();
      };
      for (const [tank, publish] of this.#devices) publish({ tank, celsius: 11.4, count });
    });
  }
}
