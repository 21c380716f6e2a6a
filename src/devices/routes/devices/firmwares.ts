/** Chooses the firmwares that the option `devices` reads. */

import { checkCount, checkRange } from "../../../util/checks/ranges.ts";
import type { Firmware } from "./firmware.ts";
import { ispindelFirmware } from "./ispindel.ts";
import { firstShellyFirmware, laterShellyFirmware } from "./shelly.ts";
import { tasmotaFirmware } from "./tasmota.ts";

/** The options of `devices` for Tasmota, Shelly and iSpindel. */
export interface FirmwareOptions {
  /** The settings `FullTopic` of the Tasmotas. Default: `["{prefix}/{device}"]`. */
  readonly tasmotaFullTopics?: readonly string[] | undefined;
  /** The MQTT prefixes of the Shellys from generation 2, such as `home/{device}`. Default: `["{device}"]`. */
  readonly shellyPrefixes?: readonly string[] | undefined;
  /** 1, or 2 for all later ones. Default: both; each command is then published in both forms. */
  readonly shellyGeneration?: 1 | 2 | undefined;
  /** These devices add no key while they and all routes hold this many. Default: 5,000. */
  readonly deviceKeysMax?: number | undefined;
}

/** Whether an entity's key is of these firmwares. A key of discovery begins with a platform instead. */
export function isRoutedEntity(key: string): boolean {
  return /^(?:tasmota|shelly|ispindel)\//.test(key);
}

/** @throws {UsageError} if an option is invalid. */
export function firmwaresOf({
  tasmotaFullTopics = ["{prefix}/{device}"],
  shellyPrefixes = ["{device}"],
  shellyGeneration: generation,
  deviceKeysMax: keysMax,
}: FirmwareOptions): Firmware[] {
  if (generation !== undefined) checkRange("shellyGeneration", generation, 1, 2);
  if (keysMax !== undefined) checkCount("deviceKeysMax", keysMax);
  const laterPrefixes = generation === 1 ? [] : [...new Set(shellyPrefixes)];
  return [
    ...[...new Set(tasmotaFullTopics)].map((each) => tasmotaFirmware(each, keysMax)),
    ...(generation === 2 ? [] : [firstShellyFirmware(keysMax)]),
    ...laterPrefixes.map((each) => laterShellyFirmware(each, keysMax)),
    ispindelFirmware(keysMax),
  ];
}
