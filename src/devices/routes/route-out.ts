/** `routeOut`: describes how the values of a neuron become messages on a device's topic. */

import { checkNeuron, type Neuron } from "../../core/neuron.ts";
import { wrongArgument } from "../../util/checks/arguments.ts";
import { isObject } from "../../util/checks/is-object.ts";
import { checkOptions } from "../../util/checks/options.ts";
import { UsageError } from "../../util/errors.ts";
import { synchronous, writePayload } from "./payload.ts";
import type { FieldOf, NoneOf } from "./route-in.ts";
import { type CaptureName, TopicTemplate } from "./topic-template.ts";

/** The options of an outgoing route. Without any, the payload is the whole value as JSON. */
export interface RouteOutOptions<T> {
  /**
   * Returns the payload: text and bytes are sent as they are, anything else as JSON. If it returns
   * undefined, the route publishes nothing.
   */
  readonly write?: ((value: T) => string | number | boolean | object | undefined) | undefined;
  /** The field that is sent as a bare payload. */
  readonly field?: (keyof T & string) | undefined;
}

type AnyOptions = RouteOutOptions<Readonly<Record<string, unknown>>>;

/** A route from a neuron to devices; see `routeOut`. */
export class OutgoingRoute {
  readonly neuron: Neuron;
  /** @internal */
  readonly template: TopicTemplate;
  readonly #options: AnyOptions;

  /** @internal */
  constructor(neuron: Neuron, topic: string, options: AnyOptions) {
    checkNeuron(neuron, "routeOut");
    const what = "the topic given to routeOut";
    this.template = new TopicTemplate(topic, what);
    if (this.template.hasWildcard) throw wrongArgument(what, topic, "a topic without +");
    if (isObject(options) && "retain" in options) {
      throw new UsageError(
        "routeOut has no option retain: a device would run a retained command at each reconnect",
      );
    }
    checkOptions<AnyOptions>("routeOut", options, { write: "a function", field: "a string" });
    if (options.write !== undefined && options.field !== undefined) {
      throw new UsageError("routeOut takes only one of the options write and field");
    }
    this.neuron = neuron;
    this.#options = { ...options };
  }

  /** @internal Returns undefined if the route skips the value. @throws if it cannot be sent. */
  messageOf(value: unknown): { readonly topic: string; readonly payload: Uint8Array } | undefined {
    const { write, field } = this.#options;
    const fields = isObject(value) ? value : {};
    let payload = field === undefined ? value : fields[field];
    // "as": the signature of `routeOut` has typed the argument.
    if (write !== undefined) payload = synchronous("write", write(value as never));
    if (payload === undefined) return undefined;
    return { topic: this.template.formatForPublishing(fields), payload: writePayload(payload) };
  }
}

/**
 * Publishes each message of a neuron on a device's own MQTT topic, at QoS 1 and never retained.
 * The captures in the topic are filled from the fields of the value.
 *
 * ```ts
 * routeOut(Chiller, "cmnd/{name}/POWER", { write: ({ isOn }) => (isOn ? "ON" : "OFF") });
 * ```
 * @throws {UsageError} if the topic or an option is invalid.
 */
export function routeOut<T, Topic extends string>(
  neuron: Neuron<T>,
  topic: Topic &
    NoInfer<
      NoneOf<
        Exclude<CaptureName<Topic>, FieldOf<T, string | number>>,
        "these captures are not string or number fields of the neuron"
      >
    >,
  options?: RouteOutOptions<NoInfer<T>>,
): OutgoingRoute;
export function routeOut(neuron: Neuron, topic: string, options: object = {}): OutgoingRoute {
  return new OutgoingRoute(neuron, topic, options);
}
