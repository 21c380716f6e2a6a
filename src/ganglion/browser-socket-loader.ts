/** Replaces `socket-loader.ts` in bundles for browsers, which cannot use the package `ws`. */
export { standardOpenSocket as loadOpenSocket } from "../io/websocket.ts";
