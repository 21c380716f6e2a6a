/**
 * Sends a `DeviceEvent` for each live press, once, even if its device announces it in two ways.
 *
 * If one message fits both an `event` entity and a trigger, only the entity counts. Of two messages
 * within a second, the first counts, provided that the trigger's type, subtype or payload contains
 * the event type.
 */

import { systemClock } from "../../io/clock.ts";
import { ClosedError, CodecError } from "../../util/errors.ts";
import { because } from "../../util/text/failure-reason.ts";
import type { DeviceHost } from "../host.ts";
import type { Definition, DeviceInfo } from "./definition.ts";
import { pressesMax, pressPairMs } from "./limits.ts";
import type { Occurrence } from "./rules.ts";
import { notDefined } from "./template/operations.ts";
import type { Payload } from "./topics.ts";
import { DeviceEvent } from "./types.ts";

interface Press {
  readonly definition: Definition;
  readonly occurrence: Occurrence;
  readonly payload: Payload;
  readonly arrivalMs: number;
}

export class Presses {
  readonly #host: DeviceHost;
  readonly #deviceOf: (definition: Definition) => DeviceInfo;
  /** Wait until all entities have read their message. */
  #pending: Press[] = [];
  /** Were sent, and may arrive again in the other way. Beyond the limit, the oldest is forgotten. */
  #unpaired: Press[] = [];
  readonly #reported = new WeakSet<Definition>();

  constructor(host: DeviceHost, deviceOf: (definition: Definition) => DeviceInfo) {
    this.#host = host;
    this.#deviceOf = deviceOf;
  }

  receive(definition: Definition, payload: Payload): void {
    try {
      const occurrence = definition.event?.read(payload);
      if (occurrence === undefined) return;
      if (this.#pending.length === 0) queueMicrotask(() => this.#flush());
      this.#pending.push({ definition, occurrence, payload, arrivalMs: systemClock.nowMs() });
    } catch (cause) {
      if (cause !== notDefined && payload.value !== "")
        this.#drop("undecodable", definition, cause);
    }
  }

  #flush(): void {
    // Of one message, the `event` entity counts, whichever config came first.
    const presses = this.#pending.sort(
      (left, right) =>
        left.payload.arrival.serial - right.payload.arrival.serial ||
        Number(isTrigger(left)) - Number(isTrigger(right)),
    );
    this.#pending = [];
    for (const press of presses) {
      const recent = this.#unpaired.filter(
        (each) => press.arrivalMs - each.arrivalMs <= pressPairMs,
      );
      const twin = recent.find((each) => areTwins(each, press));
      this.#unpaired = twin
        ? recent.filter((each) => each !== twin)
        : [...recent, press].slice(-pressesMax);
      if (twin === undefined) void this.#send(press);
    }
  }

  async #send({ definition, occurrence: { value, attributes } }: Press): Promise<void> {
    const { entity, name: own } = definition.description;
    const { device, deviceId } = this.#deviceOf(definition);
    const name = [device, own].filter(Boolean).join(" ") || entity;
    try {
      await this.#host.sender.transmit(DeviceEvent, {
        entity,
        name,
        value,
        attributes,
        device,
        deviceId,
      });
    } catch (cause) {
      if (!(cause instanceof ClosedError)) this.#drop("unsendable", definition, cause);
    }
  }

  /** Counts every loss, and reports the first of each entity. */
  #drop(reason: "undecodable" | "unsendable", definition: Definition, cause: unknown): void {
    const { entity } = definition.description;
    const error = new CodecError(because(`an event of ${entity} is lost`, cause), {
      details: { entity },
    });
    this.#host.dropped(reason, this.#reported.has(definition) ? undefined : error);
    this.#reported.add(definition);
  }
}

function isTrigger({ occurrence }: Press): boolean {
  return occurrence.aliases !== undefined;
}

/** An event and a trigger of one device, from the same message or with the same name. */
function areTwins(one: Press, other: Press): boolean {
  const { deviceId } = one.definition.device;
  if (!deviceId || deviceId !== other.definition.device.deviceId) return false;
  if (isTrigger(one) === isTrigger(other)) return false;
  const [trigger, event] = isTrigger(one) ? [one, other] : [other, one];
  if (one.payload === other.payload) return true;
  return trigger.occurrence.aliases?.includes(event.occurrence.value.toLowerCase()) === true;
}
