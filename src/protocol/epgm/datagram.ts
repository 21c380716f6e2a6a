/** The types of the datagrams that the EPGM state machines receive and send. */

export interface IncomingDatagram {
  readonly bytes: Uint8Array;
  /** The sender's IP address, 4 or 16 bytes. */
  readonly from: Uint8Array;
}

/** A datagram for the group or for one host, always to the UDP port of the channel. */
export interface SendDatagram {
  readonly kind: "send";
  readonly bytes: Uint8Array;
  /** An IP address, 4 or 16 bytes. */
  readonly to: Uint8Array | "group";
}
