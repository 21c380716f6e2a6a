/**
 * The compact form: the single-frame layout of a message between plexo peers.
 *
 * ```
 * flags    1 byte, see `compactFlags`
 * number   varint: the topic's number on this connection, or 0
 * [named]  varint: length of the name; the name in UTF-8; if the number is not 0, the home origin in 8 bytes
 * [labelled] varint: sequence; [foreign] origin in 8 bytes; [hopped] hops in 1 byte
 * [fields] varint: length of all fields; for each a varint with its key, a varint with its length, its bytes
 * payload  the rest of the frame
 * ```
 *
 * A varint has 7 bits in each byte, the lowest first, and the top bit set in all bytes but the last.
 * Origins are in network byte order.
 */

export const compactFlags = {
  /** The topic's name is included. If the number is not 0, it stands for this topic from now on. */
  named: 0x01,
  /** The message has an id. */
  labelled: 0x02,
  /** The id's origin is included, because it differs from the topic's home (default) origin. */
  foreign: 0x04,
  /** The message has crossed a transport before this one. */
  hopped: 0x08,
  /** There are optional fields. Readers ignore those that they do not know. */
  fields: 0x10,
} as const;

/** The version of the compact form, which a plexo peer announces in READY. */
export const compactVersion = 2;

/** The highest topic number: the largest varint of two bytes. */
export const topicNumberMax: number = 2 ** 14 - 1;

/** Topics with a longer name get no number, so that a reader's table is bounded. */
export const numberedNameBytesMax = 255;

/**
 * The maximum size of a message without its payload. Receivers accept frames that exceed their
 * announced limit by this much.
 */
export const compactHeadBytesMax: number = 16 * 1024;
