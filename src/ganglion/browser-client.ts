/**
 * Replaces `websocket/node-client.ts` in bundles for browsers. For the replacement
 * `false`, Vite would add its CommonJS helpers to every page.
 */
import { UsageError } from "../util/errors.ts";

export function openSocketInNode(): never {
  throw new UsageError("a bundle for browsers cannot use the package ws");
}
