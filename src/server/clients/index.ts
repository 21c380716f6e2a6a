/** The entry point `plexo/client/server`: a server that acts for pages and other clients. */
export { ClientServer } from "./client-server.ts";
export type { ClientServerOptions } from "./options.ts";
