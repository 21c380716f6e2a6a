/** The option `devices`: presents Tasmota, Shelly and iSpindel devices as entities. */

import { evictOldest } from "../../../util/collections/evict-oldest.ts";
import { entitiesMax } from "../../discovery/limits.ts";
import { Flag, Reading } from "../../discovery/types.ts";
import type {
  Family,
  Firmware,
  FirmwareMessage,
  RelayState,
  SensorReading,
} from "../devices/firmware.ts";
import type { HydrometerReading } from "../devices/ispindel.ts";
import type { IncomingRoute } from "../route-in.ts";
import type { RouteView } from "../route-reader.ts";
import type { RoutedKeys } from "../routed-keys.ts";
import { hydrometerEntities, type PresentedEntity, relayEntity, sensorEntity } from "./entities.ts";
import type { StatusRequests } from "./status-requests.ts";

/** The relays that a device has reported since it last came online. */
interface Relays {
  readonly firmware: Firmware;
  readonly channels: Set<number>;
  /** True if one message has listed them all. */
  readonly isListed: boolean;
}

/** A Shelly of the first generation sends each probe by number, and again with its id. */
interface Probes {
  /** The keys that it has until its first id arrives. */
  readonly numberedKeys: Set<string>;
  /** By numbered sensor: the probe that last had this number. */
  readonly names: Map<string, string>;
}

/** Far more than the probes of one bus. */
const probesMax = 64;

export class RoutedEntities {
  readonly #keys: RoutedKeys;
  readonly #requests: StatusRequests;
  /** By `deviceId`. */
  readonly #relays = new Map<string, Relays>();
  /** By `deviceId`. */
  readonly #probes = new Map<string, Probes>();

  constructor(keys: RoutedKeys, requests: StatusRequests) {
    this.#keys = keys;
    this.#requests = requests;
  }

  viewOf(firmware: Firmware, route: IncomingRoute): RouteView {
    const { family } = firmware;
    return {
      present: (values, message, isReplay) => {
        this.#requests.noteMessage(firmware, message, { hasValues: values.length > 0, isReplay });
        // "as": a firmware's routes return these.
        if (family === "ispindel")
          return (values as readonly HydrometerReading[]).flatMap(hydrometerEntities);
        if (route.neuron !== Flag)
          return this.#readings(firmware, values as readonly SensorReading[], message);
        const relays = values as readonly RelayState[];
        if (!isReplay) this.#noteRelays(firmware, relays, message);
        return relays.map((each) => relayEntity(family, each));
      },
      presenceChanged: (device, isOnline) => {
        // A device restarts when its relays are configured.
        if (!isOnline) this.#relays.delete(`${family}/${device}`);
        this.#requests.notePresence(firmware, device, isOnline);
      },
    };
  }

  /** All relays of a device. Undefined while it may have further ones. */
  channelsOf(family: string, device: string): ReadonlySet<number> | undefined {
    const relays = this.#relays.get(`${family}/${device}`);
    if (relays === undefined) return undefined;
    const { firmware, channels, isListed } = relays;
    const isComplete = firmware.listsRelays ? isListed : this.#requests.wasAsked(firmware, device);
    return isComplete ? channels : undefined;
  }

  connectionLost(): void {
    this.#relays.clear();
    this.#requests.connectionLost();
  }

  #noteRelays(firmware: Firmware, states: readonly RelayState[], message: FirmwareMessage): void {
    const isListed = firmware.listsRelays?.(message) === true;
    if (states.length === 0 && !isListed) return;
    const deviceId = `${firmware.family}/${message.captures["device"]}`;
    const known = isListed ? undefined : this.#relays.get(deviceId);
    const relays = known ?? { firmware, channels: new Set<number>(), isListed };
    for (const { channel } of states) relays.channels.add(channel);
    evictOldest(this.#relays.set(deviceId, relays), entitiesMax);
  }

  #readings(
    { family, probes }: Firmware,
    readings: readonly SensorReading[],
    message: FirmwareMessage,
  ): PresentedEntity[] {
    if (readings.length === 0) return [];
    const names = probes?.namesIn(message);
    return readings.flatMap((reading) =>
      probes?.numbered.test(reading.sensor)
        ? this.#probeEntities(family, reading, names?.get(reading.sensor))
        : sensorEntity(family, reading, undefined),
    );
  }

  /** A probe keeps its number only if its device sends no ids. */
  #probeEntities(
    family: Family,
    reading: SensorReading,
    probe: string | undefined,
  ): PresentedEntity[] {
    const deviceId = `${family}/${reading.device}`;
    const known: Probes = this.#probes.get(deviceId) ?? {
      numberedKeys: new Set(),
      names: new Map(),
    };
    evictOldest(this.#probes.set(deviceId, known), entitiesMax);
    const { numberedKeys, names } = known;
    if (probe !== undefined) {
      for (const key of numberedKeys) this.#keys.withdrawKey(Reading, key);
      numberedKeys.clear();
      evictOldest(names.set(reading.sensor, probe), probesMax);
      return [sensorEntity(family, reading, probe)];
    }
    if (names.size === 0) {
      const entity = sensorEntity(family, reading, undefined);
      evictOldest(numberedKeys.add(entity.value.entity), probesMax);
      return [entity];
    }
    // The number may have passed to another probe, so it can make a key stale, but gives it no value.
    const last = names.get(reading.sensor);
    const hasFailed = last !== undefined && Number.isNaN(reading.value);
    return hasFailed ? [sensorEntity(family, reading, last)] : [];
  }
}
