/** The messages between the launcher and the programs that it starts. They do not go through plexo. */
import type { Receipt } from "../accounts/inbox.ts";
import type { Tally } from "../types.ts";

export type ToProgram =
  /** How many of the programs that started earlier receive each topic. */
  | { readonly kind: "audience"; readonly receivers: Readonly<Record<string, number>> }
  /**
   * The program should end. `tallies` says what the senders that ended before have sent; a receiver
   * waits until it has all of that.
   */
  | { readonly kind: "end"; readonly tallies: readonly Tally[] };

export type FromProgram =
  /** The program is ready, and receives these topics. */
  | { readonly kind: "ready"; readonly topics: readonly string[] }
  /** The standard output of the program is closed. */
  | { readonly kind: "unread" }
  /** The set-point has changed in the state of the program. */
  | ({ readonly kind: "set-point" } & SetPointSighting)
  /** The program's last message. */
  | ({ readonly kind: "done" } & Report);

export interface SetPointSighting {
  readonly celsius: number;
  /** When the controller set it, in milliseconds since 1970. */
  readonly setAtMs: number | undefined;
  readonly isStale: boolean;
}

/** What a program has sent and received, as far as it does either. */
export interface Report {
  readonly tally?: Tally;
  readonly receipts?: readonly Receipt[];
}
