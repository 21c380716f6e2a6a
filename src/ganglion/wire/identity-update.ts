/**
 * The control message that tells a peer which plexus a ganglion belongs to, if that changed after
 * the handshake. It is the only control message whose first byte is 0.
 */
import type { Watching } from "../../protocol/zmtp/metadata.ts";

const kind = 0;
const flagOf = { messages: 1, network: 2 } as const;

export interface IdentityUpdate {
  /** The outermost plexus that contains the ganglion; undefined if the ganglion has left it. */
  readonly nodeId: string | undefined;
  /** What the plexus observes, if it is a passive observer. */
  readonly watches: Watching | undefined;
}

export function encodeIdentityUpdate({ nodeId, watches }: IdentityUpdate): Uint8Array {
  const flags = watches === undefined ? 0 : flagOf[watches];
  return Uint8Array.of(kind, flags, ...new TextEncoder().encode(nodeId ?? ""));
}

/** Returns undefined for any other control message. */
export function readIdentityUpdate(message: Uint8Array): IdentityUpdate | undefined {
  const [first, flags] = message;
  if (first !== kind || flags === undefined) return undefined;
  const nodeId = new TextDecoder().decode(message.subarray(2));
  if (!/^(?:[0-9a-f]{16})?$/.test(nodeId)) return undefined;
  return { nodeId: nodeId || undefined, watches: watchingOf(flags) };
}

function watchingOf(flags: number): Watching | undefined {
  if ((flags & flagOf.network) !== 0) return "network";
  return (flags & flagOf.messages) === 0 ? undefined : "messages";
}
