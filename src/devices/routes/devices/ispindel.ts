/** The route for the iSpindel, a floating hydrometer. */
import { Namespace } from "../../../core/namespace.ts";
import { Neuron } from "../../../core/neuron.ts";
import type { Route } from "../route.ts";
import { routeIn } from "../route-in.ts";
import { routesOfFirmware } from "./firmware.ts";
import { flatCodec } from "./neurons.ts";

/** One report of an iSpindel. Its key is `device`. A field is absent if the report lacks it. */
export interface HydrometerReading {
  readonly device: string;
  /** In the unit that the device was calibrated for: specific gravity, or degrees Plato. */
  readonly gravity?: number | undefined;
  readonly celsius?: number | undefined;
  readonly tiltDegrees?: number | undefined;
  readonly batteryVolts?: number | undefined;
  /** The time until the next report. */
  readonly intervalSeconds?: number | undefined;
  readonly rssi?: number | undefined;
}

/** The last report of each iSpindel. */
export const ISpindelReading: Neuron<HydrometerReading> = new Neuron(
  "Reading",
  new Namespace("plexo.devices.ispindel"),
  flatCodec<HydrometerReading>({
    device: { type: "string" },
    gravity: { type: "number", isOptional: true },
    celsius: { type: "number", unit: "°C", isOptional: true },
    tiltDegrees: { type: "number", unit: "°", isOptional: true },
    batteryVolts: { type: "number", unit: "V", isOptional: true },
    intervalSeconds: { type: "number", unit: "s", isOptional: true },
    rssi: { type: "number", unit: "dBm", isOptional: true },
  }),
  { keep: ({ device }) => device },
);

/** A DS18B20 measures no less. Without a probe, drivers give -127 or -273, plus any calibration. */
const celsiusMin = -55;

/** The route for all iSpindels on a broker. A value is stale after two missed reports. */
export function ispindelRoutes(): Route[] {
  const routes = [
    routeIn("ispindel/{device}/{part}", ISpindelReading, {
      gather: "part",
      read: (parts, { device }) => {
        const number = (name: string): number | undefined => {
          const part = parts[name];
          return typeof part === "number" ? part : undefined;
        };
        const [gravity, tiltDegrees] = [number("gravity"), number("tilt")];
        // The rest of a burst that a slow network has split must not replace the reading.
        if (gravity === undefined && tiltDegrees === undefined) return undefined;
        return {
          device,
          gravity,
          celsius: celsiusOf(number("temperature"), parts["temp_units"]),
          tiltDegrees,
          batteryVolts: number("battery"),
          intervalSeconds: number("interval"),
          rssi: number("RSSI"),
        };
      },
      staleAfterMs: ({ intervalSeconds = 900 }) => (2 * Math.max(0, intervalSeconds) + 200) * 1_000,
    }),
  ];
  return routesOfFirmware({ family: "ispindel", routes });
}

function celsiusOf(temperature: number | undefined, unit: unknown): number | undefined {
  if (temperature === undefined) return undefined;
  let celsius = temperature;
  if (unit === "F") celsius = (temperature - 32) / 1.8;
  if (unit === "K") celsius = temperature - 273.15;
  // Rounding removes the noise of the conversion. The probe's resolution is 0.0625.
  const rounded = Math.round(celsius * 10_000) / 10_000;
  return rounded < celsiusMin ? undefined : rounded;
}
