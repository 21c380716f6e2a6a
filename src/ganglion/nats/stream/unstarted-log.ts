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

  constructor(description = "") {
    const [title = "", entries = ""] = description.split(separator);
    this.#title = title;
    this.#ranges = [...entries.matchAll(/(\d+)(?:-(\d+))?\/(\d+)/g)].map(
      ([, first, last = first, deliveryCount]) => ({
        first: Number(first),
        last: Number(last),
        deliveryCount: Number(deliveryCount),
      }),
    );
  }

  /** How many earlier deliveries of a message were returned. */
  countBefore({ streamSequence, deliveryCount }: Delivery): number {
    const isEarlier = (range: Range): boolean =>
      range.first <= streamSequence &&
      streamSequence <= range.last &&
      range.deliveryCount < deliveryCount;
    return this.#ranges.filter(isEarlier).length;
  }

  has({ streamSequence, deliveryCount }: Delivery): boolean {
    return this.#ranges.some(
      (range) =>
        range.first <= streamSequence &&
        streamSequence <= range.last &&
        range.deliveryCount === deliveryCount,
    );
  }

  /**
   * The description with further entries.
   * @param ackFloor All messages up to this one are finished, and need no entry.
   */
  with(returned: readonly Delivery[], ackFloor: number): string {
    const kept = this.#ranges.filter(({ last }) => last > ackFloor);
    const entries = [...kept, ...rangesOf(returned)].map(
      ({ first, last, deliveryCount }) =>
        ` ${first}${last > first ? `-${last}` : ""}/${deliveryCount}`,
    );
    let length = this.#title.length + entries.join("").length;
    while (length > lengthMax && entries.length > 0) length -= entries.shift()?.length ?? 0;
    return `${this.#title}${separator}${entries.join("")}`;
  }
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
