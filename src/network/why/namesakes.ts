/** Reports types whose topics are nearly the same, as after a typo. */
import type { NetworkType } from "../network.ts";
import type { End, Finding } from "./finding.ts";
import { type Namesake, namesakeOf } from "./names.ts";
import { listed, type Picture } from "./picture.ts";

interface Found extends Namesake {
  readonly type: NetworkType;
}

/** Reports a similar type that has only the side which this type lacks. */
export function lonelyNamesake(missing: End, picture: Picture): Finding | undefined {
  // A subscription by pattern does not count as a use of this name.
  const isUsed = picture.from.length > 0 || picture.network.type(picture.topic) !== undefined;
  const found = find(picture, (type) => {
    return !isUsed || (missing === "sender" ? lacksListeners(type) : lacksSenders(type));
  });
  if (found === undefined) return undefined;
  if (isUsed)
    return mismatchFinding(missing, picture, found, found.isDoubtful ? "unseen" : "wrong");
  const { type, cause, difference, remedy } = found;
  const users = [...nodesOf(type.senders), ...nodesOf(type.listeners)];
  const text = `Nobody uses ${picture.topic}, but ${picture.who(users, "uses", "use")} ${type.topic}`;
  return { cause, state: "wrong", text, evidence: `they differ ${difference}`, remedy };
}

/** Reports a similar type that has the missing side, even if it has the other side too. */
export function likeNamesake(missing: End, picture: Picture): Finding | undefined {
  const found = find(picture, ({ senders, listeners }) => {
    return (missing === "sender" ? senders : listeners).length > 0;
  });
  if (found?.isSlip !== true) return undefined;
  return mismatchFinding(missing, picture, found, found.isCertain ? "wrong" : "unseen");
}

/** More findings of this kind would hide the others. */
const straysMax = 5;

/**
 * For a name that no program uses, such as a bare type name, reports the topics that contain it.
 */
export function completedNames({ topic, network }: Picture): readonly Finding[] {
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
export function strays(picture: Picture): readonly Finding[] {
  const { topic, network } = picture;
  const findings = network.types.flatMap((type): Finding | [] => {
    if (type.topic === topic || !(lacksListeners(type) || lacksSenders(type))) return [];
    const similar = namesakeOf(topic, [type.topic]);
    if (similar?.isSlip !== true) return [];
    const { cause, difference, remedy } = similar;
    const text = lacksSenders(type)
      ? `${picture.who(nodesOf(type.listeners), "listens", "listen")} to ${type.topic}, which nobody sends`
      : `${picture.who(nodesOf(type.senders), "sends", "send")} ${type.topic}, to which nobody listens`;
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
  { topic, network }: Picture,
  isFit: (type: NetworkType) => boolean,
): Found | undefined {
  const types = network.types.filter((type) => type.topic !== topic && isFit(type));
  const similar = namesakeOf(
    topic,
    types.map((type) => type.topic),
  );
  const type = types.find((each) => each.topic === similar?.topic);
  return similar && type && { ...similar, type };
}

/** Reports that the missing sender or receiver uses the similar topic. */
function mismatchFinding(
  missing: End,
  picture: Picture,
  { type, cause, difference, remedy, isCertain }: Found,
  state: Finding["state"],
): Finding {
  const { topic } = picture;
  const [sent, senders, subscribed, listeners] =
    missing === "sender"
      ? [type.topic, nodesOf(type.senders), topic, picture.to]
      : [topic, picture.from, type.topic, nodesOf(type.listeners)];
  const listening =
    listeners.length === 0 ? "nobody listens" : picture.who(listeners, "listens", "listen");
  const text = `${picture.who(senders, "sends", "send")} ${sent}, and ${listening} to ${subscribed}`;
  const alternative = isCertain ? "" : `; if they are two types, start the ${missing}`;
  const evidence = `they differ ${difference}`;
  return { cause, state, text, evidence, remedy: `${remedy}${alternative}` };
}

function lacksListeners({ senders, listeners }: NetworkType): boolean {
  return senders.length > 0 && listeners.length === 0;
}

function lacksSenders({ senders, listeners }: NetworkType): boolean {
  return senders.length === 0 && listeners.length > 0;
}

function nodesOf(ends: readonly { readonly node: string }[]): readonly string[] {
  return ends.map(({ node }) => node);
}
