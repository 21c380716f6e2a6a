/** What one client may do with one type, and the checks of its payloads. */

import type { Grant } from "../../ganglion/websocket/permissions.ts";
import { jsonTextOf } from "../../inspect/schemas/load-transcoder.ts";
import { keyLengthMax, Refusal } from "../../protocol/client/check-header.ts";
import { computedKeys } from "../../protocol/client/frames.ts";
import { type LinePayload, payloadBytes } from "../../protocol/client/lines.ts";
import { parseBoundedJson } from "../../util/bounded-json.ts";
import { bytesOfBase64 } from "../../util/text/base64.ts";
import { because } from "../../util/text/failure-reason.ts";
import { parseShared } from "../catalog/shared-decoding.ts";
import type { Keys } from "./audience.ts";
import type { DeclaredType } from "./declared-type.ts";
import type { Hub } from "./hub.ts";
import { type KeyReader, keyIn } from "./trusted-keys.ts";

export interface Access {
  readonly type: DeclaredType;
  readonly keys: Keys;
  /** Present if the permission names keys. */
  readonly keyReader: KeyReader | undefined;
}

/** @throws {Refusal} (rejects) */
export async function accessOf(
  hub: Hub,
  grant: Grant,
  action: "send" | "receive" | "answer",
  type: DeclaredType,
): Promise<Access> {
  const { topic } = type;
  const keys = grant.keysOf(action, topic);
  if (keys === undefined)
    throw new Refusal("forbidden", `this client may not ${action} ${topic}`, "type");
  hub.useTopic(topic);
  if (action === "send") hub.addSchema(type);
  const keyReader = keys === "all" ? undefined : await hub.trustedKeys.readerOf(topic);
  return { type, keys, keyReader };
}

/** The keys of a state or a responder. @throws {Refusal} */
export function chosenKeys(access: Access, named: readonly string[] | undefined): Keys {
  for (const key of named ?? []) checkKey(access, key, "keys");
  return named ? new Set(named) : access.keys;
}

/** The error does not repeat the key, which may be another user's. @throws {Refusal} */
export function checkKey({ keys, type }: Access, key: string, field: string): void {
  if (key.length > keyLengthMax)
    throw new Refusal("limit", `a key can have ${keyLengthMax} characters`, field);
  if (keys !== "all" && !keys.has(key))
    throw new Refusal("forbidden", `this key of ${type.topic} is not permitted`, field);
}

/** @throws {Refusal} */
export function bytesOf(hub: Hub, sent: LinePayload | undefined, isBase64?: boolean): Uint8Array {
  if (sent === undefined) throw new Refusal("payload", "the line needs a tab and a payload");
  const bytes = isBase64 && typeof sent === "string" ? bytesOfBase64(sent) : payloadBytes(sent);
  if (bytes === undefined) throw new Refusal("payload", "a payload is not padded base64");
  const { messageBytesMax } = hub.settings;
  if (bytes.length <= messageBytesMax) return bytes;
  throw new Refusal(
    "limit",
    `a payload can have ${messageBytesMax} bytes (messageBytesMax, or --message-max of plexo serve)`,
  );
}

/**
 * Checks a payload that the client sends.
 * @param field The client's own key field, if its type has keys.
 * @param named The key in the line.
 * @returns Its key; undefined for a type without keys. @throws {Refusal}
 */
export function checkedKeyOf(
  access: Access,
  payload: Uint8Array,
  field: string | undefined,
  named: string | undefined,
): string | undefined {
  const { type, keyReader } = access;
  let key = keyReader?.keyOf(payload, type.schemaId);
  if (key === undefined) {
    const value = type.isJson ? parsed(payload) : undefined;
    if (field === undefined) return undefined;
    if (named === undefined && (field === computedKeys || !type.isJson))
      throw new Refusal("invalid", `a line of ${type.topic} needs its key`, "key");
    key = named ?? keyIn(value, field, type.topic);
  }
  checkKey(access, key, "key");
  return key;
}

function parsed(payload: Uint8Array): unknown {
  try {
    return parseShared(jsonTextOf(payload), parseBoundedJson);
  } catch (cause) {
    throw new Refusal("payload", because("the payload is not JSON", cause));
  }
}
