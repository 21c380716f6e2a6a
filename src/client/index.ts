/**
 * "plexo/client": a small client for web pages, for which `plexo serve` or a `ClientServer` acts. It
 * also runs in Node.
 */
export { type Client, connect } from "./client.ts";
export type { ClientOptions } from "./connection.ts";
