/** Checks the connection options, and converts them for MQTT.js. */
import { createRequire } from "node:module";
import type { IClientOptions } from "mqtt";
import { isBundledWithBuiltins, loadUnbundled } from "../../codec/optional-package.ts";
import { formatAddress, portMax } from "../../io/address.ts";
import { completeBackOff } from "../../io/back-off.ts";
import { readCertificateFile, readPasswordFile } from "../../io/credentials-file.ts";
import { asBuffer } from "../../io/node-buffer.ts";
import { checkCount, checkMilliseconds } from "../../util/checks/ranges.ts";
import { UsageError } from "../../util/errors.ts";
import { hasLogin, type MqttOptions } from "./options.ts";

/** What the package `mqtt` exports. */
export type MqttLibrary = typeof import("mqtt");

/** @throws {UsageError} if it is not installed. */
export function loadMqtt(): MqttLibrary {
  try {
    return (
      isBundledWithBuiltins() ? require("mqtt") : createRequire(import.meta.url)("mqtt")
    ) as MqttLibrary;
  } catch (cause) {
    const wanted = { name: "mqtt", version: "5", neededBy: "MqttGanglion" };
    return loadUnbundled(wanted, ["mqtt"], cause) as MqttLibrary;
  }
}

/** The message that the broker publishes when the connection ends without a DISCONNECT. */
export interface Will {
  readonly topic: string;
  readonly payload: Uint8Array;
  readonly retain?: boolean | undefined;
}

export interface LinkOptions {
  /** `HOST:PORT` */
  readonly address: string;
  readonly waitForServer: boolean;
  readonly retryMinMs: number;
  readonly retryMaxMs: number;
  readonly heartbeatMs: number;
  readonly hasLogin: boolean;
  /** The size limit of a packet that is sent. The broker may have a lower one. */
  readonly packetBytesMax: number;
  /** Called for each connection. @throws {TransportError} if a file cannot be read. */
  readonly clientOptions: () => IClientOptions;
}

/** The broker closes a silent connection after 1.5 times this many heartbeats. */
const heartbeatsPerKeepAlive = 6;
const keepAliveSecondsMax = 65_535;
const messageBytesMaxDefault = 64 * 1024 * 1024;
/** Control messages need this much. */
const messageBytesMaxMin = 1024;
/** The largest packet that MQTT can frame. */
const packetBytesMaxOfMqtt = 268_435_455;
/** A broker adds subscription identifiers, and must still deliver the longest packet that plexo sends. */
const addedBytesMax = 1024;
/**
 * The default of MQTT 5. mosquitto 2.0.11 assumes 20 instead, and never frees the slot of a QoS 1 message
 * that exceeds the Maximum Packet Size, so it would deliver nothing after 20 of those.
 */
const receiveMaximum = 65_535;

/** @throws {UsageError} if an option is invalid. */
export function linkOptionsOf(options: MqttOptions, will?: Will): LinkOptions {
  const { tls, user, password, passwordFile, host = "127.0.0.1" } = options;
  const { port = tls === undefined ? 1883 : 8883 } = options;
  if (host === "" || !Number.isInteger(port) || port < 1 || port > portMax) {
    throw new UsageError(
      `"${host}:${port}" is not a broker's address; give a host, and a port from 1 to ${portMax}`,
    );
  }
  if (password !== undefined && passwordFile !== undefined) {
    throw new UsageError("password and passwordFile are both given; give only one");
  }
  if (user === undefined && (password ?? passwordFile) !== undefined) {
    throw new UsageError("a password is given without a user; give both");
  }
  const heartbeatMs = checkMilliseconds("heartbeatMs", options.heartbeatMs ?? 5_000);
  const connectTimeout = checkMilliseconds("connectTimeoutMs", options.connectTimeoutMs ?? 10_000);
  if (heartbeatMs === 0) throw new UsageError("heartbeatMs must be above 0");
  const keepAliveSeconds = Math.ceil((heartbeatMs * heartbeatsPerKeepAlive) / 1_000);
  const { messageBytesMax = messageBytesMaxDefault } = options;
  checkCount("messageBytesMax", messageBytesMax, messageBytesMaxMin);
  const packetBytesMax = Math.min(messageBytesMax, packetBytesMaxOfMqtt - addedBytesMax);
  return {
    address: formatAddress({ host, port }),
    waitForServer: options.waitForServer === true,
    ...completeBackOff(options),
    heartbeatMs,
    hasLogin: hasLogin(options),
    packetBytesMax,
    clientOptions: () => ({
      protocol: tls === undefined ? "mqtt" : "mqtts",
      host,
      port,
      connectTimeout: Math.min(connectTimeout, 2 ** 31 - 1),
      keepalive: Math.min(keepAliveSeconds, keepAliveSecondsMax),
      properties: {
        maximumPacketSize: packetBytesMax + addedBytesMax,
        ...(options.qos === 1 && { receiveMaximum }),
      },
      ...(user !== undefined && { username: user }),
      ...(password !== undefined && { password }),
      ...(passwordFile !== undefined && { password: readPasswordFile(passwordFile) }),
      ...(tls?.caFile !== undefined && { ca: readCertificateFile(tls.caFile) }),
      ...(tls?.certFile !== undefined && { cert: readCertificateFile(tls.certFile) }),
      ...(tls?.keyFile !== undefined && { key: readCertificateFile(tls.keyFile) }),
      ...(will && { will: willOptionOf(will, 1) }),
    }),
  };
}

export function willOptionOf(will: Will, qos: 0 | 1): NonNullable<IClientOptions["will"]> {
  return { topic: will.topic, payload: asBuffer(will.payload), retain: will.retain === true, qos };
}
