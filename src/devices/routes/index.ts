/** The public names of routes, which `plexo/mqtt` exports. */
export { type HydrometerReading, ISpindelReading, ispindelRoutes } from "./devices/ispindel.ts";
export type { RelayCommand, RelayState, SensorReading } from "./devices/neurons.ts";
export {
  SetShellyRelay,
  type ShellyOptions,
  ShellyReading,
  ShellyRelay,
  shellyRoutes,
} from "./devices/shelly.ts";
export {
  SetTasmotaRelay,
  type TasmotaOptions,
  TasmotaReading,
  TasmotaRelay,
  tasmotaRoutes,
} from "./devices/tasmota.ts";
export type { Route } from "./route.ts";
export {
  type IncomingRoute,
  type RouteInOptions,
  type RoutePresence,
  routeIn,
} from "./route-in.ts";
export { type OutgoingRoute, type RouteOutOptions, routeOut } from "./route-out.ts";
export type { Captures } from "./topic-template.ts";
