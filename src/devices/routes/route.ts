/** The common type of routes. */
import { checkNotFromOtherCopy, wrongArgument } from "../../util/checks/arguments.ts";
import { IncomingRoute } from "./route-in.ts";
import { OutgoingRoute } from "./route-out.ts";

/** Connects a device's own MQTT topic with a neuron. `routeIn` and `routeOut` create routes. */
export type Route = IncomingRoute | OutgoingRoute;

/** @throws {UsageError} unless `routes` is an array of routes. */
export function checkRoutes(routes: readonly Route[]): void {
  const given: unknown = routes;
  if (!Array.isArray(given)) throw wrongArgument("the option routes", given, "an array of routes");
  for (const [index, route] of (given as unknown[]).entries()) {
    if (route instanceof IncomingRoute || route instanceof OutgoingRoute) continue;
    const what = `routes[${index}]`;
    checkNotFromOtherCopy(what, route, ["neuron", "template"], "copy");
    const hint = "; spread a list of routes, as in [...routes]";
    const isList = Array.isArray(route) || typeof route === "function";
    throw wrongArgument(what, route, `the result of routeIn or routeOut${isList ? hint : ""}`);
  }
}
