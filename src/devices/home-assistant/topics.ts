/** The MQTT topics and the ids of one announcer. */
import type { Neuron } from "../../core/neuron.ts";

/**
 * Home Assistant allows only `[A-Za-z0-9_-]` in discovery topics. Different texts give different
 * results, and no result has a `-`, which is therefore free as a separator.
 */
export function escaped(text: string): string {
  return text.replace(/[^A-Za-z0-9]/g, (character) => {
    const hex = character.charCodeAt(0).toString(16);
    return hex.length <= 2 ? `_${hex.padStart(2, "0")}` : `_u${hex.padStart(4, "0")}`;
  });
}

/** Such as `dev-brewery-Tank--A`. It omits the codec, so that entities survive a change of codec. */
export function deviceIdOf({ namespace, typeName }: Neuron, key: string): string {
  const type = [...namespace.parts, typeName].map(escaped).join("-");
  return key === "" ? type : `${type}--${escaped(key)}`;
}

/** Pass `+` as an id to get a topic filter. */
export class Topics {
  readonly id: string;
  /** `online` or `offline`; the announcer's last will. */
  readonly status: string;
  /** Home Assistant's birth message and last will. */
  readonly homeAssistantStatus: string;
  readonly #base: string;
  readonly #configBase: string;

  constructor(id: string, discoveryPrefix: string) {
    this.id = id;
    this.#base = `plexo-ha/${id}`;
    this.#configBase = `${discoveryPrefix}/device/${id}`;
    this.status = `${this.#base}/status`;
    this.homeAssistantStatus = `${discoveryPrefix}/status`;
  }

  config(deviceId: string): string {
    return `${this.#configBase}/${deviceId}/config`;
  }

  state(deviceId: string): string {
    return `${this.#base}/${deviceId}/state`;
  }

  availability(deviceId: string): string {
    return `${this.#base}/${deviceId}/availability`;
  }

  command(deviceId: string, componentId: string): string {
    return `${this.#base}/${deviceId}/set/${componentId}`;
  }
}

/** The device id in a config, state or availability topic. */
export function deviceIdIn(topic: string): string {
  return topic.split("/").at(-2) ?? "";
}

/** The ids in a command topic. */
export function idsInCommand(topic: string): { deviceId: string; componentId: string } {
  const [deviceId = "", , componentId = ""] = topic.split("/").slice(-3);
  return { deviceId, componentId };
}
