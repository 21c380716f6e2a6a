/** Finding: what `plexo doctor` says about one thing of this machine. */
export interface Finding {
  readonly check:
    | "node"
    | "clock"
    | "interface"
    | "multicast"
    | "network"
    | "port"
    | "firewall"
    | "files"
    | "buffer";
  /**
   * `wrong` keeps plexo from working; a `note` does so only under some conditions, which it names.
   * `unseen` could not be checked.
   */
  readonly state: "wrong" | "note" | "unseen" | "ok";
  readonly text: string;
  /** How that is known. */
  readonly evidence?: string;
  readonly remedy?: string;
  /** The commands that `remedy` contains, in order. */
  readonly commands?: readonly string[];
  /** The parts of the text, for programs. */
  readonly details?: Readonly<Record<string, unknown>>;
}
