/** The public interface of a running announcer. */

/** The result of `announce`. It ends when you close it or its plexus. */
export interface Announcement extends AsyncDisposable {
  stats(): AnnouncementStats;
  /** Makes the entities unavailable, and disconnects. The entities stay in Home Assistant. */
  close(): Promise<void>;
}

/** The counters of an announcement. */
export interface AnnouncementStats {
  /** The number of announced keys. */
  readonly devices: number;
  /** The commands that were passed on. */
  readonly commands: number;
  /** The commands that were invalid, retained, too many, or for no available device. */
  readonly droppedCommands: number;
}
