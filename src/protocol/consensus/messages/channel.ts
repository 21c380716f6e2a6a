/**
 * The channels of the address agreement: one multicast group and topic for each kind of message.
 * The groups are the first addresses of the network. pyplexo 1.0.0 uses the first six; only plexo
 * uses the seventh. The eighth carries control messages between plexuses, and is not part of the
 * agreement.
 */
import type { ControlMessage } from "./message.ts";

export interface AgreementChannel {
  readonly kind: ControlMessage["kind"];
  /** The offset of its address from the first one of the network. */
  readonly offset: number;
  readonly topic: string;
}

/** In the order of their offsets, from 0 to 6. */
export const agreementChannels: readonly AgreementChannel[] = (
  [
    "heartbeat",
    "preparation",
    "promise",
    "rejection",
    "proposal",
    "approval",
    "assignment",
  ] as const
).map((kind, offset) => ({ kind, offset, topic: `dev.plexo.${structNameOf(kind)}.capnp` }));

const channelsByKind: ReadonlyMap<string, AgreementChannel> = new Map(
  agreementChannels.map((channel) => [channel.kind, channel]),
);

/** The offset of the group for control messages between plexuses; see `Talk`. */
export const controlGroupOffset = 7;

/** The channel on which messages of this kind are sent. */
export function channelOf(kind: ControlMessage["kind"]): AgreementChannel {
  // "as": the list above contains every kind.
  return channelsByKind.get(kind) as AgreementChannel;
}

/** The struct's name, which is the type name in the topic. */
function structNameOf(kind: string): string {
  return `Plexo${kind.slice(0, 1).toUpperCase()}${kind.slice(1)}`;
}
