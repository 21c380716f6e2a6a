/** The public names of routes, which `plexo/mqtt` exports. */
export type { Route } from "./route.ts";
export {
  type IncomingRoute,
  type RouteInOptions,
  type RoutePresence,
  routeIn,
} from "./route-in.ts";
export { type OutgoingRoute, type RouteOutOptions, routeOut } from "./route-out.ts";
export type { Captures } from "./topic-template.ts";
