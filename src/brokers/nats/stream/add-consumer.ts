/**
 * Adds a consumer to a stream or bucket. nats-server 2.15 allows 1,000 unless the stream or its
 * account sets `max_consumers`, so plexo raises the limit of its own streams when they reach it.
 *
 * Setting it at creation would do harm: nats-server 2.9 no longer loads a stream once its account
 * has a lower limit.
 */
import type {
  ConsumerConfig,
  ConsumerInfo,
  JetStreamManager,
  StreamConfig,
} from "@nats-io/jetstream";
import { consumerLimitReached, isServerError } from "../server-errors.ts";
import { ownDescription } from "./validation.ts";

/** Enough for 1,000 programs with 1,000 types each. To the server, -1 means its default. */
const consumersMax = 1_000_000;
/** An update of the stream's subjects can overwrite the raised limit. */
const triesMax = 5;

export async function addConsumer(
  manager: JetStreamManager,
  stream: string,
  config: Partial<ConsumerConfig>,
): Promise<ConsumerInfo> {
  for (let tries = 1; ; tries++) {
    try {
      return await manager.consumers.add(stream, config);
    } catch (cause) {
      if (!isServerError(cause, consumerLimitReached) || tries === triesMax) throw cause;
      // The server refuses if the limit is the account's, or if this user may not change streams.
      const isRaised = await raiseLimit(manager, stream).catch(() => false);
      if (!isRaised) throw cause;
    }
  }
}

/** Resolves with false if the stream or its limit is an operator's. */
async function raiseLimit({ streams }: JetStreamManager, stream: string): Promise<boolean> {
  const { config } = await streams.info(stream);
  if (config.description !== ownDescription) return false;
  // Another consumer may have raised it meanwhile.
  if (config.max_consumers > 0) return config.max_consumers === consumersMax;
  // "as": the client library's type omits this setting, which older servers cannot change.
  await streams.update(stream, { max_consumers: consumersMax } as Partial<StreamConfig>);
  return true;
}
