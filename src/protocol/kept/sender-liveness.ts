/**
 * Whether a sender is alive, as a subscriber sees it. Nothing here depends on a topic.
 *
 * | state | meaning | at its deadline |
 * | --- | --- | --- |
 * | `alive` | it has been heard in time | `overdue`, or `covered` |
 * | `covered` | a WebSocket server withholds its heartbeats | checked again |
 * | `cut-off` | its connection has closed, and it has not been heard since | `overdue` |
 * | `overdue` | its time is up, but its messages may be waiting here unread | `stale` |
 * | `stale` | its values are stale | it is forgotten, once it has no values |
 */
import { TransitTime } from "./transit-time.ts";
import type { SenderStaleReason } from "./viewed-value.ts";

/** The heartbeat interval while few topics have subscribers. */
export const beatMsMin = 1_000;
/** The upper bound on the heartbeat interval that a sender may announce. */
const beatMsMax = 90_000;
/** A sender that misses this many heartbeats is considered stale. */
const beatsMissedMax = 3.5;
/** How long a sender may be silent if it has not announced its interval. */
export const silenceMsMax: number = beatsMissedMax * beatMsMin;
/** A sender whose connection has closed is considered stale after this many heartbeat intervals. */
const lostBeats = 1.5;
/** How long messages from a departed sender may still be in flight. */
export const rememberedMs = 300_000;
/** The time allowed for reading the backlog. */
const graceMs = 100;
const coverCheckMs = 250;

export type Liveness =
  | { readonly name: "alive" | "covered" | "cut-off"; readonly deadlineMs: number }
  | {
      readonly name: "overdue" | "stale";
      readonly deadlineMs: number;
      readonly reason: SenderStaleReason;
    };

export type LivenessEvent =
  /** A heartbeat has arrived in time. */
  | { readonly kind: "heartbeat" }
  /** A snapshot has arrived, or a message of a sender that has nothing else to show that it lives. */
  | { readonly kind: "sign" }
  /** An ordinary message has arrived. It may come from a local queue. */
  | { readonly kind: "message" }
  | { readonly kind: "close-notice" }
  /** A connection towards the sender has closed. It may reappear on another route. */
  | { readonly kind: "route-lost" }
  /** The same, and all plexuses have been asked to reply. */
  | { readonly kind: "probed" }
  /** All other plexuses have replied. */
  | { readonly kind: "unreachable" }
  /** It has returned after a silence, but with a backlog. */
  | { readonly kind: "backlog" }
  | DeadlineEvent;

interface DeadlineEvent {
  readonly kind: "deadline";
  /** True while a server withholds its heartbeats. */
  readonly isCovered: boolean;
  /** True while the subscriber does not read. */
  readonly isPaused: boolean;
  /** True if its last heartbeat was too long on its way. */
  readonly isLate: boolean;
}

/** The transition function. */
function nextLiveness(
  state: Liveness,
  event: LivenessEvent,
  nowMs: number,
  intervalMs: number,
): Liveness {
  switch (event.kind) {
    case "heartbeat":
      return alive(nowMs, intervalMs);
    case "sign":
      return hasClosed(state) ? state : alive(nowMs, intervalMs);
    case "message":
      return hasClosed(state) || isCutOff(state) ? state : alive(nowMs, intervalMs);
    case "close-notice":
      return stale("closed", nowMs);
    case "route-lost":
      return withoutRoute(state, nowMs + lostBeats * intervalMs);
    case "probed":
      return cutOff(withoutRoute(state, nowMs + lostBeats * intervalMs));
    case "unreachable":
      return isCutOff(state) && state.name !== "stale" ? stale("connection-lost", nowMs) : state;
    case "backlog":
      return stale("delayed", nowMs);
    case "deadline":
      return afterDeadline(state, event, nowMs, intervalMs);
    default:
      return event satisfies never;
  }
}

function alive(nowMs: number, intervalMs: number): Liveness {
  return { name: "alive", deadlineMs: nowMs + beatsMissedMax * intervalMs };
}

function stale(reason: SenderStaleReason, nowMs: number): Liveness {
  return { name: "stale", deadlineMs: nowMs + rememberedMs, reason };
}

function withoutRoute(state: Liveness, deadlineMs: number): Liveness {
  if (state.name === "stale") return state;
  if (state.name === "covered") return { name: "alive", deadlineMs };
  return { ...state, deadlineMs: Math.min(state.deadlineMs, deadlineMs) };
}

function cutOff(state: Liveness): Liveness {
  if (state.name === "stale") return state;
  if (state.name === "overdue") return { ...state, reason: "connection-lost" };
  return { name: "cut-off", deadlineMs: state.deadlineMs };
}

function afterDeadline(
  state: Liveness,
  { isCovered, isPaused, isLate }: DeadlineEvent,
  nowMs: number,
  intervalMs: number,
): Liveness {
  if (state.name === "stale") return state;
  if (isCovered && !isLate) return { name: "covered", deadlineMs: nowMs + coverCheckMs };
  if (isPaused && !isLate) {
    return { name: isCutOff(state) ? "cut-off" : "alive", deadlineMs: nowMs + intervalMs };
  }
  const reason = isCutOff(state) ? "connection-lost" : isLate ? "delayed" : "silent";
  if (state.name === "overdue") return stale(reason, nowMs);
  return { name: "overdue", deadlineMs: nowMs + graceMs, reason };
}

function hasClosed(state: Liveness): boolean {
  return state.name === "stale" && state.reason === "closed";
}

function isCutOff(state: Liveness): boolean {
  return state.name === "cut-off" || ("reason" in state && state.reason === "connection-lost");
}

/** `clock` if a heartbeat has seemed late, and has turned out to come from a wrong clock. */
export type Punctuality = "timely" | "late" | "clock";

/** The state of one sender, and what its heartbeats have shown about it. */
export class SenderLiveness {
  /** True once it has sent a heartbeat. A sender that does not keep the type sends none. */
  sendsHeartbeats = false;
  /** Its heartbeat interval; the default until it announces one. */
  intervalMs: number = beatMsMin;
  #state: Liveness = { name: "alive", deadlineMs: Number.POSITIVE_INFINITY };
  #firstHeardMs: number | undefined;
  /** Undefined unless its last heartbeat had a time. */
  #transitTime: TransitTime | undefined;
  #isLate = false;

  get state(): Liveness {
    return this.#state;
  }

  get isStale(): boolean {
    return this.#state.name === "stale";
  }

  get hasClosed(): boolean {
    return hasClosed(this.#state);
  }

  get isCutOff(): boolean {
    return isCutOff(this.#state);
  }

  /** True if its last heartbeat was too long on its way. */
  get isLate(): boolean {
    return this.#isLate;
  }

  /** How long it may be silent, and how long a heartbeat may be on its way. */
  get silenceMs(): number {
    return beatsMissedMax * this.intervalMs;
  }

  /** True if it has only just appeared, and has sent no heartbeat yet. */
  isNew(nowMs: number): boolean {
    const heardMs = this.#firstHeardMs;
    return !this.sendsHeartbeats && heardMs !== undefined && nowMs < heardMs + beatMsMin;
  }

  handle(event: LivenessEvent, nowMs: number): void {
    const isArrival =
      event.kind === "heartbeat" || event.kind === "sign" || event.kind === "message";
    // What arrives late proves nothing, but a new sender needs a deadline.
    if (isArrival && this.#isLate && this.#firstHeardMs !== undefined) return;
    if (isArrival) this.#firstHeardMs ??= nowMs;
    this.#state = nextLiveness(this.#state, event, nowMs, this.intervalMs);
  }

  /**
   * Takes the interval and the time from a heartbeat.
   * @param apparentMs The local wall clock minus the time in the heartbeat, if that has one.
   * @param atMs By a monotonic clock that runs while the process is paused.
   */
  measureHeartbeat(intervalMs: number, apparentMs: number | undefined, atMs: number): Punctuality {
    this.sendsHeartbeats = true;
    this.intervalMs = Math.min(intervalMs, beatMsMax);
    this.#isLate = false;
    if (apparentMs === undefined) {
      this.#transitTime = undefined;
      return "timely";
    }
    this.#transitTime ??= new TransitTime();
    const seemsLate = this.#transitTime.of(apparentMs) > this.silenceMs;
    this.#isLate = this.#transitTime.measure(apparentMs, atMs) > this.silenceMs;
    if (this.#isLate) return "late";
    return seemsLate ? "clock" : "timely";
  }

  /**
   * After a silence, the first messages may be a backlog. A late one counts until the next heartbeat.
   * @returns True if the message is late.
   */
  measureMessage(apparentMs: number): boolean {
    const isLate = (this.#transitTime?.of(apparentMs) ?? 0) > this.silenceMs;
    this.#isLate ||= isLate;
    return isLate;
  }

  /** It has replied to a probe that was sent at this time, so all that follows was sent later. */
  probeAnswered(probedMs: number): void {
    this.#transitTime ??= new TransitTime();
    this.#transitTime.probedMs = probedMs;
  }
}
