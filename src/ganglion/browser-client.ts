/**
 * Replaces `websocket/node-client.ts` in bundles for browsers, which never load it. For the replacement
 * `false`, Vite would add its CommonJS helpers to every page.
 */
export const openSocketInNode: undefined = undefined;
