/** A client's subscription: it decodes messages, and queues them while the handler is busy. */

import type { Impulse } from "../core/impulse.ts";
import type { Neuron } from "../core/neuron.ts";
import { completeQueueOptions } from "../core/queue.ts";
import type { Reactant, ReactOptions } from "../core/reactant.ts";
import type { Subscription } from "../core/subscription.ts";
import type { MessageHeader } from "../protocol/client/frames.ts";
import { payloadBytes } from "../protocol/client/lines.ts";
import { checkCount } from "../util/checks/ranges.ts";
import { TransportError } from "../util/errors.ts";
import { isThenable } from "../util/waiting/thenable.ts";
import type { Command, Connection } from "./connection.ts";
import { decode } from "./payload.ts";
import { register } from "./register.ts";

const queueBytesMaxDefault = 67_108_864;
/** The memory of a queued message beside its payload. */
const overheadBytes = 256;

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
  const queue: Message[] = [];
  const running = new Set<Promise<void>>();
  let queuedBytes = 0;
  let hasStarted = false;

  const failed = (cause: unknown): void => connection.listenerFailed(cause, neuron);

  function deliver(message: Message): void {
    let value: T;
    try {
      value = decode(neuron, message.text, message.header.isBase64);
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
          while (running.size < concurrency && queue.length > 0) deliver(take(true));
        });
      running.add(call);
    } catch (cause) {
      failed(cause);
    }
  }

  function take(isOldest: boolean): Message {
    // "as": the callers have checked the length.
    const message = (isOldest ? queue.shift() : queue.pop()) as Message;
    queuedBytes -= message.text.length + overheadBytes;
    return message;
  }

  function enqueue(message: Message): void {
    queue.push(message);
    queuedBytes += message.text.length + overheadBytes;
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
    receive(header, text = "") {
      if (header.op === "message") {
        const message = new Message(neuron, header, text);
        if (running.size < concurrency) deliver(message);
        else enqueue(message);
      } else if (header.op === "gap") {
        const cause = new TransportError("the server's queue for this client was full");
        connection.dropped("lost", neuron, cause, header.count);
        connection.countGap();
      }
    },
    interrupt({ state }) {
      hasStarted ||= state === "reconnecting";
    },
    async drain() {
      // The loop also sees the calls that start meanwhile.
      for (const call of running) await call;
    },
  };
  return register(connection, neuron, command, signal, (remove) => {
    remove();
    const count = queue.splice(0).length;
    if (count > 0)
      connection.dropped("closed", neuron, new TransportError("the subscription has ended"), count);
  });
}

/** The members of an `Impulse` that a client knows. That class would add its routing code to every page. */
class Message {
  readonly neuron: Neuron;
  readonly header: MessageHeader;
  readonly text: string;

  constructor(neuron: Neuron, header: MessageHeader, text: string) {
    this.neuron = neuron;
    this.header = header;
    this.text = text;
  }

  get topic(): string {
    return this.neuron.name;
  }

  get key(): string | undefined {
    return this.header.key;
  }

  get mismatch(): MessageHeader["mismatch"] {
    return this.header.mismatch;
  }

  get sentAt(): Date | undefined {
    const { sentAtMs } = this.header;
    return sentAtMs === undefined ? undefined : new Date(sentAtMs);
  }

  get bytes(): Uint8Array {
    return payloadBytes(this.text, this.header.isBase64);
  }
}
