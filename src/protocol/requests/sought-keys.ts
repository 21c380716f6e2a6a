/** How a requester names the keys of its waiting requests; see docs/protocols/requests.md. */
import { fnv1a } from "../hash.ts";
import { encodeUtf8 } from "../utf8.ts";

/** A requester splits a longer list, so that each `follow` stays small. */
export const soughtKeysMax = 100;

/** A `follow` reaches programs that may not read the request. They cannot recover a key from 16 bits. */
export function keyHashOf(key: string): number {
  return fnv1a(encodeUtf8(key)) & 0xffff;
}
