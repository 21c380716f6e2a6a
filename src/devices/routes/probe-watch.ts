/** Reports that a key like `fridge/DS18B20-1/Temperature` has passed to another probe. */

import type { DeviceHost } from "../../ganglion/mqtt/devices.ts";
import { evictOldest } from "../../util/collections/evict-oldest.ts";
import { entitiesMax } from "../discovery/limits.ts";
import { quoted } from "../discovery/template/values.ts";
import { type FirmwareMessage, firmwareOf } from "./devices/firmware.ts";
import type { Route } from "./route.ts";

export class ProbeWatch {
  readonly #host: DeviceHost;
  /** By family, device and numbered sensor: the probe that last had this number. */
  readonly #probes = new Map<string, string>();

  constructor(host: DeviceHost) {
    this.#host = host;
  }

  /** A replay may be older than what is known, so it only fills gaps. */
  note(route: Route, message: FirmwareMessage, isReplay: boolean): void {
    const firmware = firmwareOf(route);
    if (firmware?.probes === undefined) return;
    for (const [sensor, probe] of firmware.probes.namesIn(message)) {
      const place = `${firmware.family}/${message.captures["device"]}/${sensor}`;
      const before = this.#probes.get(place);
      if (before === probe || (isReplay && before !== undefined)) continue;
      evictOldest(this.#probes.set(place, probe), entitiesMax);
      if (before === undefined) continue;
      this.#host.report({
        kind: "probe-changed",
        message: `${quoted(place)} was ${before}, and is now ${probe}, so its key has another probe's values; with ?devices, each probe has a key of its own`,
      });
    }
  }
}
