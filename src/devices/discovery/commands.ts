/** Validates a command against its entity, and sends it to the device. */

import type { Neuron } from "../../core/neuron.ts";
import { UsageError } from "../../util/errors.ts";
import { reasonOf } from "../../util/text/failure-reason.ts";
import { textLengthMax } from "./limits.ts";
import type { Value } from "./platforms.ts";
import type { Registry } from "./registry.ts";
import { quoted, textOf } from "./template/values.ts";
import { CommandRefused } from "./types.ts";

export interface AnyCommand {
  readonly entity: string;
  readonly value?: Value;
}

const encoder = new TextEncoder();

/** Never rejects. */
export async function execute(
  registry: Registry,
  neuron: Neuron,
  { entity: key, value = null }: AnyCommand,
): Promise<void> {
  const { host } = registry;
  const refuse = async (reason: string, why: string): Promise<void> => {
    const entity = textOf(key).slice(0, 2 * textLengthMax + 1);
    const message = `${neuron.typeName} for ${quoted(entity)} was refused: ${why}`;
    host.dropped("refused", new UsageError(message, { details: { entity, reason } }));
    try {
      await host.sender.transmit(CommandRefused, {
        entity,
        command: neuron.typeName,
        reason,
        message,
      });
    } catch {
      // The incident has reported the refusal.
    }
  };
  if (!host.broker.isConnected) return await refuse("unavailable", "the broker is not connected");
  const entity = registry.get(key);
  if (entity === undefined) return await refuse("unknown-entity", "no such entity is announced");
  const { command, description } = entity.definition;
  if (command?.neuron !== neuron) {
    const why = command ? `it takes ${command.neuron.typeName}` : description.problem;
    return await refuse("unsupported", why ?? "it takes no commands");
  }
  if (!entity.isAvailable) return await refuse("unavailable", "its device is not online");
  let payload: string;
  try {
    // A message from this process has not been through its codec.
    neuron.codec.encode({ entity: key, value });
    payload = command.payloadOf(value);
  } catch (cause) {
    return await refuse("invalid-value", reasonOf(cause));
  }
  try {
    // Never retained, whatever the config says: the device would repeat it at each reconnect.
    await host.broker.publish(command.topic, encoder.encode(payload));
  } catch (cause) {
    return await refuse("not-sent", reasonOf(cause));
  }
  const isCurrent = registry.get(key)?.definition.command === command;
  if (command.isOptimistic && isCurrent) entity.assume(value);
}
