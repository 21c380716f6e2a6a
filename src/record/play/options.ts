/** The arguments and the result of `play`. */

import { checkPattern, type TopicPattern } from "../../core/topic.ts";
import type { MonitorEvent } from "../../inspect/monitor/events.ts";
import { Plexus } from "../../plexus/plexus.ts";
import { hasFunctions, wrongArgument } from "../../util/checks/arguments.ts";
import { checkOptions, type OptionTable } from "../../util/checks/options.ts";
import { UsageError } from "../../util/errors.ts";
import type { Recording } from "../file/types.ts";

/** Options of `play`. */
export interface PlayOptions {
  /** 2 plays twice as fast. `Infinity` plays each message when the reactants have finished the previous one. Default: 1. */
  readonly speed?: number | undefined;
  /** Starts at this time, in milliseconds since 1970, with the kept values of that moment. */
  readonly fromMs?: number | undefined;
  /** Ends at this time, in milliseconds since 1970. */
  readonly toMs?: number | undefined;
  /** Repeats until `signal` is aborted. Each round starts with the kept values of its beginning. */
  readonly loop?: boolean | undefined;
  /** The topics and patterns to play. Default: all. */
  readonly topics?: readonly TopicPattern[] | undefined;
  /** Allows a plexus with transports to other processes, whose programs will act on the messages. */
  readonly live?: boolean | undefined;
  /** Also plays requests, replies, and plain messages of types that had a responder. */
  readonly requests?: boolean | undefined;
  /** Ends the replay. `play` then resolves with `isAborted: true`. */
  readonly signal?: AbortSignal | undefined;
  /**
   * Called after each event that is played; `type` events come up to three seconds early. If it
   * returns a promise, the replay waits for that.
   */
  readonly onEvent?: ((event: MonitorEvent) => unknown) | undefined;
}

/** What `play` has done, in all rounds together. */
export interface PlayResult {
  /** The messages that were sent, including requests and replies. */
  readonly sentCount: number;
  /** The kept values that were restored without a message, because they had been sent earlier. */
  readonly restoredCount: number;
  /** The messages that were not sent. */
  readonly leftOut: {
    /** Requests, and plain messages of types that had a responder; see the option `requests`. */
    readonly requestCount: number;
    readonly replyCount: number;
    /** Their topic is malformed, or the filters of the plexus or of all its transports exclude it. */
    readonly excludedCount: number;
  };
  /** The requests that were sent, and ended with an error or without a reply. */
  readonly failedRequestCount: number;
  /** The messages that the recording itself reports as lost in the played time. */
  readonly lostCount: number;
  /**
   * How often a replay at full speed went on after two seconds, although a reactant had not
   * finished. Unless it is 0, the results may depend on timing.
   */
  readonly overtakenCount: number;
  /** True if `signal` has ended the replay. */
  readonly isAborted: boolean;
}

const optionTable: OptionTable<PlayOptions> = {
  speed: "a number",
  fromMs: "a number",
  toMs: "a number",
  loop: "a boolean",
  topics: "an array",
  live: "a boolean",
  requests: "a boolean",
  signal: "an AbortSignal",
  onEvent: "a function",
};

/** @throws {UsageError} */
export function checkPlayArguments(
  recording: Pick<Recording, "events">,
  plexus: Plexus,
  options: PlayOptions,
): void {
  if (!hasFunctions(recording, ["events"])) {
    throw wrongArgument("the first argument of play", recording, "what openRecording resolves to");
  }
  if (!(plexus instanceof Plexus)) {
    throw wrongArgument("the second argument of play", plexus, "a Plexus");
  }
  checkOptions("play", options, optionTable);
  const { speed = 1, fromMs, toMs, topics } = options;
  if (!(speed > 0)) {
    throw new UsageError(`speed is ${speed}; give a number above 0`, { details: { speed } });
  }
  for (const [name, timeMs] of Object.entries({ fromMs, toMs })) {
    if (Number.isNaN(timeMs)) throw new UsageError(`${name} is NaN; give milliseconds since 1970`);
  }
  if (fromMs !== undefined && toMs !== undefined && fromMs > toMs) {
    throw new UsageError("fromMs is after toMs", { details: { fromMs, toMs } });
  }
  if (topics?.length === 0) {
    throw new UsageError("the option topics of play is empty; leave it out to play all");
  }
  for (const topic of topics ?? []) {
    if (typeof topic !== "string") throw wrongArgument("a topic given to play", topic, "a string");
    checkPattern(topic);
  }
}
