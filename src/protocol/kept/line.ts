/** Line: a ganglion as a way to other plexuses. */

export interface Line {
  /** The name by which others know this plexus. */
  readonly name: string;
  /** The plexuses whose messages can arrive through it; undefined if it cannot know them. */
  readonly peers: ReadonlySet<string> | undefined;
  /** Those at all its connections, also where messages only leave; undefined if `peers` has them all. */
  readonly neighbours?: ReadonlySet<string> | undefined;
  /** True while it is being opened, so that `peers` may still lack some. */
  readonly isOpening: boolean;
  /** True if a message to all costs no more than one to a single peer. */
  readonly isShared: boolean;
  /** True if all receive a message for one of them, though only that one reads it. */
  readonly isOverheard: boolean;
  /** True while this process reads nothing from it, because a reactant is slow. */
  readonly isHeld: boolean;
  /** Whether messages of the topic may go through it. */
  takes(topic: string): boolean;
}

/** Where a plexus was heard, or where a message goes. */
export interface Way {
  readonly line: Line;
  /** One of its peers; undefined for all of them. */
  readonly peer: string | undefined;
}
