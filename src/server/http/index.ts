/** The entry point `plexo/http`: a gateway through which any language publishes, asks and reads state. */
export { HttpGateway } from "./gateway.ts";
export type { HttpGatewayOptions } from "./options.ts";
export { type HttpGatewayServer, serveHttp } from "./serve.ts";
