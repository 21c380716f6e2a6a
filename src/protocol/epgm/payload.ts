/**
 * The layout of a data packet's payload, the TSDU: a 2-byte offset, followed by bytes of the
 * stream. The offset points to the first message that starts in these bytes (libzmq 4.3.4).
 */

/** The size of the offset field. */
export const offsetBytes = 2;

/** The offset of a payload in which no message starts. */
export const noStart = 0xffff;
