/** The codes with which a WebSocket closes. Unlike the fields of an object, the build inlines them. */

/** The client has closed, and will not resume. */
export const normal = 1000;
/** The server closes, or the browser has left the page. */
export const goingAway = 1001;
/** A frame was invalid or too large. */
export const protocolError = 1002;
/** The server has failed. The client retries. */
export const serverError = 1011;
/** The peer has violated the protocol. */
export const malformed = 4400;
/** The client may not connect. It does not retry, except after `expiredLoginReason`. */
export const refused = 4403;
/** The connection is given up, but not the session. */
export const dropped = 4408;
/** A limit on connections or on the rate was reached. The client retries. */
export const busy = 4429;
