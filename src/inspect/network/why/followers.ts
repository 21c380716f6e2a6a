/**
 * The clients that follow a type through a server. The server subscribes for them, so they are no listeners.
 * It lists them in a description of the type that has no counts and belongs to no node.
 */
import type { SchemaText, TypeDescription } from "../../../plexus/network/description.ts";
import type { Network } from "../network.ts";

export interface FollowersDescription extends TypeDescription {
  /** The id of the node that subscribes for them. */
  readonly server: string;
  readonly followers: readonly FollowerVersion[];
  /** A plexus reports only that it has once refused a value, so the server adds which ones it still refuses. */
  readonly plexuses: readonly RefusingPlexus[];
}

export interface RefusingPlexus {
  readonly node: string;
  readonly refusals: readonly RefusedValue[];
}

/** The clients that declare a type in the same way. */
export interface FollowerVersion {
  readonly schema?: SchemaText | undefined;
  /** True if they take a value in any unit. */
  readonly acceptsMismatch?: boolean | undefined;
  readonly clients: readonly Follower[];
}

export interface Follower {
  readonly name: string;
  /** Absent if it follows all keys, or too many to list. */
  readonly keys?: readonly string[] | undefined;
  /** True if it may publish every key. */
  readonly mayWrite?: boolean | undefined;
  /** The stored values that it refuses now. */
  readonly refusals?: readonly RefusedValue[] | undefined;
}

export interface RefusedValue {
  /** Empty for a type without keys. */
  readonly key: string;
  readonly reason: string;
}

/** One for each server that has followers of the type. @param nodes Where to look. Default: everywhere. */
export function followersOf(
  network: Network,
  topic: string,
  nodes?: readonly string[],
): FollowersDescription[] {
  return [...network.descriptionsOf(topic, nodes).values()].filter(isFollowersDescription);
}

/** A WebSocket server removes `kept` from the description of a program that may only read the type. */
function isFollowersDescription(value: TypeDescription): value is FollowersDescription {
  const { server, followers, plexuses, kept } = membersOf(value);
  return (
    kept === false &&
    isText(server) &&
    isListOf(followers, isVersion) &&
    isListOf(plexuses, isPlexus)
  );
}

function isPlexus(value: unknown): boolean {
  const { node, refusals } = membersOf(value);
  return isText(node) && isListOf(refusals, isRefusal);
}

function isVersion(value: unknown): boolean {
  const { schema, clients } = membersOf(value);
  return (schema === undefined || isSchema(schema)) && isListOf(clients, isFollower);
}

function isSchema(value: unknown): boolean {
  const { notation, text, typeName = "", descriptorSet = "" } = membersOf(value);
  return [notation, text, typeName, descriptorSet].every(isText);
}

function isFollower(value: unknown): boolean {
  const { name, keys = [], refusals = [] } = membersOf(value);
  return isText(name) && isListOf(keys, isText) && isListOf(refusals, isRefusal);
}

function isRefusal(value: unknown): boolean {
  const { key, reason } = membersOf(value);
  return isText(key) && isText(reason);
}

function membersOf(value: unknown): Readonly<Record<string, unknown>> {
  return typeof value === "object" ? { ...value } : {};
}

function isText(value: unknown): boolean {
  return typeof value === "string";
}

function isListOf(value: unknown, check: (element: unknown) => boolean): boolean {
  return Array.isArray(value) && value.every(check);
}
