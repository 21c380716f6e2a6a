/** Mutations: for each rule of the protocol of kept values, a way to break it. The simulation has to find each. */
import type { Mutation } from "../mutated-build.ts";

const kept = "src/protocol/kept";

export const keptMutations: readonly Mutation[] = [
  mutation("older-after-newer", "an older value never replaces a newer one", "subscriber-view.js", {
    code: ">= number)",
    broken: ">= number && false)",
  }),
  mutation("ignored-holes", "who has missed a message asks for it", "topic-subscriber.js", {
    code: "if (!isMissing ||",
    broken: "if (isMissing || !isMissing ||",
  }),
  mutation(
    "no-alive-list",
    "what was withdrawn unheard is told by what is still kept",
    "topic-subscriber.js",
    {
      code: "if (alive !== undefined)",
      broken: "if (false)",
    },
  ),
  mutation("one-beat", "a sender says that it lives as long as somebody follows", "heartbeats.js", {
    code: "this.send(this.#peerTable.subscriberRoutes(nowMs));\n        this.schedule(nowMs);",
    broken: "this.send(this.#peerTable.subscriberRoutes(nowMs));",
  }),
  mutation("never-silent", "a sender that is not heard is stale", "topic-subscriber.js", {
    code: "nowMs + sender.silenceMs",
    broken: "nowMs + 100 * sender.intervalMs",
  }),
  mutation("no-goodbye", "a sender that closes says so", "heartbeats.js", {
    code: "this.#sendAll(routes, { ...this.#message(), intervalMs: 0, isForAll });",
    broken: "{ }",
  }),
  mutation("quiet-exit", "a new sender that closes says so to all", "heartbeats.js", {
    code: "nowMs < this.#newUntilMs",
    broken: "false",
  }),
  mutation("silent-withdrawal", "a withdrawal is told at once", "topic-protocol.js", {
    code: "this.#heartbeats.send(this.#peerTable.subscriberRoutes(nowMs), change);",
    broken: "{ }",
  }),
  mutation(
    "lost-marks",
    "a snapshot has the stale marks that a subscriber has missed",
    "topic-subscriber.js",
    {
      code: "this.view.mark(from, sequence, agoMs);",
      broken: "{ }",
    },
  ),
  mutation("first-way", "a shorter way replaces a longer one", "peer.js", {
    code: "before === undefined || hops < before.hops",
    broken: "before === undefined",
  }),
  mutation("beats-show-ways", "only followers show the ways to themselves", "peer.js", {
    code: "(this.#follow ?? this.#beat)?.route",
    broken: "(this.#beat ?? this.#follow)?.route",
  }),
  mutation("no-greeting", "a newcomer hears who follows", "kept-protocol.js", {
    code: "topic.peersJoined(channel, joined, nowMs);",
    broken: "{ }",
  }),
  mutation("no-roll-call", "a follower is ready when everybody has told all", "initial-sync.js", {
    code: "!isOpening && !isMissing",
    broken: "!isOpening",
  }),
  mutation("no-renewal", "a follower renews its lease", "topic-protocol.js", {
    code: "#scheduleRenewal(nowMs);\n            this.#sendFollow();",
    broken: "#scheduleRenewal(nowMs);",
  }),
  mutation("no-bridge", "who is on several networks passes messages on", "topic-protocol.js", {
    code: "this.#senderChannels.filter((to) => to.carries(topic) && relays(from.channel, to))",
    broken: "[]",
  }),
  mutation(
    "forgotten-loot",
    "what gave way to others is asked for when its sender is back",
    "topic-subscriber.js",
    {
      code: "!this.view.wasEvicted(id)",
      broken: "true",
    },
  ),
  mutation("impatient-reader", "who does not read takes nobody for gone", "topic-subscriber.js", {
    code: "if (this.#owner.isPaused(id) && !sender.isLate)",
    broken: "if (false)",
  }),
  mutation(
    "endless-news",
    "news beyond a gap do not delay the question for it",
    "topic-subscriber.js",
    {
      code: "if (sender.received.upTo > knownUpTo)",
      broken: "if (true)",
    },
  ),
  mutation(
    "late-ghost",
    "what was withdrawn is not taken from a late answer",
    "topic-subscriber.js",
    {
      code: "|| alive.has(sequence)",
      broken: "|| true",
    },
  ),
];

function mutation(
  name: string,
  rule: string,
  file: string,
  edit: { readonly code: string; readonly broken: string },
): Mutation {
  return { name, rule, edits: [{ file: `${kept}/${file}`, ...edit }] };
}
