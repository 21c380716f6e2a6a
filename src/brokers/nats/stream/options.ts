/** Validates the stream options and fills in their defaults. */
import type { ConsumerConfig } from "@nats-io/jetstream";
import { checkTopicPart } from "../../../core/topic.ts";
import { checkChoice } from "../../../util/checks/choice.ts";
import { checkCount, checkMilliseconds } from "../../../util/checks/ranges.ts";
import { UsageError } from "../../../util/errors.ts";
import type { NatsStreamOptions } from "../options.ts";

/** Where a new consumer begins, in the server's terms. */
export type StartPolicy = Pick<
  ConsumerConfig,
  "deliver_policy" | "opt_start_seq" | "opt_start_time"
>;

export interface CompleteStreamOptions {
  readonly name: string;
  /** Undefined for the domain of the connected server. */
  readonly domain: string | undefined;
  readonly service: string | undefined;
  readonly start: StartPolicy;
  readonly isStartGiven: boolean;
  readonly attemptsMax: number;
  readonly retryDelaysMs: readonly number[];
  readonly ackWaitMs: number;
  /** How many messages of a consumer this program may hold. */
  readonly inFlightMax: number;
  /** How many may be unacknowledged in all programs, including those that wait for a retry. */
  readonly ackPendingMax: number;
  /** Undefined if the stream decides. */
  readonly order: NatsStreamOptions["order"];
  /** The stream creation options that the user gave. "No limit" is encoded as the server does. */
  readonly given: Pick<
    NatsStreamOptions,
    "bytesMax" | "ageMsMax" | "replicas" | "keeps" | "whenFull"
  >;
}

const attemptsMaxDefault = 5;
const retryDelaysMsDefault = [1_000, 5_000, 30_000, 120_000];
const ackWaitMsDefault = 30_000;
const inFlightMaxDefault = 500;
const serviceAckPendingMaxDefault = 100_000;

/** @throws {UsageError} */
export function completeStreamOptions(options: NatsStreamOptions): CompleteStreamOptions {
  const { name, domain, service, order, keeps, whenFull, bytesMax, ageMsMax, replicas } = options;
  checkName("stream", name);
  if (domain !== undefined) checkTopicPart(domain, "domain");
  if (service !== undefined) checkName("service", service);
  if (order !== undefined) checkChoice("order", order, ["strict", "loose"]);
  if (keeps !== undefined) checkChoice("keeps", keeps, ["limits", "interest"]);
  if (whenFull !== undefined) checkChoice("whenFull", whenFull, ["drop-oldest", "block"]);
  if (bytesMax !== undefined) checkCount("bytesMax", bytesMax);
  if (ageMsMax !== undefined) checkMilliseconds("ageMsMax", ageMsMax);
  if (replicas !== undefined) checkFinite("replicas", checkCount("replicas", replicas));
  const retryDelaysMs = options.retryDelaysMs ?? retryDelaysMsDefault;
  for (const delayMs of retryDelaysMs) {
    checkFinite("retryDelaysMs", checkMilliseconds("retryDelaysMs", delayMs));
  }
  const ackWaitMs = checkCount("ackWaitMs", options.ackWaitMs ?? ackWaitMsDefault, 100);
  const inFlightMax = checkCount("inFlightMax", options.inFlightMax ?? inFlightMaxDefault);
  return {
    name,
    domain,
    service,
    start: startOf(options.from ?? "new"),
    isStartGiven: options.from !== undefined,
    attemptsMax: checkCount("attemptsMax", options.attemptsMax ?? attemptsMaxDefault),
    retryDelaysMs,
    ackWaitMs: checkFinite("ackWaitMs", ackWaitMs),
    inFlightMax: checkFinite("inFlightMax", inFlightMax),
    ackPendingMax:
      service === undefined ? inFlightMax : (options.inFlightMax ?? serviceAckPendingMaxDefault),
    order,
    given: {
      bytesMax: bytesMax === Number.POSITIVE_INFINITY ? -1 : bytesMax,
      ageMsMax: ageMsMax === Number.POSITIVE_INFINITY ? 0 : ageMsMax,
      replicas,
      keeps,
      whenFull,
    },
  };
}

/** @throws {UsageError} if `value` is infinite, which the JSON for the server cannot express. */
function checkFinite(name: string, value: number): number {
  if (value !== Number.POSITIVE_INFINITY) return value;
  throw new UsageError(`${name} is ${value}; give a finite number`, { details: { [name]: value } });
}

/** Checks a stream or consumer name, which becomes a subject token and a folder on the server. */
function checkName(what: string, name: string): void {
  checkTopicPart(name, `name of a ${what}`);
  if (!/[/\\]/.test(name)) return;
  throw new UsageError(`name of a ${what} ${JSON.stringify(name)} has a slash in it`, {
    details: { name },
  });
}

function startOf(from: string): StartPolicy {
  switch (from) {
    case "new":
      return { deliver_policy: "new" };
    case "all":
      return { deliver_policy: "all" };
    case "last":
      return { deliver_policy: "last_per_subject" };
    default:
  }
  if (/^[1-9]\d{0,15}$/.test(from)) {
    return { deliver_policy: "by_start_sequence", opt_start_seq: Number(from) };
  }
  const time = /^\d{4}-\d\d-\d\d/.test(from) ? Date.parse(from) : Number.NaN;
  if (!Number.isNaN(time)) {
    return { deliver_policy: "by_start_time", opt_start_time: new Date(time).toISOString() };
  }
  throw new UsageError(
    `from is ${JSON.stringify(from)}; give new, all, last, a time such as 2026-12-18T19:00:00Z, or a sequence number`,
    { details: { from } },
  );
}
