/** The iSpindel, a floating hydrometer. */
import { isObject } from "../../../util/checks/is-object.ts";
import { Reading } from "../../discovery/types.ts";
import { IncomingRoute } from "../route-in.ts";
import type { Firmware, FirmwareRouteOptions } from "./firmware.ts";

/** One report of an iSpindel. A field is absent if the report lacks it. */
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

/** A DS18B20 measures no less. Without a probe, drivers give -127 or -273, plus any calibration. */
const celsiusMin = -55;

/** A value is stale after two missed reports. */
export function ispindelFirmware(keysMax: number | undefined): Firmware {
  const topic = "ispindel/{device}/{part}";
  const options: FirmwareRouteOptions<HydrometerReading, typeof topic> = {
    gather: "part",
    readAll: (parts, { device }) => (isObject(parts) ? reportsOf(device, parts) : []),
    staleAfterMs: ({ intervalSeconds = 900 }) => (2 * Math.max(0, intervalSeconds) + 200) * 1_000,
    keysMax,
  };
  return { family: "ispindel", routes: [new IncomingRoute(topic, Reading, options)] };
}

function reportsOf(device: string, parts: Readonly<Record<string, unknown>>): HydrometerReading[] {
  const number = (name: string): number | undefined => {
    const part = parts[name];
    return typeof part === "number" ? part : undefined;
  };
  const [gravity, tiltDegrees] = [number("gravity"), number("tilt")];
  // The rest of a burst that a slow network has split must not replace the reading.
  if (gravity === undefined && tiltDegrees === undefined) return [];
  const report = {
    device,
    gravity,
    celsius: celsiusOf(number("temperature"), parts["temp_units"]),
    tiltDegrees,
    batteryVolts: number("battery"),
    intervalSeconds: number("interval"),
    rssi: number("RSSI"),
  };
  return [report];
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
