/** Reports types whose topics are nearly the same, as after a typo. */
import type { NetworkType } from "../network.ts";
import type { Finding, Side } from "./finding.ts";
import { followersOf } from "./followers.ts";
import { areRelated } from "./on-demand.ts";
import { findSimilarTopic, type SimilarTopic } from "./similar-topic.ts";
import { listed, type TopicSnapshot } from "./topic-snapshot.ts";

interface Found extends SimilarTopic {
  readonly type: NetworkType;
}

/** Reports a similar type that has only the side which this type lacks. */
export function unpairedSimilarFinding(
  missing: Side,
  snapshot: TopicSnapshot,
): Finding | undefined {
  // A subscription by pattern does not count as a use of this name.
  const isUsed = snapshot.from.length > 0 || snapshot.network.type(snapshot.topic) !== undefined;
  const found = find(snapshot, (type) => {
    return !isUsed || (missing === "sender" ? lacksListeners(type, snapshot) : lacksSenders(type));
  });
  if (found === undefined) return undefined;
  if (isUsed)
    return mismatchFinding(missing, snapshot, found, found.isDoubtful ? "unseen" : "wrong");
  const { type, cause, difference, remedy } = found;
  const users = [...nodesOf(type.senders), ...nodesOf(type.listeners)];
  const text = `Nobody uses ${snapshot.topic}, but ${snapshot.namesWithVerb(users, "uses", "use")} ${type.topic}`;
  return { cause, state: "wrong", text, evidence: `they differ ${difference}`, remedy };
}

/**
 * Reports a similar type that has the missing side, even if it has the other side too.
 * @param isLikely True if nothing else explains the missing side.
 */
export function similarTopicFinding(
  missing: Side,
  snapshot: TopicSnapshot,
  isLikely: boolean,
): Finding | undefined {
  const found = find(snapshot, ({ senders, listeners }) => {
    return (missing === "sender" ? senders : listeners).length > 0;
  });
  if (found?.isTypo !== true) return undefined;
  return mismatchFinding(
    missing,
    snapshot,
    found,
    found.isCertain || isLikely ? "wrong" : "unseen",
  );
}

/** More findings of this kind would hide the others. */
const straysMax = 5;

/**
 * For a name that no program uses, such as a bare type name, reports the topics that contain it.
 */
export function partialNameFindings({ topic, network }: TopicSnapshot): readonly Finding[] {
  if (network.type(topic) !== undefined) return [];
  const wanted = `.${topic.toLowerCase()}.`;
  const topics = network.types.flatMap((each) => {
    return `.${each.topic.toLowerCase()}.`.includes(wanted) ? each.topic : [];
  });
  if (topics.length === 0) return [];
  return [
    {
      cause: "other-name",
      state: "wrong",
      text: `Nobody uses ${topic}, which is only a part of ${listed(topics)}`,
      evidence: "a topic consists of the namespace, the type name and the codec",
      remedy: topics.length === 1 ? `write ${topics.join()}` : "write one of these topics",
    },
  ];
}

/** For a type with senders and listeners, reports similar types that lack one of the two. */
export function strayTopicFindings(snapshot: TopicSnapshot): readonly Finding[] {
  const { topic, network } = snapshot;
  const findings = network.types.flatMap((type): Finding | [] => {
    if (type.topic === topic || !(lacksListeners(type, snapshot) || lacksSenders(type))) return [];
    const similar = findSimilarTopic(topic, [type.topic]);
    if (similar?.isTypo !== true || areRelated(network, topic, type.topic)) return [];
    const { cause, difference, remedy } = similar;
    const text = lacksSenders(type)
      ? `${snapshot.namesWithVerb(nodesOf(type.listeners), "listens", "listen")} to ${type.topic}, which nobody sends`
      : `${snapshot.namesWithVerb(nodesOf(type.senders), "sends", "send")} ${type.topic}, to which nobody listens`;
    return {
      cause,
      state: "note",
      text,
      evidence: `it differs from ${topic} ${difference}`,
      remedy,
    };
  });
  return findings.slice(0, straysMax);
}

function find(
  { topic, network }: TopicSnapshot,
  isFit: (type: NetworkType) => boolean,
): Found | undefined {
  const types = network.types.filter(
    (type) => type.topic !== topic && isFit(type) && !areRelated(network, topic, type.topic),
  );
  const similar = findSimilarTopic(
    topic,
    types.map((type) => type.topic),
  );
  const type = types.find((each) => each.topic === similar?.topic);
  return similar && type && { ...similar, type };
}

/** Reports that the missing sender or receiver uses the similar topic. */
function mismatchFinding(
  missing: Side,
  snapshot: TopicSnapshot,
  { type, cause, difference, remedy, isCertain }: Found,
  state: Finding["state"],
): Finding {
  const { topic } = snapshot;
  const [sent, senders, subscribed, listeners] =
    missing === "sender"
      ? [type.topic, nodesOf(type.senders), topic, snapshot.to]
      : [topic, snapshot.from, type.topic, nodesOf(type.listeners)];
  const listening =
    listeners.length === 0
      ? "nobody listens"
      : snapshot.namesWithVerb(listeners, "listens", "listen");
  const text = `${snapshot.namesWithVerb(senders, "sends", "send")} ${sent}, and ${listening} to ${subscribed}`;
  const alternative = isCertain ? "" : `; if they are two types, start the ${missing}`;
  const evidence = `they differ ${difference}`;
  return { cause, state, text, evidence, remedy: `${remedy}${alternative}` };
}

/** A server or a recorder that subscribes to everything does not count, unless it does so for a client. */
function lacksListeners(
  { topic, senders, listeners }: NetworkType,
  snapshot: TopicSnapshot,
): boolean {
  const hasOnlyRelays = listeners.every(
    ({ node, schema }) => schema === undefined && snapshot.patternsOf(node).includes(">"),
  );
  return senders.length > 0 && hasOnlyRelays && followersOf(snapshot.network, topic).length === 0;
}

function lacksSenders({ senders, listeners }: NetworkType): boolean {
  return senders.length === 0 && listeners.length > 0;
}

function nodesOf(ends: readonly { readonly node: string }[]): readonly string[] {
  return ends.map(({ node }) => node);
}
