import fc from "fast-check";
import { describe, expect, test } from "vitest";
import { OrderedQueue } from "./ordered-queue.ts";

function queueOf(...letters: readonly number[]): OrderedQueue<number> {
  const queue = new OrderedQueue<number>("dev.plexo.Count.json");
  for (const letter of letters) queue.add(letter);
  return queue;
}

/** All that may go now. */
function going(queue: OrderedQueue<number>, isStrict = false): number[] {
  const gone: number[] = [];
  for (;;) {
    const next = queue.next(isStrict);
    if (next === undefined) return gone;
    gone.push(next);
  }
}

/** Of which the stream has taken one, so that it takes all. */
function freeQueueOf(...letters: readonly number[]): OrderedQueue<number> {
  const queue = queueOf(0, ...letters);
  queue.next(false);
  queue.remove(0, true);
  return queue;
}

test("the first message is sent alone, and the rest when the stream has it", () => {
  const queue = queueOf(1, 2, 3);
  expect(going(queue)).toEqual([1]);
  queue.remove(1, true);
  expect(going(queue)).toEqual([2, 3]);
});

test("with strict order, each message is sent when the stream has the previous one", () => {
  const queue = freeQueueOf(1, 2, 3);
  expect(going(queue, true)).toEqual([1]);
  queue.remove(1, true);
  expect(going(queue, true)).toEqual([2]);
});

test("messages that may be lost are sent again, the first one alone", () => {
  const queue = freeQueueOf(1, 2, 3);
  going(queue);
  queue.rewind();
  expect(going(queue)).toEqual([1]);
  queue.add(4);
  expect(going(queue)).toEqual([]);
  queue.remove(1, true);
  expect(going(queue)).toEqual([2, 3, 4]);
});

test("a temporarily refused message waits, and the others follow it one by one", () => {
  const queue = freeQueueOf(1, 2, 3);
  going(queue);
  expect(queue.hold()).toBe(true);
  // The stream had room for a later one.
  queue.remove(2, true);
  queue.rewind();
  expect(going(queue)).toEqual([]);
  queue.retry();
  expect(going(queue)).toEqual([1]);
  expect(queue.hold()).toBe(false);
  queue.retry();
  expect(going(queue)).toEqual([1]);
  queue.add(4);
  queue.remove(1, true);
  expect(going(queue)).toEqual([3]);
  queue.remove(3, true);
  expect(going(queue)).toEqual([4]);
});

test("after a message that was given up, the next one is also sent alone", () => {
  const queue = queueOf(1, 2, 3);
  going(queue);
  queue.remove(1, false);
  expect(going(queue)).toEqual([2]);
});

test("a message is late if it was the first one under way at two calls in a row", () => {
  const queue = freeQueueOf(1, 2);
  expect([queue.markAwaited(), queue.markAwaited()]).toEqual([false, false]);
  going(queue);
  expect([queue.markAwaited(), queue.markAwaited()]).toEqual([false, true]);
  queue.remove(1, true);
  expect([queue.markAwaited(), queue.markAwaited()]).toEqual([false, true]);
});

describe("the messages in a stream are in order", () => {
  /** A stream, what is on its way to it, and its answers, some of which are lost. */
  class World {
    readonly stream: number[] = [];
    readonly #queue = queueOf();
    readonly #isStrict: boolean;
    #onTheirWay: number[] = [];
    #count = 0;
    /** It has taken something on this connection. */
    #hasTaken = false;

    constructor(isStrict: boolean) {
      this.#isStrict = isStrict;
    }

    readonly events = {
      send: () => this.#queue.add(++this.#count),
      take: () => {
        const letter = this.#take();
        if (this.#awaits(letter)) this.#queue.remove(letter, true);
      },
      takeUnheard: () => void this.#take(),
      refuse: () => {
        // With strict order it may do so at any time.
        if (this.#hasTaken && !this.#isStrict) return;
        if (this.#awaits(this.#onTheirWay.shift())) this.#queue.hold();
      },
      retry: () => this.#queue.retry(),
      /** The connection is lost, with all that was on its way. */
      lose: () => {
        this.#onTheirWay = [];
        this.#hasTaken = false;
        this.#queue.rewind();
      },
      late: () => this.#queue.rewind(),
    };

    play(event: keyof World["events"]): void {
      this.events[event]();
      this.#onTheirWay.push(...going(this.#queue, this.#isStrict));
    }

    #take(): number | undefined {
      const letter = this.#onTheirWay.shift();
      if (letter === undefined) return undefined;
      this.#hasTaken = true;
      // It knows what it has already.
      if (!this.stream.includes(letter)) this.stream.push(letter);
      return letter;
    }

    #awaits(letter: number | undefined): letter is number {
      return letter !== undefined && this.#queue.messages.includes(letter);
    }
  }

  const kinds = Object.keys(new World(true).events) as (keyof World["events"])[];
  const events = fc.array(fc.constantFrom(...kinds, "send", "take"), {
    maxLength: 60,
    size: "max",
  });

  test.each([
    ["with strict order, whatever it refuses", true],
    ["else if it refuses nothing once it has taken something on a connection", false],
  ])("%s", (_, isStrict) => {
    fc.assert(
      fc.property(events, (played) => {
        const world = new World(isStrict);
        for (const event of played) world.play(event);
        expect(world.stream).toEqual([...world.stream].sort((one, other) => one - other));
      }),
      { numRuns: 300 },
    );
  });
});
