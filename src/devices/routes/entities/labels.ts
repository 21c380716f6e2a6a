/** Gives the readings of Tasmota and Shelly plain names, and tells their main values from the rest. */

import type { Family, SensorReading } from "../devices/firmware.ts";

export interface Label {
  readonly name: string;
  readonly deviceClass?: string;
  /** True for the values that a device is bought for. Any other is a diagnostic. */
  readonly isMain?: boolean;
  /** True if the reading is 0 or 1. */
  readonly isFlag?: boolean;
  /** True if the device sends it only when something has happened, so that its silence means nothing. */
  readonly isOccasional?: boolean;
}

/** Each pattern matches `sensor/quantity`. The first match counts. */
type Labels = readonly (readonly [RegExp, Label])[];

const temperature: Label = { name: "Temperature", deviceClass: "temperature", isMain: true };
const deviceTemperature: Label = { name: "Device temperature", deviceClass: "temperature" };
const humidity: Label = { name: "Humidity", deviceClass: "humidity", isMain: true };
const power: Label = { name: "Power", deviceClass: "power", isMain: true };
const energy: Label = { name: "Energy", deviceClass: "energy", isMain: true };
const battery: Label = { name: "Battery", deviceClass: "battery" };

const tasmotaLabels: Labels = [
  [/^ESP32\/Temperature$/, deviceTemperature],
  [/\/Temperature$/, temperature],
  [/\/Humidity$/, humidity],
  [/^ENERGY\/Power(?:\.\d)?$/, power],
  [/^ENERGY\/Total(?:\.\d)?$/, energy],
  [/^ENERGY\/Today(?:\.\d)?$/, { name: "Energy today" }],
  [/^ENERGY\/Yesterday(?:\.\d)?$/, { name: "Energy yesterday" }],
  [/^ENERGY\/Period(?:\.\d)?$/, { name: "Energy since the last report" }],
  [/^ENERGY\/Factor(?:\.\d)?$/, { name: "Power factor" }],
  [/^Switch\d+\/State$/, { name: "Switch", isMain: true, isFlag: true }],
  [/\/Battery(?:Percentage)?$/, battery],
];
/** Tasmota reports what its owner has connected, so any other reading is a main value. */
const tasmotaDiagnostic = /^ENERGY\/|\/(?:DewPoint|Endpoint|LinkQuality|RSSI|Battery\w+)$/;

const shellyLabels: Labels = [
  [/^(?:temperature:\d+\/tC|sensor\/temperature)$|\/ext_temperature$/, temperature],
  [/^temperature:\d+\/tF$|\/ext_temperature_f$/, { name: "Temperature in °F" }],
  [/^device\/temperature$|\/temperature\.tC$/, deviceTemperature],
  [/^device\/temperature_f$|\/temperature\.tF$/, { name: "Device temperature in °F" }],
  [/\/(?:rh|humidity|ext_humidity)$/, humidity],
  [/\/(?:a?power|act_power|total_act_power)$/, power],
  [/\/(?:aenergy\.total|energy|total_act|total_act_energy)$/, energy],
  [/\/lux$/, { name: "Illuminance", deviceClass: "illuminance", isMain: true }],
  [/^(?:voltmeter:\d+\/voltage|adc:\d+\/adc)$/, { name: "Voltage", isMain: true }],
  [/\/(?:current_)?pos$/, { name: "Position", isMain: true }],
  [/^input:\d+\/counts\.total$/, { name: "Count", isMain: true }],
  [/^input:\d+\/percent$/, { name: "Input", isMain: true }],
  [/^input:\d+\/(?:state|input)$/, { name: "Input", isMain: true, isFlag: true }],
  [/^sensor\/state$/, { name: "Contact", deviceClass: "opening", isMain: true, isFlag: true }],
  [/\/output$/, { name: "Output", isMain: true, isFlag: true }],
  [/\/alarm$/, { name: "Alarm", isMain: true, isFlag: true }],
  [/\/flood$/, { name: "Flood", isMain: true, isFlag: true }],
  [/\/motion$/, { name: "Motion", isMain: true, isFlag: true }],
  [/\/mute$/, { name: "Muted", isFlag: true }],
  [/\/overtemperature$/, { name: "Overheated", isFlag: true }],
  [/\/external\.present$/, { name: "External power", isFlag: true }],
  [/\/battery(?:\.percent)?$/, battery],
  [/\/battery\.V$/, { name: "Battery voltage" }],
  [/\/longpush$/, { name: "Long push", isFlag: true, isOccasional: true }],
  [/\/overpower_value$/, { name: "Power at the last overload", isOccasional: true }],
];

const abbreviations: ReadonlyMap<string, string> = new Map([
  ["act", "active"],
  ["aenergy", "energy"],
  ["aprt", "apparent"],
  ["freq", "frequency"],
  ["pf", "power factor"],
  ["pos", "position"],
  ["ret", "returned"],
]);

/** @param probe The name of its probe, if the reading's sensor is only a position. */
export function labelOf(family: Family, reading: SensorReading, probe: string | undefined): Label {
  const { sensor, quantity } = reading;
  const path = `${sensor}/${quantity}`;
  const isTasmota = family === "tasmota";
  const known = (isTasmota ? tasmotaLabels : shellyLabels).find(([pattern]) => pattern.test(path));
  const label = known?.[1] ?? {
    name: wordsOf(quantity.replace(/\.\d$/, "")),
    isMain: isTasmota && !tasmotaDiagnostic.test(path),
  };
  let suffix = isTasmota ? tasmotaSuffixOf(reading) : shellySuffixOf(sensor);
  if (probe !== undefined) suffix = ` (${probe.replace(/^.*-0*(?=.)/, "")})`;
  return { ...label, name: label.name + suffix };
}

/** Tells equal quantities apart: by the number of a switch or a phase, or by the sensor's name. */
function tasmotaSuffixOf({ sensor, quantity }: SensorReading): string {
  const number = (/^Switch(\d+)$/.exec(sensor) ?? /\.(\d)$/.exec(quantity))?.[1];
  const place = /^(?:ENERGY|ESP32|Switch\d+)$/.test(sensor) ? "" : ` (${sensor})`;
  return number === undefined ? place : ` ${number}${place}`;
}

/** Shelly counts components from 0, and add-ons from 100. The first needs no number. */
function shellySuffixOf(sensor: string): string {
  const number = /:([1-9]\d*)$/.exec(sensor)?.[1];
  return number === undefined ? "" : ` (${number})`;
}

/** `ret_aenergy.total` gives "Returned energy total", and `DewPoint` "Dew point". */
function wordsOf(quantity: string): string {
  const text = quantity
    .replace(/(?<=[a-z])[A-Z](?=[a-z])/g, (letter) => `_${letter.toLowerCase()}`)
    .split(/_|\.(?=\D)/)
    .map((word) => abbreviations.get(word) ?? word)
    .join(" ");
  // Names like eCO2 and pH keep their case.
  return text.replace(/^[a-z](?![A-Z])/, (letter) => letter.toUpperCase());
}
