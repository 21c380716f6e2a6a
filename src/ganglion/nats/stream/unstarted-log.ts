/**
 * Records the deliveries that workers have returned without starting the job, so that they use up no
 * attempt. The server counts every delivery, and the next one may go to any worker.
 *
 * The record is in the consumer's description, as in `plexo: TOPIC; unstarted: 17-25/1 31/2`: ranges of
 * stream sequence numbers, each with the number of the delivery. It thus needs no further stream, and
 * lasts as long as the consumer. If an entry is missing, because the description is full or the worker
 * may not update the consumer, that delivery counts as an attempt.
 */
import type { DeliveryInfo } from "./stored-message.ts";

type Delivery = Pick<DeliveryInfo, "streamSequence" | "deliveryCount">;

interface Range {
  readonly first: number;
  last: number;
  readonly deliveryCount: number;
}

const separator = "; unstarted:";
/** The server takes 4,096 bytes. */
const lengthMax = 3_500;

export class UnstartedLog {
  readonly #title: string;
  readonly #ranges: readonly Range[];

  constructor(title = "", ranges: readonly Range[] = []) {
    this.#title = title;
    this.#ranges = ranges;
  }

  static parse(description = ""): UnstartedLog {
    const [title = "", entries = ""] = description.split(separator);
    const ranges = [...entries.matchAll(/(\d+)(?:-(\d+))?\/(\d+)/g)].map(
      ([, first, last = first, deliveryCount]) => ({
        first: Number(first),
        last: Number(last),
        deliveryCount: Number(deliveryCount),
      }),
    );
    return new UnstartedLog(title, ranges);
  }

  static of(returned: readonly Delivery[]): UnstartedLog {
    return new UnstartedLog("", rangesOf(returned));
  }

  get description(): string {
    return `${this.#title}${separator}${this.#ranges.map(entryOf).join("")}`;
  }

  /** How many earlier deliveries of a message were returned. */
  countBefore({ streamSequence, deliveryCount }: Delivery): number {
    const isEarlier = (range: Range): boolean =>
      range.first <= streamSequence &&
      streamSequence <= range.last &&
      range.deliveryCount < deliveryCount;
    return this.#ranges.filter(isEarlier).length;
  }

  includes(other: UnstartedLog): boolean {
    const entries = new Set(this.#ranges.map(entryOf));
    return other.#ranges.every((range) => entries.has(entryOf(range)));
  }

  /**
   * This log with the entries of another. If they do not fit, those of the oldest messages go, so
   * that all workers keep the same ones.
   * @param ackFloor All messages up to this one are finished, and need no entry.
   */
  with(other: UnstartedLog, ackFloor = 0): UnstartedLog {
    const byEntry = new Map(
      [...this.#ranges, ...other.#ranges].map((each) => [entryOf(each), each]),
    );
    const newestFirst = [...byEntry.values()]
      .filter(({ last }) => last > ackFloor)
      .toSorted((a, b) => b.first - a.first || b.deliveryCount - a.deliveryCount);
    const kept: Range[] = [];
    let length = this.#title.length;
    for (const range of newestFirst) {
      length += entryOf(range).length;
      if (length > lengthMax) break;
      kept.push(range);
    }
    return new UnstartedLog(this.#title, kept.toReversed());
  }
}

function entryOf({ first, last, deliveryCount }: Range): string {
  return ` ${first}${last > first ? `-${last}` : ""}/${deliveryCount}`;
}

function rangesOf(deliveries: readonly Delivery[]): Range[] {
  const ranges: Range[] = [];
  for (const { streamSequence, deliveryCount } of deliveries) {
    const range = ranges.at(-1);
    if (range?.last === streamSequence - 1 && range.deliveryCount === deliveryCount)
      range.last += 1;
    else ranges.push({ first: streamSequence, last: streamSequence, deliveryCount });
  }
  return ranges;
}
