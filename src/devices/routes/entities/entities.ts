/** Converts the values of a firmware's routes to `Reading` and `Flag`. */

import { Flag, Reading, SetFlag } from "../../discovery/types.ts";
import type { Family, RelayState, SensorReading } from "../devices/firmware.ts";
import type { HydrometerReading } from "../devices/ispindel.ts";
import type { Presented } from "../route-reader.ts";
import { type Label, labelOf } from "./labels.ts";

/** As in routes, the value NaN makes a key stale. */
export interface PresentedEntity extends Presented {
  readonly value: Reading | Flag;
}

/** The readings that are contacts, alarms or settings. */
const changeOnly = /^(?:state|input|output|alarm|mute|flood|motion|brightness|(?:\w+_)?pos)$/i;

type HydrometerField = Exclude<keyof HydrometerReading, "device">;

const hydrometerFields: readonly (readonly [HydrometerField, Label, unit?: string])[] = [
  ["gravity", { name: "Gravity", isMain: true }],
  ["celsius", { name: "Temperature", deviceClass: "temperature", isMain: true }, "°C"],
  ["batteryVolts", { name: "Battery", deviceClass: "voltage", isMain: true }, "V"],
  ["tiltDegrees", { name: "Tilt" }, "°"],
  ["rssi", { name: "Signal", deviceClass: "signal_strength" }, "dBm"],
  ["intervalSeconds", { name: "Interval", deviceClass: "duration" }, "s"],
];

export function hydrometerEntities(origin: HydrometerReading): PresentedEntity[] {
  return hydrometerFields.map(([field, label, unit]) => {
    const description = descriptionOf("ispindel", origin.device, field, label);
    const value = { ...description, platform: "sensor", value: origin[field] ?? Number.NaN, unit };
    const reporting = { deviceId: description.deviceId, isMeasurement: true };
    return { neuron: Reading, value, origin, reporting };
  });
}

export function relayEntity(family: Family, origin: RelayState): PresentedEntity {
  const { device, channel, isOn } = origin;
  const label = { name: `Relay ${channel}`, isMain: true };
  const description = descriptionOf(family, device, String(channel), label);
  const value = { ...description, platform: "switch", command: SetFlag.typeName, value: isOn };
  const reporting = { deviceId: description.deviceId, isMeasurement: false };
  return { neuron: Flag, value, origin, reporting };
}

/** @param probe Replaces the reading's sensor in the key. */
export function sensorEntity(
  family: Family,
  origin: SensorReading,
  probe: string | undefined,
): PresentedEntity {
  const { device, sensor, quantity, value: number, unit } = origin;
  const label = labelOf(family, origin, probe);
  const description = descriptionOf(family, device, `${probe ?? sensor}/${quantity}`, label);
  const isMeasurement = !changeOnly.test(quantity) && !label.isFlag && !label.isOccasional;
  const reporting = { deviceId: description.deviceId, isMeasurement };
  if (!label.isFlag) {
    const value = { ...description, platform: "sensor", value: number, unit };
    return { neuron: Reading, value, origin, reporting };
  }
  const isOn = Number.isNaN(number) ? number : number !== 0;
  // "as": NaN is never encoded.
  const value = { ...description, platform: "binary_sensor", value: isOn } as Flag;
  return { neuron: Flag, value, origin, reporting };
}

function descriptionOf(
  family: Family,
  device: string,
  path: string,
  { name, deviceClass, isMain }: Label,
): Omit<Flag, "platform" | "value"> & { readonly deviceId: string } {
  const deviceId = `${family}/${device}`;
  const category = isMain ? undefined : "diagnostic";
  const entity = `${deviceId}/${path}`;
  return { entity, name: `${device} ${name}`, deviceClass, category, device, deviceId };
}
