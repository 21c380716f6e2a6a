/** The client of a page, and its stores. It is the same in every framework. */
import type { Staleness } from "plexo";
import { connect } from "plexo/client";
import { SetTemperature, Temperature } from "./types.ts";

const client = connect("ws://localhost:8080");

export const status = client.status;
export const temperatures = client.state(Temperature);

/** Sends a set-point as a request. @returns The outcome, for the user. */
export async function setTemperature(tank: string, celsius: number): Promise<string> {
  try {
    const reply = await client.ask(SetTemperature, { tank, celsius });
    return `Tank ${reply.tank} is set to ${reply.celsius} °C.`;
  } catch (error) {
    return error instanceof Error ? error.message : String(error);
  }
}

export function freshness(stale: Staleness | undefined): string {
  return stale ? `stale since ${stale.since.toLocaleTimeString()} (${stale.reason})` : "fresh";
}
