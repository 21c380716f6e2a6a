/** Mutations: for each rule of requests, a way to break it. The simulation has to find each. */
import type { Mutation } from "../mutated-build.ts";

const folder = "src/protocol/requests";

export const questionMutations: readonly Mutation[] = [
  // A responder that starts also executes requests meant for others.
  mutation("guess", "the mark decides whether a message is a request for all", "call-mark.js", {
    code: "return !isMarked && !isKnownRequester;",
    broken: "return !isKnownRequester;",
  }),
  mutation("duplicate", "a call id is accepted once", "responder-session.js", {
    code: "if (!this.#use(id))",
    broken: "if (!this.#use(id) && false)",
  }),
  mutation(
    "no-tombstone",
    "a request that was reported as unseen never starts",
    "responder-session.js",
    {
      code: 'this.#use(id) ? "unseen" : "lost"',
      broken: '"unseen"',
    },
  ),
  mutation(
    "one-token",
    "a replayed request does not match a new session",
    "responder-sessions.js",
    {
      code: "token: ++this.#lastToken",
      broken: "token: 1",
    },
  ),
  mutation("eager-repeat", "a request that may have run is not repeated", "requester-session.js", {
    code: ' && end !== "gone"',
    broken: "",
  }),
  mutation(
    "drain-all",
    "only calls that have not arrived are handed back",
    "requester-session.js",
    {
      code: "call.id >= fromId",
      broken: "true",
    },
  ),
  mutation(
    "silent-drain",
    "a closing responder hands back what is under way",
    "responder-session.js",
    {
      code: "fromId: this.#nextId",
      broken: "fromId: 2 ** 40",
    },
  ),
  mutation(
    "late-start",
    "the delay of a request counts against its timeout",
    "responder-session.js",
    {
      code: "endsMs - delayMs",
      broken: "endsMs",
    },
  ),
  mutation("unread-cancel", "the input is read before a delayed call starts", "call-queue.js", {
    code: "const unreadMsMax = 25;",
    broken: "const unreadMsMax = Infinity;",
  }),
  mutation("crowd", "no more handlers than allowed run at once", "call-queue.js", {
    code: "this.#running.size < concurrency",
    broken: "true",
  }),
  mutation("flood", "a stream waits for its reader", "session-call.js", {
    code: "this.cost < windowCost",
    broken: "true",
  }),
  mutation("no-resend", "a lost reply is sent again", "session-call.js", {
    code: "missing[0].beat >= seenBeat",
    broken: "true",
  }),
  mutation("any-order", "parts arrive in order", "requester-session.js", {
    code: "part !== call.received",
    broken: "false",
  }),
  mutation("hoarder", "silent sessions are forgotten", "responder-sessions.js", {
    code: "session.silentMs <= sessionMemoryMs",
    broken: "true",
  }),
];

function mutation(
  name: string,
  rule: string,
  file: string,
  edit: { readonly code: string; readonly broken: string },
): Mutation {
  return { name, rule, edits: [{ file: `${folder}/${file}`, ...edit }] };
}
