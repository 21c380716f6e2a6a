/** Validates a command against its entity, and sends it to the device. */

import type { Neuron } from "../../core/neuron.ts";
import { UsageError } from "../../util/errors.ts";
import { reasonOf } from "../../util/text/failure-reason.ts";
import type { Message } from "./definition.ts";
import { textLengthMax } from "./limits.ts";
import type { Value } from "./platforms.ts";
import type { Targets } from "./targets.ts";
import { quoted, textOf } from "./template/values.ts";
import { CommandRefused } from "./types.ts";

export interface AnyCommand {
  readonly entity: string;
  readonly value?: Value;
}

/** Publishes a valid command. Rejects unless the broker confirms it. */
export type PreparedCommand = () => Promise<void>;

interface Refusal {
  readonly reason: string;
  readonly why: string;
}

const encoder = new TextEncoder();

/** Never rejects. */
export async function execute(targets: Targets, neuron: Neuron, given: AnyCommand): Promise<void> {
  const prepared =
    "fallback" in given
      ? {
          reason: "not-armed",
          why: "its fallback is not armed: it was sent without FailSafe",
        }
      : prepare(targets, neuron, given);
  try {
    if ("why" in prepared) refuse(targets, neuron, given.entity, prepared);
    else await prepared();
  } catch (cause) {
    refuse(targets, neuron, given.entity, { reason: "not-sent", why: reasonOf(cause) });
  }
}

export function prepare(
  targets: Targets,
  neuron: Neuron,
  { entity: key, value = null }: AnyCommand,
): PreparedCommand | Refusal {
  const { host } = targets;
  if (!host.broker.isConnected)
    return { reason: "unavailable", why: "the broker is not connected" };
  const entity = targets.get(key);
  if (entity === undefined) return { reason: "unknown-entity", why: "no such entity is announced" };
  if (entity.whyMissing !== undefined) return { reason: "unknown-entity", why: entity.whyMissing };
  const { command, description } = entity.definition;
  if (command?.neuron !== neuron) {
    const why = command ? `it takes ${command.neuron.typeName}` : description.problem;
    return { reason: "unsupported", why: why ?? "it takes no commands" };
  }
  if (!entity.isAvailable) return { reason: "unavailable", why: "its device is not online" };
  let messages: readonly Message[];
  try {
    // A message from this process has not been through its codec.
    neuron.codec.encode({ entity: key, value });
    messages = command.messagesOf(value);
  } catch (cause) {
    return { reason: "invalid-value", why: reasonOf(cause) };
  }
  return async () => {
    // Never retained, whatever the config says: the device would repeat it at each reconnect.
    await Promise.all(
      messages.map(({ topic, payload }) => host.broker.publish(topic, encoder.encode(payload))),
    );
    const isCurrent = targets.get(key)?.definition.command === command;
    if (!isCurrent) return;
    for (const [each, assumed] of command.assume(value)) targets.get(each)?.assume(assumed);
  };
}

/** Reports a refusal as an incident and as a message, and returns its text. */
export function refuse(
  { host }: Targets,
  { typeName: command }: Neuron,
  key: string,
  { reason, why }: Refusal,
): string {
  const entity = textOf(key).slice(0, 2 * textLengthMax + 1);
  const message = `${command} for ${quoted(entity)} was refused: ${why}`;
  host.dropped("refused", new UsageError(message, { details: { entity, reason } }));
  const transmit = async (): Promise<void> =>
    await host.sender.transmit(CommandRefused, { entity, command, reason, message });
  // The incident has reported the refusal.
  transmit().catch(() => {});
  return message;
}
