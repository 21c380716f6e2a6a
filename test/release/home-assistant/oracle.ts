/** Translates between plexo's entities and Home Assistant's states and services. */
import type { Entity } from "./home-assistant.ts";

export type Value = number | boolean | string | null;

/** The attribute that has the value of each further entity of a platform. */
const attributes: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  climate: {
    current_temperature: "current_temperature",
    target_temperature: "temperature",
    target_temperature_low: "target_temp_low",
    target_temperature_high: "target_temp_high",
    action: "hvac_action",
  },
  cover: { position: "current_position" },
  light: { brightness: "brightness" },
  valve: { position: "current_position" },
  water_heater: { current_temperature: "current_temperature", target_temperature: "temperature" },
};

/** By the end of plexo's key: "" or `:part`. A button's state is only the time of its last press. */
export function valuesOf(
  platform: string,
  entity: Entity,
): readonly (readonly [string, unknown])[] {
  if (platform === "button") return [];
  const isUnknown = entity.state === "unknown" || (platform === "number" && entity.state === "nan");
  const parts = Object.entries(attributes[platform] ?? {});
  return [
    ["", isUnknown ? null : entity.state],
    ...parts.map(([part, name]) => [`:${part}`, entity.attributes[name] ?? null] as const),
  ];
}

/** Home Assistant converts these units. plexo gives each value with the unit of its device. */
const factors = new Map([
  ["kPa hPa", 10],
  ["m/s km/h", 3.6],
]);

/** @param units plexo's, a space, and Home Assistant's. */
export function isSame(ours: Value, theirs: unknown, units: string): boolean {
  if (typeof ours === "boolean") return theirs === (ours ? "on" : "off");
  if (typeof ours !== "number" || theirs === null) return ours === theirs;
  // A sensor's state is the device's text, in which Python allows underscores.
  const number = Number(typeof theirs === "string" ? theirs.replaceAll("_", "") : theirs);
  const factor = factors.get(units);
  return factor === undefined ? ours === number : Math.abs(ours * factor - number) < 1e-9;
}

export interface Command {
  /** The end of plexo's key. */
  readonly part: string;
  /** Null presses a button. */
  readonly value: Value;
  readonly service: string;
  readonly data?: object;
}

/** The commands to try, from what Home Assistant knows of the entity. */
export function commandsOf(platform: string, { attributes: known }: Entity): readonly Command[] {
  const plain = (value: Value, service: string, part = ""): Command => ({ part, value, service });
  const set = (part: string, service: string, field: string, values: unknown): Command[] =>
    // "as": these attributes are lists of scalars.
    (values as Value[])
      .slice(0, 3)
      .map((value) => ({ part, value, service, data: { [field]: value } }));
  const between = (min: unknown, max: unknown): number[] => [
    Number(min),
    Number(min) + 0.5,
    Number(max),
  ];
  const onOff = [plain(true, "turn_on"), plain(false, "turn_off")];
  const temperatures = between(
    Math.ceil(Number(known["min_temp"])),
    Math.floor(Number(known["max_temp"])),
  );
  const setPoints = set(":target_temperature", "set_temperature", "temperature", temperatures);
  switch (platform) {
    case "button":
      return [plain(null, "press")];
    case "climate":
      return [...set("", "set_hvac_mode", "hvac_mode", known["hvac_modes"]), ...setPoints];
    case "water_heater":
      return [
        ...set("", "set_operation_mode", "operation_mode", known["operation_list"]),
        ...setPoints,
      ];
    case "cover":
    case "valve":
      return [
        plain("open", `open_${platform}`),
        plain("closed", `close_${platform}`),
        plain(null, `stop_${platform}`, ":stop"),
        ...set(":position", `set_${platform}_position`, "position", [33, 0, 100]),
      ];
    case "light": {
      const isDimmer = String(known["supported_color_modes"]) !== "onoff";
      return [
        ...onOff,
        ...set(":brightness", "turn_on", "brightness", isDimmer ? [1, 128, 0] : []),
      ];
    }
    case "lock":
      return [plain("locked", "lock"), plain("unlocked", "unlock"), plain("open", "open")];
    case "number":
      return set("", "set_value", "value", between(known["min"], known["max"]));
    case "select":
      return set("", "select_option", "option", known["options"]);
    case "text":
      return set("", "set_value", "value", ["21.5", `a:b <é> "it's"`]);
    default:
      return ["fan", "siren", "switch"].includes(platform) ? onOff : [];
  }
}
