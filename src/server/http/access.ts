/** Decides what an HTTP request may do, by the rules of the WebSocket server. */
import type { IncomingMessage } from "node:http";
import { isPattern } from "../../core/topic.ts";
import { grantFor } from "../../ganglion/websocket/admission.ts";
import { Grant } from "../../ganglion/websocket/permissions.ts";
import { RequestFilter } from "../../ganglion/websocket/request-filter.ts";
import { isSameSecret } from "../../io/websocket-listener.ts";
import type { HttpGatewayOptions } from "./options.ts";
import { Problem } from "./problem.ts";

export class Access {
  readonly #options: HttpGatewayOptions;
  readonly #filter: RequestFilter;
  /** For a client with a publish token, which protects it even if no other token exists. */
  readonly #publisherFilter: RequestFilter;
  readonly #publishers: readonly (readonly [token: string, grant: Grant])[];

  /** @throws {UsageError} if an origin or a host is malformed. */
  constructor(options: HttpGatewayOptions, bindHost: string | undefined) {
    const { origins, hosts, token, authorize, publishTokens = {} } = options;
    const common = { origins, hosts, bindHost };
    this.#options = options;
    this.#filter = new RequestFilter({ ...common, isProtected: Boolean(token ?? authorize) });
    this.#publisherFilter = new RequestFilter({ ...common, isProtected: true });
    this.#publishers = Object.entries(publishTokens).flatMap(([topic, tokens]) =>
      [tokens].flat().map((each) => [each, new Grant({ send: [topic] }, false)] as const),
    );
  }

  /** Checks only where a request comes from, as for a preflight, which has no token. @throws {Problem} */
  checkSource(request: IncomingMessage, isPublisher = false): void {
    const { origin, "sec-fetch-site": site = "none" } = request.headers;
    // Images and links carry no origin.
    const isCrossSite = origin === undefined && site !== "none" && site !== "same-origin";
    const refusal = isCrossSite
      ? "a page of another site has sent this request"
      : (isPublisher ? this.#publisherFilter : this.#filter).refusalOf(request);
    if (refusal !== undefined) throw new Problem(403, "forbidden", refusal);
  }

  /** True for the grant of a publish token. */
  isPublisher(grant: Grant): boolean {
    return this.#publishers.some(([, each]) => each === grant);
  }

  /** @throws {Problem} (rejects) */
  async grantOf(request: IncomingMessage, urlToken: string | undefined): Promise<Grant> {
    const token = tokenOf(request, urlToken);
    const publisher = this.#publishers.find(([each]) => token && isSameSecret(each, token));
    this.checkSource(request, publisher !== undefined);
    const grant = publisher?.[1] ?? (await grantFor(this.#options, request, token));
    if (typeof grant === "string")
      throw new Problem(401, "unauthorized", `${grant}; send "Authorization: Bearer TOKEN"`);
    if (urlToken === undefined || publishesOneTopic(grant)) return grant;
    throw new Problem(
      403,
      "forbidden",
      "a token in a URL must be one that can only publish one topic",
    );
  }
}

export function tokenOf(
  { headers }: IncomingMessage,
  urlToken: string | undefined,
): string | undefined {
  return urlToken ?? /^Bearer +(.+)$/i.exec(headers.authorization ?? "")?.[1];
}

export function publishesOneTopic(grant: Grant): boolean {
  const { send, receive, seesNetwork, isTrusted, hasKeys } = grant;
  const isOne = send.list.length === 1 && !send.list.some(isPattern);
  return isOne && receive.list.length === 0 && !seesNetwork && !isTrusted && !hasKeys;
}
