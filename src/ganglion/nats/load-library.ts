/** Loads the NATS client libraries when the first ganglion that needs them opens. */
import { type LoadModule, loadOptional } from "../../codec/optional-package.ts";

/** What `@nats-io/transport-node` exports. */
export type NatsLibrary = typeof import("@nats-io/transport-node");

/** What `@nats-io/jetstream` exports. */
export type JetStreamLibrary = typeof import("@nats-io/jetstream");

/** @throws {UsageError} if it is not installed. @param load Loads a module; for tests. */
export function loadNats(load?: LoadModule): NatsLibrary {
  // "as": the package's own types declare this shape.
  return loadPackage("@nats-io/transport-node", "NatsGanglion", load) as NatsLibrary;
}

/** @throws {UsageError} if it is not installed. */
export function loadJetStream(): JetStreamLibrary {
  return loadPackage("@nats-io/jetstream", "NatsGanglion with a stream") as JetStreamLibrary;
}

function loadPackage(name: string, neededBy: string, load?: LoadModule): unknown {
  return loadOptional({ name, version: "~3.3", neededBy }, name, load);
}
