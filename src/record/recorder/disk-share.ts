/**
 * Decides how far a logger shrinks when its disk is short of room. It does no I/O.
 *
 * A logger that starts on a full disk takes the whole disk as its room, until there is space again.
 */

/** A small disk keeps room for three parts of at least this size. */
const reserveBytes = 64e6;

/** A disk that stays full for longer is taken to be too small, so that the log rotates. */
const fullMsMax = 3_600_000;

/** The log and its disk, at one moment. */
export interface Usage {
  readonly totalBytes: number;
  readonly largestPartBytes: number;
  /** The size of the next part. */
  readonly partBytes: number;
  readonly freeBytes: number;
  /** By the monotonic clock. */
  readonly nowMs: number;
}

export interface Share {
  /** With more, the log leaves the disk less than its reserve. */
  readonly bytesMax: number;
  /** The log never shrinks below this. It pauses when the disk is full. */
  readonly bytesMin: number;
}

export class DiskShare {
  readonly #limitBytes: number;
  /** The largest total in this run. */
  #peakBytes = 0;
  /** The most room that the log has had in this run, or since its last long pause. */
  #bestRoomBytes = 0;
  /** The size of a disk that was full at the start, until it has room or stays full. Otherwise 0. */
  #fullDiskBytes = 0;
  #startMs = 0;

  constructor(limitBytes: number) {
    this.#limitBytes = limitBytes;
  }

  /** True while the room that the log normally has is unknown. */
  get isFullSinceStart(): boolean {
    return this.#fullDiskBytes > 0;
  }

  /**
   * A logger leaves room for three parts, so less than one is the work of another program. The log
   * may normally have the whole disk then.
   */
  start(usage: Usage, diskBytes: number): void {
    this.#startMs = usage.nowMs;
    if (usage.freeBytes < wantedBytesOf(usage) / 3) this.#fullDiskBytes = diskBytes;
  }

  /** The logger has been unable to write for this long. */
  paused(durationMs: number): void {
    if (durationMs > fullMsMax) this.#bestRoomBytes = 0;
  }

  decide(usage: Usage): Share {
    const { totalBytes, freeBytes } = usage;
    const wantedBytes = wantedBytesOf(usage);
    this.#peakBytes = Math.max(this.#peakBytes, totalBytes);
    this.#bestRoomBytes = Math.max(this.#bestRoomBytes, totalBytes + freeBytes);
    const hasRoom = wantedBytes > 0 && freeBytes >= wantedBytes;
    if (hasRoom || usage.nowMs > this.#startMs + fullMsMax) this.#fullDiskBytes = 0;
    const roomBytes = Math.max(this.#bestRoomBytes, this.#fullDiskBytes);
    // A small log has not filled the disk, and a program that keeps filling it must not cost all.
    const bytesMin = Math.max(Math.min(roomBytes, this.#limitBytes) / 10, this.#peakBytes / 2);
    return { bytesMax: totalBytes + freeBytes - wantedBytes, bytesMin };
  }
}

/** For the next part, and for the copy that packs the previous one. */
function wantedBytesOf({ partBytes, largestPartBytes }: Usage): number {
  return 3 * Math.min(partBytes, Math.max(largestPartBytes, reserveBytes));
}
