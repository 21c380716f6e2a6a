/** Events as JSON: all but messages on the events channel, and messages too in a checkpoint. */
import { idOfSchema } from "../../core/schema-identity.ts";
import type { BootRun, MonitorEvent, TypeEvent } from "../../inspect/monitor/events.ts";
import { asBuffer } from "../../io/node-buffer.ts";
import { bytesOfBase64 } from "../../util/text/base64.ts";
import type { Definitions } from "./definitions.ts";

export type Json = Readonly<Record<string, unknown>>;

/** Leaves out the members of a status or a loss that the format does not have. */
export function storedPartOf(event: MonitorEvent): MonitorEvent {
  if (event.kind === "loss") {
    const { isOfMonitor: _isOfMonitor, ...stored } = event;
    return stored;
  }
  if (event.kind !== "status") return event;
  const { sequence: _sequence, senderName: _name, isSuperseded, ...stored } = event;
  return isSuperseded && stored.status === "withdrawn" ? { ...stored, isSuperseded } : stored;
}

export function jsonOfEvent(event: MonitorEvent): unknown {
  if (event.kind !== "message") return event;
  const schema = event.schema && idOfSchema(event.schema);
  return { ...event, schema, payload: asBuffer(event.payload).toString("base64") };
}

/**
 * @param definitions Has the schemas that messages refer to.
 * @returns Undefined for a kind of event that a later version has added.
 * @throws {TypeError} if a field has the wrong type.
 */
export function eventOfJson(
  value: unknown,
  timeMs: number,
  definitions?: Definitions,
): MonitorEvent | undefined {
  const json = object(value);
  const { kind } = json;
  const topic = optional(text, json["topic"]);
  const sender = optional(text, json["sender"]);
  const key = optional(text, json["key"]);
  // "as", twice: later versions may add statuses.
  switch (kind) {
    case "message": {
      const payload = bytesOfBase64(text(json["payload"])) ?? wrongType();
      const sequence = optional(number, json["sequence"]);
      const sentAtMs = optional(number, json["sentAtMs"]);
      const role = "snapshot";
      const [schemaId, schema] = [optional(text, json["schemaId"]), optional(text, json["schema"])];
      const fields = { topic: text(topic), payload, sender, sequence, key, sentAtMs };
      return { kind, timeMs, ...fields, role, ...definitions?.resolve({ schemaId, schema }) };
    }
    case "status": {
      const status = text(json["status"]) as "fresh";
      const sinceMs = optional(number, json["sinceMs"]);
      const olderThan = optional(text, json["olderThan"]);
      const order = olderThan !== undefined && { olderThan };
      const event = { kind, timeMs, topic: text(topic), key, sender, status, sinceMs, ...order };
      return json["isSuperseded"] === true ? { ...event, isSuperseded: true } : event;
    }
    case "program": {
      const [id, name, host] = [text(json["id"]), text(json["name"]), text(json["host"])];
      const status = text(json["status"]) as "running";
      const sinceMs = optional(number, json["sinceMs"]);
      const event = { kind, timeMs, id, name, host, status, ...(sinceMs && { sinceMs }) };
      if (json["isOwnClient"] !== true) return event;
      return { ...event, isOwnClient: true, ...(json["sleeps"] === true && { sleeps: true }) };
    }
    case "type": {
      const event = { kind, timeMs, topic: text(topic), sender, ...descriptionOfJson(json) };
      return json["hasSeveralSchemas"] === true ? { ...event, hasSeveralSchemas: true } : event;
    }
    case "loss": {
      const [count, reason] = [number(json["count"]), text(json["reason"])];
      const sequences = optional(range, json["sequences"]);
      const periodMs = optional(range, json["periodMs"]);
      const hole = {
        ...(sender !== undefined && { sender }),
        ...(sequences && { sequences }),
        ...(periodMs && { periodMs }),
      };
      return { kind, timeMs, topic, count, reason, ...hole };
    }
    default:
      return undefined;
  }
}

export function descriptionOfJson(json: Json): Pick<TypeEvent, "schema" | "kept" | "answerTopic"> {
  const schema = optional(object, json["schema"]);
  if (schema !== undefined) {
    for (const name of ["notation", "text"]) text(schema[name]);
    for (const name of ["typeName", "descriptorSet"]) optional(text, schema[name]);
  }
  const kept = optional(object, json["kept"]);
  optional(text, kept?.["keyField"]);
  for (const name of ["staleAfterMs", "keyCount"]) optional(number, kept?.[name]);
  // "as": checked above.
  const checked = { schema, kept } as Pick<TypeEvent, "schema" | "kept">;
  return { ...checked, answerTopic: optional(text, json["answerTopic"]) };
}

export function bootRunOfJson(value: unknown): BootRun {
  const json = object(value);
  return {
    isSet: json["isSet"] === true,
    startMs: number(json["startMs"]),
    partCount: number(json["partCount"]),
    uptimeMs: optional(number, json["uptimeMs"]),
  };
}

export function text(value: unknown): string {
  return typeof value === "string" ? value : wrongType();
}

export function number(value: unknown): number {
  return typeof value === "number" && Number.isFinite(value) ? value : wrongType();
}

export function list(value: unknown): readonly unknown[] {
  return Array.isArray(value) ? value : wrongType();
}

export function object(value: unknown): Json {
  return typeof value === "object" && value !== null ? (value as Json) : wrongType();
}

function range(value: unknown): [number, number] {
  const [first, last] = list(value);
  return [number(first), number(last)];
}

export function optional<T>(check: (value: unknown) => T, value: unknown): T | undefined {
  return value === undefined || value === null ? undefined : check(value);
}

function wrongType(): never {
  throw new TypeError("a field has the wrong type");
}
