/** The plexus of a page, and its stores. It is the same in every framework. */
import { Plexus, type Staleness } from "plexo";
import { WebSocketGanglion } from "plexo/websocket";
import { SetTemperature, Temperature } from "./types.ts";

const socket = new WebSocketGanglion({ url: "ws://localhost:8080" });
const plexus = new Plexus({ ganglia: [socket] });

export const status = socket.status;
export const temperatures = plexus.state(Temperature);

/** Sends a set-point as a request. @returns The outcome, for the user. */
export async function setTemperature(tank: string, celsius: number): Promise<string> {
  try {
    const reply = await plexus.ask(SetTemperature, { tank, celsius });
    return `Tank ${reply.tank} is set to ${reply.celsius} °C.`;
  } catch (error) {
    return error instanceof Error ? error.message : String(error);
  }
}

export function freshness(stale: Staleness | undefined): string {
  return stale ? `stale since ${stale.since.toLocaleTimeString()} (${stale.reason})` : "fresh";
}
