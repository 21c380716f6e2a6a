/**
 * Decides who may use the console. Loopback alone protects nothing: any website can send requests to
 * it, and can point a name of its own at it (DNS rebinding).
 */
import { createHash, randomBytes, timingSafeEqual } from "node:crypto";
import type { IncomingHttpHeaders } from "node:http";

export class RequestGuard {
  readonly token: string = randomBytes(24).toString("base64url");
  readonly #digest = digestOf(`Bearer ${this.token}`);
  readonly #names: ReadonlySet<string>;

  /** @param names The host names under which the console may be reached, besides `localhost`. */
  constructor(names: readonly string[]) {
    this.#names = new Set(["localhost", ...names].map((name) => name.toLowerCase()));
  }

  /** @returns Why a request with these headers is forbidden; undefined if it is not. */
  refusalOf({ host: givenHost = "", origin }: IncomingHttpHeaders): string | undefined {
    const host = givenHost.toLowerCase();
    // Any port is allowed, because a tunnel may change it. An address cannot be rebound.
    const name = host.replace(/:\d+$/, "");
    const isAddress = /^(?:\d+\.\d+\.\d+\.\d+|\[[\da-f:.]+\])$/.test(name);
    if (!isAddress && !this.#names.has(name)) {
      return "the console does not have this host name; use its address, or give the name to --host";
    }
    if (origin !== undefined && origin !== `http://${host}`) {
      return "only the console's own page may send requests to it";
    }
    return undefined;
  }

  hasToken({ authorization = "" }: IncomingHttpHeaders): boolean {
    return timingSafeEqual(digestOf(authorization), this.#digest);
  }
}

/** Digests have equal lengths, which a comparison in constant time needs. */
function digestOf(text: string): Uint8Array {
  return createHash("sha256").update(text).digest();
}
