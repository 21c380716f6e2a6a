/** What the benchmark needs from each library. */
import type { Server } from "node:http";
import { z } from "zod";

export const readingSchema = z.object({ id: z.string(), celsius: z.number() });
export type Reading = z.infer<typeof readingSchema>;

export const requestTimeoutMs = 3_000;

export interface Addresses {
  /** Where the server listens for WebSockets. */
  readonly port: number;
  /** The transport between plexo's server and the Node reader. */
  readonly networkUrl: string;
}

type ReaderKind = "node" | "page";
type Changed = (id: string, isFresh: boolean) => void;
export type Ask = (request: Reading) => Promise<Reading>;

interface Device {
  publish(reading: Reading): void;
  close(): void;
}

export interface Rival {
  serve(server: Server, addresses: Addresses): Promise<unknown>;
  /** Connects a device that echoes the requests for its id. */
  connectDevice(id: string, addresses: Addresses): Device;
  /** Connects a program in Node that only sends requests. */
  connectRequester(addresses: Addresses): Promise<Ask>;
  /** Subscribes to all devices. */
  follow(kind: ReaderKind, addresses: Addresses, changed: Changed): Promise<Ask>;
}
