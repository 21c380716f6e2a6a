/** Checks a TLS certificate against the server's host name or IP address. */
import type { Socket } from "node:net";
import { checkServerIdentity, type PeerCertificate } from "node:tls";

/** The options of `tls.connect`. */
interface ConnectOptions {
  readonly servername?: string | undefined;
  readonly host?: string | undefined;
  readonly socket?: Pick<Socket, "remoteAddress"> | undefined;
}

/**
 * Options of `tls.connect`, for a library that passes a connected socket and, for a server known
 * only by its IP address, no name. Node would then look for "localhost" in the certificate. With
 * these options it looks for the address (RFC 9525, 6.4).
 */
export const identityOptions = {
  /** Node calls this with the complete options object as `this`. */
  checkServerIdentity(
    this: ConnectOptions,
    name: string,
    certificate: PeerCertificate,
  ): Error | undefined {
    const { servername = "", host = "", socket } = this;
    if (servername !== "" || host !== "") return checkServerIdentity(name, certificate);
    const address = socket?.remoteAddress;
    if (address !== undefined) return checkServerIdentity(address, certificate);
    return new Error(
      "the certificate cannot be checked, because the server's name and address are unknown",
    );
  },
};
