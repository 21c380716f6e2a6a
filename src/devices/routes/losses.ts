/** Counts the messages that routes drop, and reports them as incidents. */

import { type DropReason, failureIncident } from "../../core/incident.ts";
import type { Neuron } from "../../core/neuron.ts";
import { reportOmitted } from "../../core/omitted-members.ts";
import { TransportError } from "../../util/errors.ts";
import { because } from "../../util/text/failure-reason.ts";
import { onOneLine } from "../../util/text/one-line.ts";
import type { DeviceHost } from "../host.ts";
import type { Route } from "./route.ts";

const textLengthMax = 500;

export class Losses {
  readonly #host: DeviceHost;

  constructor(host: DeviceHost) {
    this.#host = host;
  }

  /** Counts a message whose loss is expected, without an incident. */
  count(reason: DropReason): void {
    this.#host.dropped(reason);
  }

  dropped(reason: DropReason, route: Route, topic: string, cause: unknown): void {
    const text = onOneLine(because(subject(route, topic), cause).slice(0, textLengthMax));
    const details = { topic, route: route.neuron.name };
    this.#host.dropped(reason, new TransportError(text, { cause, details }));
  }

  /** Reports the undeclared members that the neuron's codec has just omitted. */
  omitted(neuron: Neuron): void {
    reportOmitted(neuron, neuron.name, this.#host);
  }

  /** Reports a message that the plexus has accepted, and then counted as lost itself. */
  transmitFailed(route: Route, topic: string, cause: unknown): void {
    const incident = failureIncident("transmit-failed", onOneLine(subject(route, topic)), cause);
    this.#host.report({ ...incident, code: "route-failed", topic: route.neuron.name });
  }
}

function subject({ neuron }: Route, topic: string): string {
  return `the route between ${topic.slice(0, 200)} and ${neuron.name} failed`;
}
