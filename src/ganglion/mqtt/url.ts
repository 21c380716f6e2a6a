/** Parses and opens `mqtt://` and `mqtts://` URLs. */
import { checkOptions } from "../../util/checks/options.ts";
import type { MqttGanglion } from "../mqtt.ts";
import {
  checkParameters,
  flagOf,
  type GanglionUrls,
  hasLogin,
  parseAddressUrl,
  schemeOf,
  urlError,
} from "../url.ts";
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
    ?discover                    reads devices that Home Assistant would find`,
  async make(url, options) {
    checkOptions<OpenMqttOptions>("openGanglion", checkable(options), mqttLimitTable);
    const all = withMqttUrl(url, options);
    const { MqttGanglion } = await import("../mqtt.ts");
    return new MqttGanglion(all);
  },
  hasSubjects: true,
};

const textParameters = ["prefix", "group", "user", "passwordFile", "segment"];
const fileParameters = { ca: "caFile", cert: "certFile", key: "keyFile" };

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
  const { address, parameters } = parseAddressUrl(url, isTls ? 8883 : 1883);
  const others = ["qos", "discover", "waitForServer"];
  checkParameters(url, parameters, [...textParameters, ...Object.keys(fileParameters), ...others]);
  const given = (name: string, option: string): [string, string][] => {
    const value = parameters.get(name);
    if (value === "") throw urlError(url, `its ${name} is empty`);
    return value === null ? [] : [[option, value]];
  };
  const files = Object.entries(fileParameters).flatMap(([name, option]) => given(name, option));
  if (!isTls && (files.length > 0 || options.tls !== undefined)) {
    throw urlError(url, "certificates and the option tls need a URL that begins with mqtts://");
  }
  const qos = parameters.get("qos");
  if (qos !== null && qos !== "0" && qos !== "1") {
    throw urlError(url, `its qos is ${qos}; write 0 or 1`);
  }
  const discover = parameters.get("discover");
  const isFlag = discover === null || ["", "true", "false"].includes(discover);
  return {
    ...options,
    ...Object.fromEntries(textParameters.flatMap((name) => given(name, name))),
    host: address.host,
    port: address.port,
    tls: isTls ? { ...options.tls, ...Object.fromEntries(files) } : undefined,
    qos: qos === null ? options.qos : qos === "1" ? 1 : 0,
    discover: isFlag ? (flagOf(url, parameters, "discover") ?? options.discover) : discover,
    waitForServer: flagOf(url, parameters, "waitForServer") ?? options.waitForServer,
  };
}
