/**
 * The kind byte that starts each call frame. Transports need to know nothing else about these
 * frames.
 */

/** Call frames share the control channel with kept-value messages, whose kinds are lower. */
export const callKinds = {
  hello: 16,
  request: 17,
  cancel: 18,
  credit: 19,
  check: 20,
  bye: 21,
  welcome: 24,
  reply: 25,
  fail: 26,
  refuse: 27,
  drain: 28,
  reset: 29,
} as const;

/** True if a control message is a call frame. Kinds up to 31 are reserved for them. */
export function isCallFrame(bytes: Uint8Array): boolean {
  return (bytes[0] ?? 0) >>> 4 === 1;
}

/** True for a reply, and for the frames that must keep their order with it. They pass only a full handler's messages. */
export function isResponderFrame(bytes: Uint8Array): boolean {
  return isCallFrame(bytes) && (bytes[0] ?? 0) >= callKinds.welcome;
}

/** True for a request, and for the `check` that must not arrive before it. They wait like a message of their own topic. */
export function isOrderedFrame(bytes: Uint8Array): boolean {
  return bytes[0] === callKinds.request || bytes[0] === callKinds.check;
}
