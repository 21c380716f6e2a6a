/** Recognises a client's user on a later connection, so that its queue never passes to another user. */
import { inspect } from "node:util";
import { digestOf } from "../../io/websocket-listener.ts";

/** The close reason for a client whose `login` is that of another user. */
export const otherUserReason = "it has connected as another user before; create a new client";

const inFull = { sorted: true, depth: 8, maxArrayLength: null, maxStringLength: null };

/**
 * A hash that is equal for the connections of one client and user, in every server process.
 * @param secret The client's own, so that the hash means nothing to others.
 */
export function loginHashOf(secret: string, user: unknown): string {
  const text = inspect(identifyingPartOf(user), inFull);
  return digestOf(`${secret} ${text}`).toString("base64");
}

/** What the client repeats in its later hellos. A guest gets none, so it may still log in. */
export function loginFor(
  secret: string | undefined,
  user: unknown,
  token: string | undefined,
): string | undefined {
  if (secret === undefined || user === undefined || user === null) return undefined;
  // Instances that print alike may differ in private fields, so they also need the same token.
  const isOpaque = typeof user === "object" && idOf(user) === undefined && !isPlainObject(user);
  return loginHashOf(isOpaque ? `${secret} ${token}` : secret, user);
}

/** Leaves out what a renewed login may change. */
function identifyingPartOf(user: unknown): unknown {
  if (typeof user !== "object" || user === null) return user;
  const id = idOf(user);
  if (id !== undefined || !isPlainObject(user)) return id ?? user;
  const { role: _role, roles: _roles, ...rest }: { role?: unknown; roles?: unknown } = user;
  // Roles alone are all that tells such users apart.
  return Object.keys(rest).length > 0 ? rest : user;
}

/** `sub` is the user's id in a JSON Web Token. */
function idOf(user: { readonly sub?: unknown; readonly id?: unknown }): unknown {
  const id = user.sub ?? user.id;
  return id === null || typeof id === "function" ? undefined : id;
}

function isPlainObject(user: object): boolean {
  const prototype: unknown = Object.getPrototypeOf(user);
  return prototype === Object.prototype || prototype === null;
}
