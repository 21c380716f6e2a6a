/** Peer: an implementation in the tests. It has a program for each act of a case. */

export type Transport = "pair" | "pubsub";

/** A sender sends Foos. A responder answers each with a Bar. */
export type Act = "sender" | "responder";

/**
 * A program of a peer. Not every peer has all of them. A proxy forwards each message to all, including
 * its sender.
 */
type ProgramName = Act | "plexus" | "proxy" | "foo_responder" | "podping_front" | "podping_writer";

/** The file of a program, and the arguments before those of the case. */
type Command = readonly [file: string, ...args: string[]];

export interface Peer {
  readonly name: "ours" | "previous" | "original" | "pyzmq" | "rust";
  /** Its implementation, with versions. */
  readonly description: string;
  /** The command that starts a program. */
  command(program: ProgramName): Command;
}

/**
 * Whether a peer runs plexo, which decodes payloads and drops invalid ones. The others use bare
 * sockets.
 */
export function isPlexo(peer: Peer): boolean {
  return peer.name === "ours" || peer.name === "previous" || peer.name === "original";
}
