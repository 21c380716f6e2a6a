/** The tokens of `plexo serve`, and what each allows on all of its routes. */
import { UsageError } from "plexo";
import type { Authorize } from "../../../ganglion/websocket/server-options.ts";
import { isSameSecret } from "../../../io/websocket-listener.ts";
import { publishOnly } from "../../../server/clients/options.ts";
import { readPublishTokens } from "../../../server/http/serve.ts";
import { obtainToken, randomToken } from "../../connect/token-file.ts";
import type { ServeFlags } from "./flags.ts";

export interface Tokens {
  readonly token: string;
  readonly readToken: string | undefined;
  readonly publishTokens: Readonly<Record<string, readonly string[]>> | undefined;
}

const all = [">"];

/** @throws {UsageError | TransportError} (rejects) if a file cannot be used. */
export async function readTokens(flags: ServeFlags): Promise<Tokens> {
  const { tokenFile, readTokenFile, publishTokenFile } = flags;
  const token = tokenFile === undefined ? randomToken() : await obtainToken(tokenFile);
  const readToken = readTokenFile === undefined ? undefined : await obtainToken(readTokenFile);
  const publishTokens =
    publishTokenFile === undefined ? undefined : await readPublishTokens(publishTokenFile);
  const tokens = [token, readToken, ...Object.values(publishTokens ?? {}).flat()];
  if (new Set(tokens).size === tokens.length) return { token, readToken, publishTokens };
  throw new UsageError("two tokens are the same; each needs a text of its own");
}

/** No token has whitespace, but a client that reads a token file also gets its final newline. */
function isToken(token: string, given: string): boolean {
  return isSameSecret(token, given.trim());
}

export function authorizerOf({ token, readToken }: Tokens): Authorize<never> {
  return ({ headers }, given = "") => {
    const reads = { receive: all, seesNetwork: true };
    if (readToken !== undefined && isToken(readToken, given)) return reads;
    // As with the option `token`, a program may be a bridge, and a page may not.
    const isTrusted = headers.origin === undefined;
    return isToken(token, given) && { ...reads, send: all, answer: all, isTrusted };
  };
}

/** Also accepts the tokens that can publish only one topic. */
export function clientAuthorizerOf(tokens: Tokens): Authorize<symbol> {
  const authorize = authorizerOf(tokens);
  const byTopic = Object.entries(tokens.publishTokens ?? {});
  return (request, given = "") => {
    const [topic] = byTopic.find(([, list]) => list.some((it) => isToken(it, given))) ?? [];
    return topic === undefined ? authorize(request, given) : { user: publishOnly, send: [topic] };
  };
}
