/** The stream of the tests, and its clients. */
import { type JetStreamManager, jetstreamManager } from "@nats-io/jetstream";
import { connect as connectBare } from "@nats-io/transport-node";
import { onTestFinished } from "vitest";
import type { NatsOptions, NatsStreamOptions } from "../../../src/brokers/nats/index.ts";
import { countNeuron } from "../../../src/testing/ganglion/fixtures.ts";
import type { NatsServer } from "../../support/nats-server.ts";
import { type Client, connect } from "./server.ts";

export const streamName = "BREWERY";

export function join(
  server: Pick<NatsServer, "address">,
  stream: Omit<NatsStreamOptions, "name"> = {},
  options: NatsOptions = {},
): Promise<Client> {
  return connect(server, { ...options, stream: { name: streamName, ...stream } });
}

/** Collects the counts that `client` receives. */
export async function countsOf({ ganglion }: Client): Promise<number[]> {
  const got: number[] = [];
  await ganglion.react(countNeuron, (count) => void got.push(count)).ready;
  return got;
}

/** A separate connection that can read and change streams. */
export async function manage(...servers: readonly string[]): Promise<JetStreamManager> {
  const bare = await connectBare({ servers: [...servers] });
  onTestFinished(() => bare.close());
  return await jetstreamManager(bare, { timeout: 30_000 });
}
