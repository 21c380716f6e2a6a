/** What commands and fail-safes need of a device, whether it is discovered or routed. */

import type { DeviceHost } from "../host.ts";
import type { Definition } from "./definition.ts";
import type { Value } from "./platforms.ts";

/** What a device itself has last reported; never an assumed value. */
export interface Report {
  readonly value: Value;
  /** Undefined for a replay. */
  readonly heardMs: number | undefined;
  /** When the adapter first saw this value. */
  readonly changedMs: number;
}

export interface Target {
  readonly definition: Pick<Definition, "description"> & {
    readonly command: Omit<NonNullable<Definition["command"]>, "topic"> | undefined;
    /** Undefined if the device never reports. */
    readonly state: object | undefined;
  };
  /** Present if its device is known not to have this entity. */
  readonly whyMissing?: string | undefined;
  readonly isAvailable: boolean;
  /** How often its device has been reported offline. */
  readonly outageCount: number;
  readonly report: Report | undefined;
  assume(value: Value): void;
}

export interface Targets {
  readonly host: DeviceHost;
  get(key: string): Target | undefined;
}
