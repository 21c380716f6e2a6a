/** The life cycle that subscriptions and responders share. */

import type { Neuron } from "../core/neuron.ts";
import { Registration } from "../core/subscription.ts";
import { makeLatch } from "../util/waiting/latch.ts";
import type { Command, Connection } from "./connection.ts";

/**
 * Adds a command that the server confirms with `ok`. As with a plexus, `ready` also resolves if the
 * server is unreachable or refuses the command, which are incidents.
 * @param ended Called when the subscription ends, with the function that removes the command.
 */
export function register(
  connection: Connection,
  neuron: Neuron,
  command: Omit<Command, "close">,
  signal: AbortSignal | undefined,
  ended: (remove: () => void) => void,
): Registration {
  const ready = makeLatch();
  let isOpen = true;
  const { id, remove } = connection.add({
    ...command,
    start: (given) => (isOpen ? command.start(given) : undefined),
    receive(header, payload) {
      if (header.op === "error" && header.id) connection.refused(header, neuron);
      if ("id" in header) ready.open();
      command.receive(header, payload);
    },
    interrupt(status) {
      if (status.error) ready.open();
      command.interrupt(status);
    },
    close() {
      registration.unsubscribe();
      command.interrupt(connection.status.getSnapshot());
    },
  });
  const registration: Registration = new Registration(
    () => {
      isOpen = false;
      ready.open();
      connection.send({ op: "end", id });
      ended(remove);
    },
    () => ready.opened,
  );
  if (signal) registration.endBy(signal);
  return registration;
}
