/** The title of the results, and what the benchmark tells its processes. */

export const largeStateTitle = "A large state";

export type Library = "plexo/client" | "a plexus" | "Socket.IO" | "HttpGateway" | "Fastify";

export type Scene = "whole" | "key" | "snapshot" | "http";

export interface Setting {
  readonly library: Library;
  readonly scene: Scene;
  readonly keyCount: number;
}

export interface Job extends Setting {
  readonly role: "server" | "reader";
  readonly port: number;
  /** The server makes one change for each byte that arrives here, so that no two changes are merged. */
  readonly triggerPort: number;
}
