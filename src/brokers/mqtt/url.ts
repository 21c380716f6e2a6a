/** Parses and opens `mqtt://` and `mqtts://` URLs. */

import {
  type GanglionUrls,
  hasLogin,
  parseAddressUrl,
  schemeOf,
  urlError,
} from "../../ganglion/url.ts";
import {
  asDuration,
  asFile,
  asFlag,
  asList,
  asNumber,
  asText,
  commonParameters,
  type Reader,
  readParameters,
  withoutUndefined,
} from "../../ganglion/url-parameters.ts";
import { checkOptions } from "../../util/checks/options.ts";
import type { MqttGanglion } from "./index.ts";
import { checkable, type MqttOptions, mqttLimitTable } from "./options.ts";

/** Options for `mqtt://` and `mqtts://`. */
export type OpenMqttOptions = Omit<MqttOptions, "host" | "port">;

export const mqttUrls: GanglionUrls<"mqtt" | "mqtts", OpenMqttOptions, MqttGanglion> = {
  schemes: ["mqtt", "mqtts"],
  help: `
  mqtt://HOST:PORT             an MQTT broker (default port 1883); needs the
                               package mqtt
  mqtts://HOST:PORT            the same with TLS (default port 8883)
    ?user=NAME&passwordFile=FILE logs in
    ?discover                    reads devices that Home Assistant would find
    ?devices                     the same, and Tasmota, Shelly and iSpindel
    ?devices&staleAfter=10m      a silent sensor is stale after 10m, not 2h`,
  async make(url, options) {
    checkOptions<OpenMqttOptions>("openGanglion", checkable(options), mqttLimitTable);
    const all = withMqttUrl(url, options);
    const { MqttGanglion } = await import("./index.ts");
    return new MqttGanglion(all);
  },
  hasSubjects: true,
};

const asQos: Reader<0 | 1> = (text, _name, refuse) => {
  if (text !== "0" && text !== "1") return refuse(`its qos is ${text}; write 0 or 1`);
  return text === "1" ? 1 : 0;
};

const asGeneration: Reader<1 | 2> = (text, name, refuse) => {
  if (text !== "1" && text !== "2")
    return refuse(`its ${name} is ${text}; write 1, or 2 for all later ones`);
  return text === "1" ? 1 : 2;
};

/** A flag, or else the discovery prefix. */
const asDiscover: Reader<boolean | string> = (text, name, refuse) =>
  /^(?:true|false|yes|no|on|off|0|1)?$/i.test(text) ? asFlag(text, name, refuse) : text;

const parameters = {
  prefix: asText,
  protectedState: asFlag,
  group: asText,
  messageBytesMax: asNumber,
  schemaBytesMax: asNumber,
  user: asText,
  passwordFile: asFile,
  ca: asFile,
  cert: asFile,
  key: asFile,
  qos: asQos,
  discover: asDiscover,
  devices: asFlag,
  tasmotaFullTopics: asList,
  shellyPrefixes: asList,
  shellyGeneration: asGeneration,
  deviceKeysMax: asNumber,
  staleAfter: asDuration,
  waitForServer: asFlag,
  ...commonParameters,
};

/** Adds the address and the parameters of a URL to the options. @throws {UsageError} */
export function withMqttUrl(url: string, options: OpenMqttOptions): MqttOptions {
  if (hasLogin(url)) {
    throw urlError(
      url,
      "it has credentials in it, where they would be seen in logs; write " +
        "?user=NAME&passwordFile=FILE, or give user and password as options",
    );
  }
  const isTls = schemeOf(url) === "mqtts";
  const { address, query } = parseAddressUrl(url, isTls ? 8883 : 1883);
  const { ca, cert, key, staleAfter, ...others } = readParameters(url, query, parameters);
  if (!isTls && (ca ?? cert ?? key ?? options.tls) !== undefined) {
    throw urlError(url, "certificates and the option tls need a URL that begins with mqtts://");
  }
  const files = withoutUndefined({ caFile: ca, certFile: cert, keyFile: key });
  const tls = isTls ? { ...options.tls, ...files } : undefined;
  const limit = withoutUndefined({ staleAfterMs: staleAfter });
  return { ...options, ...others, ...limit, host: address.host, port: address.port, tls };
}
