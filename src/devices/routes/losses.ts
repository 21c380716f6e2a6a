/** Counts the messages that routes drop, and reports a sample of them as incidents. */

import { type DropReason, failureIncident } from "../../core/incident.ts";
import type { Neuron } from "../../core/neuron.ts";
import { reportOmitted } from "../../core/omitted-members.ts";
import type { Clock } from "../../io/clock.ts";
import { TransportError } from "../../util/errors.ts";
import { because } from "../../util/text/failure-reason.ts";
import { onOneLine } from "../../util/text/one-line.ts";
import type { DeviceHost } from "../host.ts";
import type { Route } from "./route.ts";

/** A flooding device must not flood the log. */
const reportIntervalMs = 10_000;
const reportsPerIntervalMax = 5;
const textLengthMax = 500;

export class Losses {
  readonly #host: DeviceHost;
  readonly #clock: Clock;
  /** When each route last reported each reason, oldest first. */
  readonly #reportedAtMs = new Map<Route, Map<string, readonly number[]>>();

  constructor(host: DeviceHost, clock: Clock) {
    this.#host = host;
    this.#clock = clock;
  }

  /** Counts a message whose loss is expected, without an incident. */
  count(reason: DropReason): void {
    this.#host.dropped(reason);
  }

  dropped(reason: DropReason, route: Route, topic: string, cause: unknown): void {
    if (!this.#isDue(route, reason)) {
      this.#host.dropped(reason);
      return;
    }
    const text = onOneLine(because(subject(route, topic), cause).slice(0, textLengthMax));
    this.#host.dropped(reason, new TransportError(text, { cause, details: { topic } }));
  }

  /** Reports the undeclared members that the neuron's codec has just omitted. */
  omitted(neuron: Neuron): void {
    reportOmitted(neuron, neuron.name, this.#host);
  }

  /** Reports a message that the plexus has accepted, and then counted as lost itself. */
  transmitFailed(route: Route, topic: string, cause: unknown): void {
    if (!this.#isDue(route, "transmit-failed")) return;
    this.#host.report(failureIncident("transmit-failed", onOneLine(subject(route, topic)), cause));
  }

  #isDue(route: Route, kind: string): boolean {
    const times = this.#reportedAtMs.get(route) ?? new Map<string, readonly number[]>();
    const nowMs = this.#clock.nowMs();
    const recent = (times.get(kind) ?? []).filter((atMs) => nowMs - atMs < reportIntervalMs);
    if (recent.length >= reportsPerIntervalMax) return false;
    this.#reportedAtMs.set(route, times.set(kind, [...recent, nowMs]));
    return true;
  }
}

function subject({ neuron }: Route, topic: string): string {
  return `the route between ${topic.slice(0, 200)} and ${neuron.name} failed`;
}
