/** Delivers the incidents of one ganglion to its listeners, its plexus, or the process. */

import type { Junction } from "../core/ganglion.ts";
import {
  failureIncident,
  type Incident,
  type IncidentListener,
  reportUnhandled,
  withSimilarTopic,
} from "../core/incident.ts";
import { Registration, type Subscription } from "../core/subscription.ts";
import type { StreamAddress } from "../io/address.ts";
import { callSafely } from "../util/waiting/call-safely.ts";
import { IncidentRateLimiter } from "./incident-rate-limiter.ts";

export class Incidents {
  readonly #rateLimiter = new IncidentRateLimiter((incident) => this.dispatch(incident, false));
  readonly #reporter = new IncidentReporter();
  readonly #junction: () => Junction | undefined;
  readonly #wanted: () => Iterable<string>;
  /** Receives all incidents, but does not count as a listener. */
  observer: ((incident: Incident) => void) | undefined;

  /**
   * @param junction Returns the enclosing plexus, if any.
   * @param wanted Returns the topics that have local reactants.
   */
  constructor(junction: () => Junction | undefined, wanted: () => Iterable<string>) {
    this.#junction = junction;
    this.#wanted = wanted;
  }

  subscribe(listener: IncidentListener): Subscription {
    return this.#reporter.subscribe(listener);
  }

  /** Reports an incident of this ganglion, within its rate limit. */
  report(incident: Incident, address: StreamAddress | undefined): void {
    this.#rateLimiter.report(incident, address);
  }

  /**
   * Delivers an incident that has passed the rate limit here or in an inner ganglion: to the
   * listeners of this ganglion and of its plexus, or else to the process.
   * @param isHandled True if a listener has already received the incident.
   */
  dispatch(reported: Incident, isHandled: boolean): void {
    // The outermost plexus knows the most subscriptions.
    const isOutermost = this.#junction() === undefined;
    const incident = isOutermost ? withSimilarTopic(reported, this.#wanted) : reported;
    this.observer?.(incident);
    const isHandledHere = this.#reporter.notify(incident) || isHandled;
    const junction = this.#junction();
    if (junction !== undefined) junction.passOn(incident, isHandledHere);
    else if (!isHandledHere) reportUnhandled(incident);
  }

  /** Reports the pending summaries, and removes all listeners. */
  end(): void {
    this.#rateLimiter.end();
    this.#reporter.end();
  }
}

// A listener that transmits can cause another incident, and so recurse without end.
const nestingMax = 8;

/** The incident listeners of one ganglion. */
export class IncidentReporter {
  // Copy on write: listeners may be added or removed while they are being called.
  #listeners: readonly IncidentListener[] = [];
  readonly #open = new Set<Registration>();
  #nesting = 0;

  /** A listener that is added twice is called twice, until one of its subscriptions ends. */
  subscribe(listener: IncidentListener): Subscription {
    this.#listeners = [...this.#listeners, listener];
    const registration: Registration = new Registration(() => {
      this.#open.delete(registration);
      this.#listeners = this.#listeners.toSpliced(this.#listeners.indexOf(listener), 1);
    });
    this.#open.add(registration);
    return registration;
  }

  /**
   * Calls every listener, even if an earlier one throws.
   * @returns False if no listener was called: there is none, or the listeners cause incidents
   *   recursively.
   */
  notify(incident: Incident): boolean {
    if (this.#listeners.length === 0 || this.#nesting >= nestingMax) return false;
    this.#nesting += 1;
    try {
      for (const listener of this.#listeners) notifySafely(listener, incident);
    } finally {
      // In `finally`, because `callSafely` itself throws on stack overflow.
      this.#nesting -= 1;
    }
    return true;
  }

  /** Ends all subscriptions. */
  end(): void {
    for (const registration of [...this.#open]) registration.unsubscribe();
  }
}

function notifySafely(listener: IncidentListener, incident: Incident): void {
  callSafely(
    () => listener(incident),
    (cause) => {
      const what = `a listener for incidents failed on "${incident.message}"`;
      reportUnhandled(failureIncident("reactant-failed", what, cause));
    },
  );
}
