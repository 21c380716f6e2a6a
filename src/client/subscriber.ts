/** A client's subscription: it decodes messages, and queues them while the handler is busy. */

import type { Impulse } from "../core/impulse.ts";
import type { Neuron } from "../core/neuron.ts";
import { completeQueueOptions } from "../core/queue.ts";
import type { Reactant, ReactOptions } from "../core/reactant.ts";
import type { Subscription } from "../core/subscription.ts";
import type { MessageHeader } from "../protocol/client/frames.ts";
import { type LinePayload, payloadBytes } from "../protocol/client/lines.ts";
import { changeOf } from "../protocol/kept/change-id.ts";
import { checkCount } from "../util/checks/ranges.ts";
import { Deque } from "../util/collections/deque.ts";
import { evictOldest } from "../util/collections/evict-oldest.ts";
import { TransportError } from "../util/errors.ts";
import { isThenable } from "../util/waiting/thenable.ts";
import type { Command, Connection } from "./connection.ts";
import { decode } from "./payload.ts";
import { register } from "./register.ts";
import { overheadBytes } from "./scheduler.ts";

const queueBytesMaxDefault = 67_108_864;
/** As many as a state has values. */
const changesMax = 100_000;

export function subscribe<T>(
  connection: Connection,
  neuron: Neuron<T>,
  reactant: Reactant<T>,
  {
    signal,
    kept,
    concurrency = 1,
    queue: queueOptions,
    queueBytesMax = queueBytesMaxDefault,
  }: ReactOptions,
): Subscription {
  checkCount("concurrency", concurrency);
  checkCount("queueBytesMax", queueBytesMax);
  const { limit, policy } = completeQueueOptions(queueOptions);
  // A client cannot slow a sender down, so with `block` only the bytes are limited.
  const countMax = policy === "block" ? Infinity : limit;
  const { scheduler } = connection;
  const queue = new Deque<Message>();
  const running = new Set<Promise<void>>();
  /** By author and key, the highest change that a handler with `kept` has got. */
  const highest = new Map<string, number>();
  let queuedBytes = 0;
  /** How many of the newest messages have a task in the scheduler. Older ones wait for the handler. */
  let scheduledCount = 0;
  let hasStarted = false;

  const failed = (cause: unknown): void => connection.listenerFailed(cause, neuron);

  /** Each connection begins with the fresh values, and one of them may be a command that has run. */
  function isRepeat({ change, key = "" }: MessageHeader): boolean {
    const named = kept && changeOf(change);
    if (!named) return false;
    const slot = `${named.author} ${key}`;
    if (named.number <= (highest.get(slot) ?? -1)) return true;
    highest.delete(slot);
    evictOldest(highest.set(slot, named.number), changesMax);
    return false;
  }

  function deliver(message: Message): void {
    if (isRepeat(message.header)) return;
    let value: T;
    try {
      value = decode(neuron, message.data);
    } catch (cause) {
      return connection.dropped("undecodable", neuron, cause);
    }
    try {
      // "as": see `Message`.
      const outcome = reactant(value, message as unknown as Impulse<T>);
      if (!isThenable(outcome)) return;
      const call: Promise<void> = Promise.resolve(outcome)
        .catch(failed)
        .then(() => {
          running.delete(call);
          resume();
        });
      running.add(call);
      trim();
    } catch (cause) {
      failed(cause);
    }
  }

  function deliverNext(): boolean {
    if (running.size >= concurrency || queue.length === 0) return false;
    const runningCount = running.size;
    deliver(take(true));
    if (running.size > runningCount) return concurrency > 1;
    resume();
    return false;
  }

  function resume(): void {
    if (queue.length > scheduledCount) scheduler.resume(deliverNext);
  }

  function deliverScheduled(): boolean {
    scheduledCount -= 1;
    return deliverNext();
  }

  function take(isOldest: boolean): Message {
    // "as": the callers have checked the length.
    const message = (isOldest ? queue.shift() : queue.pop()) as Message;
    queuedBytes -= message.data.length + overheadBytes;
    return message;
  }

  function enqueue(message: Message): void {
    queue.push(message);
    queuedBytes += message.data.length + overheadBytes;
    if (running.size >= concurrency) return trim();
    scheduledCount += 1;
    scheduler.add(deliverScheduled, message.data.length);
  }

  /** The queue's policy applies only while the handler is busy. */
  function trim(): void {
    if (running.size < concurrency) return;
    while (queue.length > (queuedBytes > queueBytesMax ? 1 : countMax)) {
      take(policy === "drop-oldest");
      connection.dropped("queue-full", neuron, new TransportError("the handler is too slow"));
      connection.countGap();
    }
  }

  const command: Omit<Command, "close"> = {
    start(id) {
      connection.hasMissedMessages ||= hasStarted;
      hasStarted = true;
      connection.send({ op: "subscribe", id, type: connection.typeId(neuron), kept });
    },
    receive(header, data = "") {
      if (header.op === "message") {
        enqueue(new Message(neuron, header, data));
      } else if (header.op === "gap") {
        const cause = new TransportError(
          "the server skips messages, such as those beyond its queue or size limit",
        );
        connection.dropped("lost", neuron, cause, header.count);
        connection.countGap();
      }
    },
    interrupt({ state }) {
      hasStarted ||= state === "reconnecting";
    },
    async drain() {
      await scheduler.caughtUp();
      while (running.size > 0 || queue.length > scheduledCount) {
        await Promise.all(running);
        await scheduler.caughtUp();
      }
    },
  };
  return register(connection, neuron, command, signal, (remove) => {
    remove();
    const count = queue.length;
    while (queue.length > 0) take(false);
    if (count > 0)
      connection.dropped("closed", neuron, new TransportError("the subscription has ended"), count);
  });
}

/** The members of an `Impulse` that a client knows. That class would add its routing code to every page. */
class Message {
  readonly neuron: Neuron;
  readonly header: MessageHeader;
  readonly data: LinePayload;

  constructor(neuron: Neuron, header: MessageHeader, data: LinePayload) {
    this.neuron = neuron;
    this.header = header;
    this.data = data;
  }

  get topic(): string {
    return this.neuron.name;
  }

  get key(): string | undefined {
    return this.header.key;
  }

  get sentAt(): Date | undefined {
    const { sentAtMs } = this.header;
    return sentAtMs === undefined ? undefined : new Date(sentAtMs);
  }

  get bytes(): Uint8Array {
    return payloadBytes(this.data);
  }
}
