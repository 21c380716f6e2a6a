/** Checks NATS credentials and builds the authenticator. No error message contains a secret. */
import type { Authenticator } from "@nats-io/transport-node";
import { readCredentialsFile, readPasswordFile } from "../../io/credentials-file.ts";
import { UsageError } from "../../util/errors.ts";
import type { NatsLibrary } from "./load-library.ts";
import type { NatsCredentials, NatsOptions } from "./options.ts";

const loginMethods = ["user", "token", "nkeyFile", "credentialsFile"] as const;

export function hasLogin(given: NatsOptions): boolean {
  return (
    given.tls?.certFile !== undefined || loginMethods.some((method) => given[method] !== undefined)
  );
}

/** @throws {UsageError} if several login methods are given, or a password without a user. */
export function checkCredentials(given: NatsCredentials): void {
  const named = loginMethods.filter((method) => given[method] !== undefined);
  if (named.length > 1) {
    throw new UsageError(`${named.join(" and ")} are several ways to log in; give only one`, {
      details: { given: named },
    });
  }
  if (given.password !== undefined && given.passwordFile !== undefined)
    throw new UsageError("password and passwordFile are both given; give only one");
  if ((given.password ?? given.passwordFile) === undefined || given.user !== undefined) return;
  throw new UsageError("a password is given without a user; give both, or a token");
}

/**
 * Returns the authenticator, which rereads its file on each call; undefined without credentials.
 */
export function authenticatorOf(
  { user, password, passwordFile, token, nkeyFile, credentialsFile }: NatsCredentials,
  library: NatsLibrary,
): Authenticator | undefined {
  if (user !== undefined) {
    const secret = passwordFile === undefined ? password : () => readPasswordFile(passwordFile);
    return library.usernamePasswordAuthenticator(user, secret);
  }
  if (token !== undefined) return library.tokenAuthenticator(token);
  if (nkeyFile !== undefined) {
    return library.nkeyAuthenticator(() => seedOf(readCredentialsFile(nkeyFile), nkeyFile));
  }
  if (credentialsFile !== undefined) {
    return library.credsAuthenticator(() => checkedCredentials(credentialsFile));
  }
  return undefined;
}

/** Finds the seed in a file as `nk` and `nsc` write it: alone on a line, perhaps among comments. */
function seedOf(text: string, path: string): Uint8Array {
  const [seed] = /\bSU[A-Z2-7]{56}\b/.exec(text) ?? [];
  if (seed !== undefined) return new TextEncoder().encode(seed);
  throw new UsageError(`${path} holds no seed of a user's nkey, which begins with SU`, {
    details: { path },
  });
}

function checkedCredentials(path: string): Uint8Array {
  const text = readCredentialsFile(path);
  if (/-BEGIN NATS USER JWT-/.test(text) && /-BEGIN USER NKEY SEED-/.test(text))
    return new TextEncoder().encode(text);
  throw new UsageError(`${path} holds no credentials as nsc writes them: a JWT and a seed`, {
    details: { path },
  });
}
