/**
 * The transport session identifier (TSI), which identifies the source of a packet: a GSI of 6 bytes
 * and the source's port (RFC 3208, section 8). A source that restarts has a new TSI.
 */
export interface Tsi {
  /** Global source identifier: 48 bits. */
  readonly gsi: number;
  readonly port: number;
}

/**
 * The first 16 bits of the GSI of every plexo process. They distinguish plexo sources, which
 * receive NAKs in the group, from others. One non-plexo source in 65,536 has them by chance.
 */
const plexoGsiPrefix = 0x706c;

/** Makes a GSI for a process: the common prefix and 32 random bits. */
export function makeGsi(random32: number): number {
  return plexoGsiPrefix * 2 ** 32 + (random32 >>> 0);
}

/** Whether a source seems to be a plexo source. */
export function isPlexoSource({ gsi }: Tsi): boolean {
  return Math.floor(gsi / 2 ** 32) === plexoGsiPrefix;
}

/** Returns the text form: `706c0123abcd.5560`. */
export function formatTsi({ gsi, port }: Tsi): string {
  return `${gsi.toString(16).padStart(12, "0")}.${port}`;
}

export function isSameTsi(left: Tsi, right: Tsi): boolean {
  return left.port === right.port && left.gsi === right.gsi;
}
