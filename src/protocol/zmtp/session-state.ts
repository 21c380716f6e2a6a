/** The state machine of a ZMTP session, as a transition table. */

export type SessionState = "idle" | "greeting" | "handshake" | "knocking" | "traffic" | "closed";
export type SessionEvent = "started" | "greeted" | "knocked" | "readied" | "closed";

/**
 * - idle: nothing has been sent.
 * - greeting: the local greeting has been sent; the peer's is incomplete.
 * - handshake: the mechanism exchanges its commands.
 * - knocking: the peer has finished its part of the handshake, and awaits admission.
 * - traffic: messages and commands flow.
 * - closed: final, whatever the reason.
 */
const transitions: Readonly<Record<SessionState, Partial<Record<SessionEvent, SessionState>>>> = {
  idle: { started: "greeting", closed: "closed" },
  greeting: { greeted: "handshake", closed: "closed" },
  handshake: { knocked: "knocking", readied: "traffic", closed: "closed" },
  knocking: { readied: "traffic", closed: "closed" },
  traffic: { closed: "closed" },
  closed: { closed: "closed" },
};

/** The state after `event`. An impossible event is a bug in the session. */
export function nextState(state: SessionState, event: SessionEvent): SessionState {
  const next = transitions[state][event];
  if (next === undefined) throw new Error(`session ${state} cannot be ${event}`);
  return next;
}
