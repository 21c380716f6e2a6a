/** The PGM packets that EPGM uses (RFC 3208, section 8). Each is one UDP datagram. */
import type { Tsi } from "./tsi.ts";

/** Values of the type field. */
export const packetTypes = {
  spm: 0x00,
  odata: 0x04,
  rdata: 0x05,
  nak: 0x08,
  ncf: 0x0a,
  spmr: 0x0c,
} as const;

/** Bits of the options field. */
export const optionFlags = { present: 0x01, networkSignificant: 0x02, parity: 0x80 } as const;

/** Values of an option's type byte. */
export const optionTypes = {
  length: 0x00,
  fragment: 0x01,
  nakList: 0x02,
  fin: 0x0e,
  last: 0x80,
} as const;

/** Source and destination port, type, options, checksum, GSI, TSDU length. */
export const headerBytes = 16;

/** One in the fixed part and up to 62 in the list. */
export const sequencesPerNak = 63;

/**
 * Source path message (SPM): announces the source's address and the bounds of its transmit window.
 */
export interface Spm {
  readonly kind: "spm";
  readonly tsi: Tsi;
  readonly port: number;
  readonly sequence: number;
  readonly trail: number;
  readonly lead: number;
  /** The source's network-layer address (NLA), 4 or 16 bytes. */
  readonly nla: Uint8Array;
  /** True if the source is closing (OPT_FIN). */
  readonly fin: boolean;
}

/** A data packet: original data (ODATA) or a repair (RDATA). */
export interface Data {
  readonly kind: "odata" | "rdata";
  readonly tsi: Tsi;
  readonly port: number;
  readonly sequence: number;
  readonly trail: number;
  /** The TSDU: a view of the datagram. */
  readonly payload: Uint8Array;
}

/** A negative acknowledgement (NAK), which requests repairs, or the source's confirmation (NCF). */
export interface Nak {
  readonly kind: "nak" | "ncf";
  readonly tsi: Tsi;
  readonly port: number;
  /** 1 to 63 sequence numbers, in the order of the packet. */
  readonly sequences: readonly number[];
  readonly nla: Uint8Array;
  readonly group: Uint8Array;
}

/** A request for an SPM (SPMR). */
export interface Spmr {
  readonly kind: "spmr";
  readonly tsi: Tsi;
  readonly port: number;
}

export type PgmPacket = Spm | Data | Nak | Spmr;

/** A datagram that is not a valid PGM packet, or not one that EPGM uses. */
export interface Malformed {
  readonly kind: "malformed";
  readonly reason: MalformedReason;
}

/**
 * Why a received datagram was discarded as malformed.
 * - `short`: the datagram is truncated.
 * - `checksum`: the checksum is wrong, or missing in a data packet.
 * - `length`: the payload (TSDU) length in the header is wrong.
 * - `options`: the PGM options are malformed.
 * - `fragment`: a data packet has OPT_FRAGMENT, which EPGM does not use.
 * - `address`: an address is of an unknown family.
 * - `type`: EPGM does not use this packet type.
 */
export type MalformedReason =
  | "short"
  | "checksum"
  | "length"
  | "options"
  | "fragment"
  | "address"
  | "type";
