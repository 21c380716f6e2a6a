/**
 * Decides who may use the console. Loopback alone protects nothing: any website can send requests to
 * it, and can point a name of its own at it (DNS rebinding).
 */
import { createHash, randomBytes, timingSafeEqual } from "node:crypto";
import type { IncomingHttpHeaders } from "node:http";

export interface Tokens {
  /** Default: a random one. */
  readonly token?: string | undefined;
  /** Its holder cannot send or record. */
  readonly readToken?: string | undefined;
}

export type Access = "full" | "read-only";

export class RequestGuard {
  readonly token: string;
  readonly #digests: readonly (readonly [Access, Uint8Array])[];
  readonly #names: ReadonlySet<string> | undefined;

  /** @param names The host names under which the console may be reached, besides `localhost`. Default: any. */
  constructor({ token, readToken }: Tokens, names?: readonly string[]) {
    this.token = token ?? randomBytes(24).toString("base64url");
    const full = ["full", digestOf(`Bearer ${this.token}`)] as const;
    this.#digests = readToken ? [full, ["read-only", digestOf(`Bearer ${readToken}`)]] : [full];
    this.#names = names && new Set(["localhost", ...names].map((name) => name.toLowerCase()));
  }

  /** @returns Why a request with these headers is forbidden; undefined if it is not. */
  refusalOf({ host: givenHost = "", origin }: IncomingHttpHeaders): string | undefined {
    const host = givenHost.toLowerCase();
    // Any port is allowed, because a tunnel may change it. An address cannot be rebound.
    const name = host.replace(/:\d+$/, "");
    const isAddress = /^(?:\d+\.\d+\.\d+\.\d+|\[[\da-f:.]+\])$/.test(name);
    if (!isAddress && this.#names?.has(name) === false) {
      return "the console does not have this host name; use its address, or give the name to --host";
    }
    // The scheme is unknown behind a proxy that ends TLS.
    if (origin !== undefined && origin !== `http://${host}` && origin !== `https://${host}`) {
      return "only the console's own page may send requests to it";
    }
    return undefined;
  }

  /** @returns Undefined if the token is missing or wrong. */
  accessOf({ authorization = "" }: IncomingHttpHeaders): Access | undefined {
    const given = digestOf(authorization);
    return this.#digests.find(([, digest]) => timingSafeEqual(given, digest))?.[0];
  }
}

/** Digests have equal lengths, which a comparison in constant time needs. */
function digestOf(text: string): Uint8Array {
  return createHash("sha256").update(text).digest();
}
