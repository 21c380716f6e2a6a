/** Loads the NATS client libraries when the first ganglion that needs them opens. */
import { createRequire } from "node:module";
import { isBundledWithBuiltins, loadUnbundled } from "../../codec/optional-package.ts";

/** What `@nats-io/transport-node` exports. */
export type NatsLibrary = typeof import("@nats-io/transport-node");

/** What `@nats-io/jetstream` exports. */
export type JetStreamLibrary = typeof import("@nats-io/jetstream");

/** @throws {UsageError} if it is not installed. */
export function loadNats(): NatsLibrary {
  try {
    return (
      isBundledWithBuiltins()
        ? require("@nats-io/transport-node")
        : createRequire(import.meta.url)("@nats-io/transport-node")
    ) as NatsLibrary;
  } catch (cause) {
    const wanted = { name: "@nats-io/transport-node", version: "~3.3", neededBy: "NatsGanglion" };
    return loadUnbundled(wanted, ["@nats-io/transport-node"], cause) as NatsLibrary;
  }
}

/** @throws {UsageError} if it is not installed. */
export function loadJetStream(): JetStreamLibrary {
  try {
    return (
      isBundledWithBuiltins()
        ? require("@nats-io/jetstream")
        : createRequire(import.meta.url)("@nats-io/jetstream")
    ) as JetStreamLibrary;
  } catch (cause) {
    const wanted = {
      name: "@nats-io/jetstream",
      version: "~3.3",
      neededBy: "NatsGanglion with a stream",
    };
    return loadUnbundled(wanted, ["@nats-io/jetstream"], cause) as JetStreamLibrary;
  }
}
