/** Chooses the routes from which the option `devices` derives its entities. */

import { type Firmware, firmwareOf } from "../devices/firmware.ts";
import { ispindelRoutes } from "../devices/ispindel.ts";
import { shellyRoutes } from "../devices/shelly.ts";
import { tasmotaRoutes } from "../devices/tasmota.ts";
import type { Route } from "../route.ts";

/** Whether an entity's key is of these routes. A key of discovery begins with a platform instead. */
export function isRoutedEntity(key: string): boolean {
  return /^(?:tasmota|shelly|ispindel)\//.test(key);
}

/** The routes of all three families. An included route among `given` supplies its family's topics. */
export function entityRoutesFor(given: readonly Route[]): Route[] {
  const chosen = firmwaresOf(given);
  const defaults = firmwaresOf([...tasmotaRoutes(), ...shellyRoutes(), ...ispindelRoutes()]).filter(
    ({ family }) => !chosen.some((each) => each.family === family),
  );
  return [...chosen, ...defaults].flatMap(({ routes, furtherRoutes = [] }) => [
    ...routes,
    ...furtherRoutes,
  ]);
}

function firmwaresOf(routes: readonly Route[]): Firmware[] {
  return [...new Set(routes.flatMap((route) => firmwareOf(route) ?? []))];
}
