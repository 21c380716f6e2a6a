/**
 * Splits a discovery message into the options of its entities.
 * Source: Home Assistant's documentation of the MQTT integration, "MQTT Discovery".
 */
import { isObject } from "../../util/checks/is-object.ts";
import { textLengthMax } from "./limits.ts";
import { mismatch, numberOf, quoted, textOf } from "./template/values.ts";

/** The abbreviations of the options that plexo reads. */
const abbreviations = new Map(
  Object.entries({
    availability: "avty",
    availability_mode: "avty_mode",
    availability_template: "avty_tpl",
    availability_topic: "avty_t",
    command_off_template: "cmd_off_tpl",
    command_on_template: "cmd_on_tpl",
    command_template: "cmd_tpl",
    command_topic: "cmd_t",
    components: "cmps",
    connections: "cns",
    device: "dev",
    device_class: "dev_cla",
    expire_after: "exp_aft",
    identifiers: "ids",
    manufacturer: "mf",
    migrate_discovery: "migr_discvry",
    mode_state_template: "mode_stat_tpl",
    mode_state_topic: "mode_stat_t",
    model: "mdl",
    model_id: "mdl_id",
    off_delay: "off_dly",
    optimistic: "opt",
    options: "ops",
    origin: "o",
    payload_available: "pl_avail",
    payload_not_available: "pl_not_avail",
    payload_off: "pl_off",
    payload_on: "pl_on",
    payload_press: "pl_prs",
    payload_reset: "pl_rst",
    platform: "p",
    state_class: "stat_cla",
    state_closed: "stat_clsd",
    state_closing: "stat_closing",
    state_jammed: "stat_jam",
    state_locked: "stat_locked",
    state_locking: "stat_locking",
    state_off: "stat_off",
    state_on: "stat_on",
    state_open: "stat_open",
    state_opening: "stat_opening",
    state_stopped: "stat_stopped",
    state_template: "stat_tpl",
    state_topic: "stat_t",
    state_unlocked: "stat_unlocked",
    state_unlocking: "stat_unlocking",
    state_value_template: "stat_val_tpl",
    suggested_display_precision: "sug_dsp_prc",
    topic: "t",
    unit_of_measurement: "unit_of_meas",
    value_template: "val_tpl",
  }),
);

/** What the components of a device inherit. */
const shared = new Set([
  "~",
  "availability",
  "availability_mode",
  "availability_template",
  "availability_topic",
  "command_topic",
  "device",
  "payload_available",
  "payload_not_available",
  "state_topic",
]);

/** These platforms describe triggers, not entities. */
const triggers = new Set(["device_automation", "tag"]);

/** An object of a config. Each getter throws a `CodecError` if its option is invalid. */
export class Options {
  readonly #own: Readonly<Record<string, unknown>>;
  readonly #parent: Options | undefined;

  constructor(own: unknown, what: string, parent?: Options) {
    if (!isObject(own)) throw mismatch(`${what} is not a JSON object`);
    this.#own = own;
    this.#parent = parent;
  }

  get size(): number {
    return Object.keys(this.#own).length;
  }

  own(name: string): unknown {
    const short = abbreviations.get(name);
    return this.#own[short !== undefined && short in this.#own ? short : name];
  }

  get(name: string): unknown {
    return this.own(name) ?? (shared.has(name) ? this.#parent?.get(name) : undefined);
  }

  /** Converts other scalars as Python does, so that `false` is `False`. */
  text(name: string, lengthMax: number = textLengthMax): string | undefined {
    const value = this.get(name);
    return value === undefined ? undefined : scalarText(value, name, lengthMax);
  }

  number(name: string): number | undefined {
    const value = this.get(name);
    const number = numberOf(value);
    if (value === undefined || Number.isFinite(number)) return number;
    throw mismatch(`${name} is not a number`);
  }

  isSet(name: string): boolean {
    return /^(true|1|yes|on)$/i.test(this.text(name) ?? "");
  }

  /** A single value counts as a list of one. */
  list(name: string): readonly unknown[] {
    const value = this.get(name) ?? [];
    return Array.isArray(value) ? value : [value];
  }

  texts(name: string): readonly string[] {
    return this.list(name).map((each) => scalarText(each, name, textLengthMax));
  }

  /** Replaces `~` at either end. A broker would end the connection for an invalid topic. */
  topic(name: string, use: "subscribe" | "publish"): string | undefined {
    const given = this.text(name);
    if (given === undefined || given === "") return undefined;
    const base = this.text("~");
    const topic = base === undefined ? given : given.replace(/^~|~$/g, () => base);
    const plain = use === "publish" ? topic : topic.replace(/(?<=^|\/)(\+(?=\/|$)|#$)/g, "");
    const isValid = topic !== "" && !/[+#\p{Cc}\p{Cs}\p{NChar}]/u.test(plain);
    // Brokers also limit the number of levels; mosquitto to 200.
    if (isValid && !/^\$(share|queue)\b/.test(topic) && topic.split("/").length <= 64) return topic;
    throw mismatch(`${name} ${quoted(topic)} is not a valid topic`);
  }
}

function scalarText(value: unknown, name: string, lengthMax: number): string {
  if (typeof value === "object") throw mismatch(`${name} is not text`);
  const text = textOf(value);
  if (text.length > lengthMax) throw mismatch(`${name} has more than ${lengthMax} characters`);
  return text;
}

/** One entity of a config. */
export interface Component {
  readonly key: string;
  /** Undefined if the config removes the entity, or describes none. @throws {CodecError} */
  read(): { readonly platform: string; readonly options: Options } | undefined;
}

/**
 * @param path The discovery topic without the prefix and `/config`.
 * @throws {CodecError | SyntaxError} if the config is malformed.
 */
export function componentsOf(path: string, text: string): readonly Component[] {
  if (text === "") return [];
  if (path.length > textLengthMax || !/^\w+(\/[\w-]+){1,2}$/.test(path)) {
    throw mismatch("the levels of a discovery topic may have only letters, digits, _ and -");
  }
  const config = new Options(JSON.parse(text), "the payload");
  const origin = config.get("origin");
  const isOwn = isObject(origin) && origin["name"] === "plexo";
  if (isOwn || config.size === 0 || config.isSet("migrate_discovery")) return [];
  const platform = path.slice(0, path.indexOf("/"));
  if (triggers.has(platform)) return [];
  if (platform !== "device") return [{ key: path, read: () => ({ platform, options: config }) }];
  const components = config.get("components");
  if (!isObject(components)) throw mismatch("components is not a JSON object");
  return Object.entries(components).map(([id, own]) => ({
    key: `${path}:${scalarText(id, "the id of a component", textLengthMax)}`,
    read: () => {
      const options = new Options(own, "the component", config);
      const given = options.text("platform");
      if (given === undefined) throw mismatch("platform is missing");
      return options.size === 1 || triggers.has(given) ? undefined : { platform: given, options };
    },
  }));
}
