/**
 * Encodes and parses connection metadata: the properties that peers exchange in the handshake.
 *
 * Source: RFC 37 (ZMTP 3.1), "The NULL Security Mechanism" (the encoding) and "Connection Metadata".
 */
import { PeerError, UsageError } from "../../util/errors.ts";
import { readUint32, writeUint32 } from "../big-endian.ts";
import { compactVersion } from "../compact/form.ts";
import { asciiBytes, asciiText } from "./ascii.ts";
import { joinBytes } from "./join-bytes.ts";

/** A peer's properties by name. Names are in lower case, because they are not case-sensitive. */
export type Metadata = ReadonlyMap<string, Uint8Array>;

/**
 * The properties that plexo peers exchange: `X-Plexo: <version>/<instance id>` and `X-Plexo-Compact`,
 * by which they recognise each other, `X-Plexo-Message-Max`, `X-Plexo-Marks` and `X-Plexo-Watches`.
 */
export interface PlexoIdentity {
  /** Version of the protocol between plexo peers. Visible ASCII without `/` and `?`. */
  readonly version: string;
  /** Changes at every start. Visible ASCII without `/` and `?`. */
  readonly instanceId: string;
  /** The longest message frame body that the peer accepts, in bytes. Undefined for no limit. */
  readonly messageBytesMax?: number;
  /** True if the peer answers MARK with MARKED. */
  readonly confirmsMarks?: boolean;
  /** Set if the peer is a passive observer, which senders need not wait for. */
  readonly watches?: Watching | undefined;
}

/**
 * What a passive observer watches. With `messages`, it receives messages. With `network`, it sees
 * only the nodes and their kept values (retained messages); it consumes no messages, so that they
 * remain for other receivers.
 */
export type Watching = "messages" | "network";

export const socketTypeProperty = "Socket-Type";
const plexoProperty = "X-Plexo";
const messageMaxProperty = "X-Plexo-Message-Max";
const compactProperty = "X-Plexo-Compact";
const marksProperty = "X-Plexo-Marks";
const watchesProperty = "X-Plexo-Watches";

const valueSizeBytes = 4;
/**
 * Properties live as long as the connection. Many small ones would take thirty times their wire
 * size in memory.
 */
const propertiesMax = 64;

/** Encodes the local properties for READY. */
export function encodeMetadata(socketType: string, plexo: PlexoIdentity | undefined): Uint8Array {
  const properties = [encodeProperty(socketTypeProperty, asciiBytes(socketType))];
  if (plexo !== undefined) {
    properties.push(
      encodeProperty(plexoProperty, asciiBytes(`${plexo.version}/${plexo.instanceId}`)),
    );
    if (plexo.messageBytesMax !== undefined) {
      properties.push(encodeProperty(messageMaxProperty, asciiBytes(`${plexo.messageBytesMax}`)));
    }
    properties.push(encodeProperty(compactProperty, asciiBytes(`${compactVersion}`)));
    if (plexo.confirmsMarks) properties.push(encodeProperty(marksProperty, asciiBytes("1")));
    if (plexo.watches !== undefined) {
      properties.push(encodeProperty(watchesProperty, asciiBytes(plexo.watches)));
    }
  }
  return joinBytes(...properties);
}

/**
 * @throws {PeerError} if there are too many properties, or one is incomplete, repeated or has an
 *   invalid name.
 */
export function parseMetadata(bytes: Uint8Array): Metadata {
  const properties = new Map<string, Uint8Array>();
  let at = 0;
  while (at < bytes.length) {
    const nameEnd = at + 1 + (bytes[at] ?? 0);
    const valueAt = nameEnd + valueSizeBytes;
    if (valueAt > bytes.length) throw truncatedError("name", at, bytes);
    const name = asciiText(bytes.subarray(at + 1, nameEnd));
    if (!/^[A-Za-z0-9._+-]+$/.test(name)) {
      throw new PeerError(
        `property name "${name}" is empty or has a character that is not allowed`,
        {
          details: { name, at },
        },
      );
    }
    if (properties.size === propertiesMax) {
      throw new PeerError(`over ${propertiesMax} properties; no more are accepted`, {
        details: { propertiesMax },
      });
    }
    if (properties.has(name.toLowerCase())) {
      throw new PeerError(`property ${name} is given twice`, { details: { name, at } });
    }
    const valueEnd = valueAt + readUint32(bytes, nameEnd);
    if (valueEnd > bytes.length) throw truncatedError(`value of ${name}`, at, bytes);
    properties.set(name.toLowerCase(), bytes.slice(valueAt, valueEnd));
    at = valueEnd;
  }
  return properties;
}

/** A property as text; undefined if the peer did not send it. */
export function propertyText(metadata: Metadata, name: string): string | undefined {
  const value = metadata.get(name.toLowerCase());
  return value === undefined ? undefined : asciiText(value);
}

/** @throws {UsageError} if the peer could not parse the version or the instance id. */
export function checkPlexoIdentity({ version, instanceId }: PlexoIdentity): void {
  if (/^[!-.0->@-~]+\/[!-.0->@-~]+$/.test(`${version}/${instanceId}`)) return;
  throw new UsageError(
    `version "${version}" and instance id "${instanceId}" have to be of visible ASCII without / and ?`,
    { details: { version, instanceId } },
  );
}

/** Returns undefined for a non-plexo peer: one without a valid `X-Plexo`, or without the compact form. */
export function plexoIdentity(metadata: Metadata): PlexoIdentity | undefined {
  const match = /^([^/? ]+)\/([^/? ]+)$/.exec(propertyText(metadata, plexoProperty) ?? "");
  const [, version, instanceId] = match ?? [];
  if (version === undefined || instanceId === undefined) return undefined;
  if ((positiveIntegerOf(metadata, compactProperty) ?? 0) < compactVersion) return undefined;
  const messageBytesMax = positiveIntegerOf(metadata, messageMaxProperty);
  return {
    version,
    instanceId,
    ...(messageBytesMax !== undefined && { messageBytesMax }),
    ...(propertyText(metadata, marksProperty) === "1" && { confirmsMarks: true }),
    ...watchingOf(propertyText(metadata, watchesProperty)),
  };
}

function watchingOf(text: string | undefined): Pick<PlexoIdentity, "watches"> {
  return text === "messages" || text === "network" ? { watches: text } : {};
}

/** Reads a property as a positive decimal integer; undefined if it is missing or invalid. */
function positiveIntegerOf(metadata: Metadata, name: string): number | undefined {
  const text = propertyText(metadata, name) ?? "";
  return /^[1-9]\d{0,14}$/.test(text) ? Number(text) : undefined;
}

function encodeProperty(name: string, value: Uint8Array): Uint8Array {
  const sizeBytes = new Uint8Array(4);
  writeUint32(sizeBytes, 0, value.length);
  return joinBytes(Uint8Array.of(name.length), asciiBytes(name), sizeBytes, value);
}

function truncatedError(what: string, at: number, bytes: Uint8Array): PeerError {
  return new PeerError(`metadata of ${bytes.length} bytes ends within the ${what} at ${at}`, {
    details: { byteCount: bytes.length, at },
  });
}
