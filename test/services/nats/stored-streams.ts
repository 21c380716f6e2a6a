/** Restores the streams and buckets that a release has left on a NATS server. See test/golden/README.md. */
import { readFileSync } from "node:fs";
import process from "node:process";
import type { ConsumerConfig, JetStreamManager, JsMsg, StreamConfig } from "@nats-io/jetstream";
import { headers as makeHeaders } from "@nats-io/transport-node";
import { expect } from "vitest";
import { storedPath } from "../../support/stored/files.ts";
import { manage } from "./brewery.ts";
import { startServer } from "./server.ts";

interface StoredMessage {
  readonly seq: number;
  readonly time: string;
  readonly subject: string;
  readonly headers: Record<string, string>;
  readonly text: string;
}

interface StoredConsumer {
  readonly config: ConsumerConfig;
  readonly created: string;
  readonly deliveredSeq: number;
  /** By sequence number, how often each job was delivered that has no ack. */
  readonly unacked: Record<number, number>;
  readonly waitingCount: number;
}

interface StoredStream {
  readonly config: StreamConfig;
  readonly lastSeq: number;
  readonly messages: readonly StoredMessage[];
  readonly consumers: readonly StoredConsumer[];
}

/**
 * Starts a server with the streams of a dump. Messages keep their sequence numbers, but the server
 * gives them the present time.
 * @param name The dump, such as `bucket` for `test/golden/stored/VERSION/bucket.json`.
 */
export async function startStoredServer(version: string, name: string) {
  const server = await startServer({ jetstream: true });
  const manager = await manage(server.address);
  const dump = readFileSync(storedPath(version, `${name}.json`), "utf8");
  const { streams } = JSON.parse(dump, omitUnsupported) as { streams: StoredStream[] };
  for (const stream of streams) await restoreStream(manager, stream);
  return { server, manager };
}

/** Leaves out the settings that nats-server 2.9 lacks, which the system may have. */
function omitUnsupported(name: string, value: unknown): unknown {
  const isNewer = ["compression", "consumer_limits", "metadata"].includes(name);
  return isNewer && process.env["TEST_NATS"] === "system" ? undefined : value;
}

async function restoreStream(manager: JetStreamManager, stream: StoredStream): Promise<void> {
  const { config, lastSeq, messages, consumers } = stream;
  await manager.streams.add(config);
  // Where a consumer starts depends on the messages that precede its creation.
  const uncreated = consumers.toSorted((a, b) => Date.parse(a.created) - Date.parse(b.created));
  const createConsumersUpTo = async (timeMs: number) => {
    while (uncreated.length > 0 && Date.parse(uncreated[0].created) <= timeMs) {
      await addConsumer(manager, stream, uncreated.shift());
    }
  };
  for (let seq = 1; seq <= lastSeq; seq++) {
    const message = messages.find((each) => each.seq === seq);
    if (message === undefined) {
      await skipSequence(manager, config, seq);
    } else {
      await createConsumersUpTo(Date.parse(message.time));
      await publish(manager, message);
    }
  }
  await createConsumersUpTo(Number.POSITIVE_INFINITY);
  for (const consumer of consumers) await restorePosition(manager, config.name, consumer);
}

async function publish(manager: JetStreamManager, message: StoredMessage): Promise<void> {
  const headers = makeHeaders();
  for (const [name, value] of Object.entries(message.headers)) {
    // The condition of a write refers to an entry that the write has replaced.
    if (!name.startsWith("Nats-Expected-")) headers.set(name, value);
  }
  const { seq } = await manager.jetstream().publish(message.subject, message.text, { headers });
  expect(seq).toBe(message.seq);
}

/** Leaves the gap of a message that was replaced or deleted. */
async function skipSequence(manager: JetStreamManager, config: StreamConfig, seq: number) {
  const filter = config.subjects[0].replace(/[*>]/g, "gap");
  expect(await manager.jetstream().publish(filter)).toMatchObject({ seq });
  await manager.streams.purge(config.name, { filter });
}

async function addConsumer(
  manager: JetStreamManager,
  { config: { name }, messages }: StoredStream,
  { config, created }: StoredConsumer,
): Promise<void> {
  if (config.opt_start_time !== undefined) {
    // A start time remains valid only if all messages are newer, before and after the restoration.
    expect(Date.parse(created)).toBeLessThanOrEqual(Date.parse(messages[0].time));
    const { created: now } = await manager.streams.info(name);
    await manager.consumers.add(name, { ...config, opt_start_time: now });
  } else {
    await manager.consumers.add(name, config);
  }
}

/** Receives the delivered jobs again, and acks or returns each. */
async function restorePosition(manager: JetStreamManager, stream: string, stored: StoredConsumer) {
  const { config, deliveredSeq, unacked, waitingCount } = stored;
  const consumer = await manager.jetstream().consumers.get(stream, config.durable_name);
  const jobs: JsMsg[] = [];
  // The server counts a consumer's messages some time after it has stored them.
  await expect
    .poll(async () => {
      while ((await consumer.info()).num_pending > waitingCount) jobs.push(await consumer.next());
      return jobs.map(({ seq }) => String(seq));
    })
    .toEqual(expect.arrayContaining(Object.keys(unacked)));
  for (const job of jobs) {
    expect(job.seq).toBeLessThanOrEqual(deliveredSeq);
    if (job.seq in unacked) {
      expect(job.info.deliveryCount).toBe(unacked[job.seq]);
      job.nak();
    } else {
      await job.ackAck();
    }
  }
  await expect
    .poll(() => consumer.info())
    .toMatchObject({ num_pending: waitingCount, num_ack_pending: Object.keys(unacked).length });
}
