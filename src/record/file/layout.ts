/**
 * The constants of the file format, which docs/protocols/recordings.md describes.
 *
 * Source: the MCAP specification, major version 0.
 */

/** Raise it only if earlier versions would misread a file. */
export const formatVersion = 1;

/**
 * In the metadata, under the name of its `Packing`, it marks a part that a logger may rewrite.
 * Raise it with every addition to the format, so that an
 * earlier version does not drop what it cannot read.
 */
export const packingVersion = 4;
export type Packing = "unpacked" | "packed";

export const opcodes = {
  header: 0x01,
  footer: 0x02,
  schema: 0x03,
  channel: 0x04,
  message: 0x05,
  chunk: 0x06,
  messageIndex: 0x07,
  chunkIndex: 0x08,
  attachment: 0x09,
  attachmentIndex: 0x0a,
  statistics: 0x0b,
  metadata: 0x0c,
  metadataIndex: 0x0d,
  summaryOffset: 0x0e,
  dataEnd: 0x0f,
  // MCAP leaves the opcodes from 0x80 to applications. Other readers skip them.
  text: 0x80,
  details: 0x81,
  /** An empty record in the summary of a file that has late events. */
  late: 0x82,
} as const;

export const magic: Uint8Array = Uint8Array.of(0x89, 0x4d, 0x43, 0x41, 0x50, 0x30, 0x0d, 0x0a);
/** An opcode and a length. */
export const prefixBytes = 9;
/** Channel, sequence, log time and publish time. */
export const messageHeaderBytes = 22;
/** With its prefix, and the magic that follows. */
export const footerBytes = 37;

/** The limit for a payload. With it, no chunk exceeds `recordBytesMax`. */
export const payloadBytesMax: number = 256 * 1024 * 1024;
/** A reader takes a longer record, compressed or not, for damage. */
export const recordBytesMax: number = 320 * 1024 * 1024;

/** The limit for the schemas of one file. */
export const schemaBytesMax: number = 64 * 1024 * 1024;

export const roles = ["message", "snapshot", "request", "reply"] as const;

/** The first byte of a details record. Its two lowest bits are the index of the role. */
export const detailFlags = {
  role: 0x03,
  repeated: 0x04,
  key: 0x08,
  /** The sequence number, the send time and the time follow, because MCAP's fields cannot hold them. */
  numbers: 0x10,
  /** The topic and the sender follow, because the file has run out of channels. */
  address: 0x20,
  // The fields of these two come last, where readers that do not know them skip them.
  olderThan: 0x40,
  storedAt: 0x80,
} as const;

/** A second byte of flags, after all fields of the first. It is absent if it would be 0. */
export const lateFlags = { age: 0x01, fetched: 0x02 } as const;

export const names = {
  metadata: "plexo",
  /** In the metadata of a file whose events have `olderThan` wherever it applies. */
  hasOrder: "order",
  /** The encoding of the schema records that hold announced schemas. Their names are the ids. */
  announcedSchema: "plexo.schema",
  checkpoint: "plexo.checkpoint",
  contents: "plexo.contents",
  /** The width of its buckets follows. */
  rollup: "plexo.rollup.",
} as const;

/** The widest comes first. The offset of every time zone is a multiple of the last. */
export const rollupWidthsMs: readonly number[] = [3_600_000, 900_000];

/** Every file has these two channels. */
export const eventsChannelId = 0;
export const overflowChannelId = 1;
