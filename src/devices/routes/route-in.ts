/** `routeIn`: describes how the messages of a device's topic become the values of a neuron. */

import type { StandardSchemaV1 } from "@standard-schema/spec";
import { checkNeuron, type Neuron } from "../../core/neuron.ts";
import { wrongArgument } from "../../util/checks/arguments.ts";
import { isObject } from "../../util/checks/is-object.ts";
import { checkOptions } from "../../util/checks/options.ts";
import { checkCount, checkRange } from "../../util/checks/ranges.ts";
import { UsageError } from "../../util/errors.ts";
import { synchronous } from "./payload.ts";
import { type CaptureName, type Captures, TopicTemplate } from "./topic-template.ts";

/** The topic on which a device reports whether it is online, usually with its last will. */
export interface RoutePresence {
  /** May use the captures of the route's topic. */
  readonly topic: string;
  /** The payload that means online, or a function that decides. Any other means offline. */
  readonly online: string | number | boolean | ((payload: unknown) => boolean);
}

/** The options that every incoming route has. */
export interface RouteInOptions<T, Gather extends string = string> {
  /** Joins the messages whose topics differ only in this capture into one payload: an object. */
  readonly gather?: Gather | undefined;
  /** A gathered burst ends after this long without a message. Default: 1,000. */
  readonly quietMs?: number | undefined;
  /** A key becomes stale when its device goes offline. */
  readonly presence?: RoutePresence | undefined;
  /**
   * A key becomes stale when it has not been updated for this long; `Infinity` sets no limit.
   * Default: two hours for a value with a number, unless its type is durable or has `staleAfterMs`.
   */
  readonly staleAfterMs?: number | ((value: T) => number) | undefined;
  /** The route adds no key while all routes of the ganglion hold this many. Default: 5,000. */
  readonly keysMax?: number | undefined;
}

/** Converts a payload. `text` is the payload before parsing; it is empty for a gathered burst. */
type Read<Payload, Topic extends string, Gather extends string, Result> = (
  payload: unknown extends Payload
    ? [Gather] extends [never]
      ? unknown
      : Readonly<Record<string, unknown>>
    : Payload,
  captures: Omit<Captures<Topic>, Gather>,
  text: string,
) => Result | undefined;

/** The options of a route with a function that converts the payload. */
type ReadOptions<T, Payload, Topic extends string, Gather extends string> = {
  /** A Standard Schema. Payloads that it rejects are skipped. */
  readonly payload?: StandardSchemaV1<unknown, Payload> | undefined;
  readonly field?: undefined;
} & (
  | {
      /** Returns the value, or undefined to skip the message. */
      readonly read: Read<NoInfer<Payload>, Topic, NoInfer<Gather>, T>;
      readonly readAll?: undefined;
    }
  | {
      /** Returns any number of values, such as one for each sensor of the device. */
      readonly readAll: Read<NoInfer<Payload>, Topic, NoInfer<Gather>, readonly T[]>;
      readonly read?: undefined;
    }
);

/** The options of a route whose payload is the value, or one field of it. */
interface FieldOptions<Field> {
  /** A Standard Schema. Payloads that it rejects are skipped. */
  readonly payload?: StandardSchemaV1 | undefined;
  /** The field that a bare payload, such as `21.5`, becomes. */
  readonly field?: Field | undefined;
  readonly read?: undefined;
  readonly readAll?: undefined;
}

/** The names of the fields of `T` whose type is within `Type`. */
export type FieldOf<T, Type> = {
  [Name in keyof T]-?: NonNullable<T[Name]> extends Type ? Name : never;
}[keyof T];

type RequiredField<T> = {
  [Name in keyof T]-?: undefined extends T[Name] ? never : Name;
}[keyof T];

/** `unknown` if there are no `Names`. Otherwise a type that no topic has, and that names them. */
export type NoneOf<Names, Problem extends string> = [Names] extends [never]
  ? unknown
  : string extends Names
    ? unknown
    : Readonly<Record<Problem, Names>>;

type Fitting<T, Names, Field> = NoneOf<
  Exclude<Names, FieldOf<T, string>>,
  "these captures are not string fields of the neuron"
> &
  ([Field] extends [never]
    ? unknown
    : NoneOf<Exclude<RequiredField<T>, Names | Field>, "these fields need a capture">);

interface AnyOptions extends RouteInOptions<never> {
  readonly payload?: StandardSchemaV1 | undefined;
  readonly field?: string | undefined;
  readonly read?: ((payload: never, captures: never, text: string) => unknown) | undefined;
  readonly readAll?: ((payload: never, captures: never, text: string) => unknown) | undefined;
}

const valuesPerMessageMax = 1_000;

/** A route from devices to a neuron; see `routeIn`. */
export class IncomingRoute {
  readonly neuron: Neuron;
  /** @internal */
  readonly template: TopicTemplate;
  /** @internal */
  readonly presence: (RoutePresence & { readonly template: TopicTemplate }) | undefined;
  /** @internal */
  readonly gather: string | undefined;
  /** @internal */
  readonly quietMs: number;
  /** @internal */
  readonly keysMax: number;
  /** @internal True if only the codec can tell whether a payload is meant for this route. */
  readonly isFilteredByCodec: boolean;
  readonly #options: AnyOptions;

  /** @internal */
  constructor(topic: string, neuron: Neuron, options: AnyOptions) {
    this.template = new TopicTemplate(topic, "the topic given to routeIn");
    checkNeuron(neuron, "routeIn");
    checkRouteOptions(options, this.template, neuron);
    const { gather, quietMs = 1_000, keysMax = 5_000, presence, payload } = options;
    this.neuron = neuron;
    this.gather = gather;
    this.quietMs = checkRange("quietMs", quietMs, 1, 3_600_000);
    this.keysMax = checkCount("keysMax", keysMax);
    const names = this.template.names.filter((name) => name !== gather);
    this.presence = presence && { ...presence, template: presenceTemplate(presence, names) };
    this.isFilteredByCodec =
      (payload ?? options.read ?? options.readAll ?? options.field ?? gather) === undefined;
    this.#options = { ...options };
  }

  /** @internal True if `valuesOf` returns the device's data, which the neuron's schema converts. */
  get givesRawData(): boolean {
    return (this.#options.read ?? this.#options.readAll) === undefined;
  }

  /** @internal Returns no value if the payload is skipped. @throws what the options throw. */
  valuesOf(given: unknown, captures: Captures, text: string): readonly unknown[] {
    const { payload: schema, read, readAll, field } = this.#options;
    let payload = given;
    if (schema !== undefined) {
      const result = synchronous("the payload schema", schema["~standard"].validate(given));
      if (result.issues !== undefined) return [];
      payload = result.value;
    }
    // "as": the signatures of `routeIn` have typed these arguments.
    const args = [payload as never, captures as never, text] as const;
    if (read !== undefined) {
      const value = synchronous("read", read(...args));
      return value === undefined ? [] : [value];
    }
    if (readAll !== undefined) return checkValues(synchronous("readAll", readAll(...args)) ?? []);
    if (field !== undefined) return [{ ...captures, [field]: payload }];
    if (Object.keys(captures).length === 0) return [payload];
    // Captures win, so that a device cannot overwrite the key of another.
    return isObject(payload) ? [{ ...payload, ...captures }] : [];
  }

  /** @internal @throws what the option throws, or a `UsageError` for its result. */
  staleAfterMsOf(value: unknown): number | undefined {
    const { staleAfterMs } = this.#options;
    if (typeof staleAfterMs !== "function") return staleAfterMs;
    // "as": `value` is a value of the neuron.
    const result = synchronous("staleAfterMs", staleAfterMs(value as never));
    if (result > 0) return result;
    throw wrongArgument("the result of staleAfterMs", result, "milliseconds, above 0");
  }
}

/**
 * Routes the messages of a device's own MQTT topic to a neuron. Captures in the topic become
 * fields of the value: `{name}` within one level, or `{...name}` for several levels. The payload
 * is a JSON object with the other fields, or a bare value for `field`.
 *
 * ```ts
 * routeIn("{tank}/sensor/temperature/state", Temperature, { field: "celsius" });
 * ```
 * @throws {UsageError} if the topic or an option is invalid.
 */
export function routeIn<
  Topic extends string,
  T,
  Field extends keyof T & string = never,
  Gather extends CaptureName<Topic> = never,
>(
  topic: Topic & NoInfer<Fitting<T, Exclude<CaptureName<Topic>, Gather>, Field>>,
  neuron: Neuron<T>,
  options?: RouteInOptions<NoInfer<T>, Gather> & FieldOptions<Field>,
): IncomingRoute;
/**
 * Routes the messages of a device's own MQTT topic to a neuron, with a function that converts the
 * payload and the captures.
 *
 * ```ts
 * routeIn("tele/{tank}/SENSOR", Temperature, {
 *   payload: z.object({ DS18B20: z.object({ Temperature: z.number() }) }),
 *   read: ({ DS18B20 }, { tank }) => ({ tank, celsius: DS18B20.Temperature }),
 * });
 * ```
 * @throws {UsageError} if the topic or an option is invalid.
 */
export function routeIn<
  Topic extends string,
  T,
  Payload = unknown,
  Gather extends CaptureName<Topic> = never,
>(
  topic: Topic,
  neuron: Neuron<T>,
  options: RouteInOptions<NoInfer<T>, Gather> &
    ReadOptions<NoInfer<T>, Payload, NoInfer<Topic>, Gather>,
): IncomingRoute;
export function routeIn(topic: string, neuron: Neuron, options: AnyOptions = {}): IncomingRoute {
  return new IncomingRoute(topic, neuron, options);
}

function checkValues(values: unknown): readonly unknown[] {
  if (!Array.isArray(values)) throw wrongArgument("the result of readAll", values, "an array");
  if (values.length <= valuesPerMessageMax) return values;
  throw new UsageError(`readAll returned more than ${valuesPerMessageMax} values`);
}

function checkRouteOptions(options: AnyOptions, template: TopicTemplate, neuron: Neuron): void {
  const given: unknown = options;
  if (!isObject(given))
    throw wrongArgument("what was given to routeIn as options", given, "an object");
  const { payload, staleAfterMs, presence, gather, quietMs, read, readAll, field } = options;
  // The table allows one type per option. A schema may be a function, and so may `staleAfterMs`.
  const isFunction = typeof staleAfterMs === "function";
  const plain = { ...options, payload: undefined, ...(isFunction && { staleAfterMs: undefined }) };
  checkOptions<Record<string, never>>("routeIn", plain as never, {
    payload: "an object",
    read: "a function",
    readAll: "a function",
    field: "a string",
    gather: "a string",
    quietMs: "a number",
    presence: "an object",
    staleAfterMs: "a number",
    keysMax: "a number",
  });
  if (payload !== undefined && typeof payload?.["~standard"]?.validate !== "function") {
    throw wrongArgument("the option payload of routeIn", payload, "a Standard Schema");
  }
  if ([read, readAll, field].filter((each) => each !== undefined).length > 1) {
    throw new UsageError("routeIn takes only one of the options read, readAll and field");
  }
  if (gather !== undefined && !template.names.includes(gather)) {
    throw wrongArgument("the option gather of routeIn", gather, `a capture of ${template.text}`);
  }
  if (gather === undefined && quietMs !== undefined) {
    throw new UsageError("the option quietMs of routeIn applies to bursts; add gather");
  }
  if (typeof staleAfterMs === "number") checkCount("staleAfterMs", staleAfterMs);
  if (!neuron.isKept && (presence ?? staleAfterMs) !== undefined) {
    const option = presence === undefined ? "staleAfterMs" : "presence";
    const text = `the option ${option} of routeIn applies to kept values; add keep to ${neuron.name}`;
    throw new UsageError(text, { details: { option } });
  }
}

function presenceTemplate(presence: RoutePresence, names: readonly string[]): TopicTemplate {
  const { topic, online } = presence;
  const what = "the presence topic given to routeIn";
  const template = new TopicTemplate(topic, what);
  if (template.hasWildcard || template.names.some((name) => !names.includes(name))) {
    const captures = names.map((name) => `{${name}}`).join(", ") || "none";
    throw wrongArgument(
      what,
      topic,
      `a topic without +, and with the route's captures: ${captures}`,
    );
  }
  if (!["string", "number", "boolean", "function"].includes(typeof online)) {
    throw wrongArgument("presence.online", online, 'a payload such as "Online", or a function');
  }
  return template;
}
