/** The result of one check of `plexo doctor`. */
export interface Finding {
  readonly check:
    | "node"
    | "clock"
    | "interface"
    | "multicast"
    | "mesh"
    | "key"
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
  /** The observation behind the finding. */
  readonly evidence?: string;
  readonly remedy?: string;
  /** The commands that `remedy` contains, in order. */
  readonly commands?: readonly string[];
  /** The facts of the text in machine-readable form. */
  readonly details?: Readonly<Record<string, unknown>>;
}
