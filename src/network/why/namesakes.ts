/** Namesakes: types whose names are nearly the same, as after a typing mistake. */
import type { NetworkType } from "../network.ts";
import type { End, Finding } from "./finding.ts";
import { type Namesake, namesakeOf } from "./names.ts";
import { listed, type Picture } from "./picture.ts";

interface Found extends Namesake {
  readonly type: NetworkType;
}

/** One that lacks the other end, and was probably meant to be this one. */
export function lonelyNamesake(missing: End, picture: Picture): Finding | undefined {
  // A listener to a pattern does not mean this name.
  const isUsed = picture.from.length > 0 || picture.network.type(picture.topic) !== undefined;
  const found = find(picture, (type) => {
    return !isUsed || (missing === "sender" ? isUnheard(type) : isUnsent(type));
  });
  if (found === undefined) return undefined;
  if (isUsed) return apart(missing, picture, found, found.isDoubtful ? "unseen" : "wrong");
  const { type, cause, difference, remedy } = found;
  const users = [...nodesOf(type.senders), ...nodesOf(type.listeners)];
  const text = `Nobody uses ${picture.topic}, but ${picture.who(users, "uses", "use")} ${type.topic}`;
  return { cause, state: "wrong", text, evidence: `they differ ${difference}`, remedy };
}

/** One with both ends, of which this end may have been meant to be another one. */
export function likeNamesake(missing: End, picture: Picture): Finding | undefined {
  const found = find(picture, ({ senders, listeners }) => {
    return (missing === "sender" ? senders : listeners).length > 0;
  });
  if (found?.isSlip !== true) return undefined;
  return apart(missing, picture, found, found.isCertain ? "wrong" : "unseen");
}

/** More would hide the rest. */
const straysMax = 5;

/** For a name that nobody uses: the topics that contain it, such as those of a type name. */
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

/** Those that lack an end, while this one has both. */
export function strays(picture: Picture): readonly Finding[] {
  const { topic, network } = picture;
  const findings = network.types.flatMap((type): Finding | [] => {
    if (type.topic === topic || !(isUnheard(type) || isUnsent(type))) return [];
    const namesake = namesakeOf(topic, [type.topic]);
    if (namesake?.isSlip !== true) return [];
    const { cause, difference, remedy } = namesake;
    const text = isUnsent(type)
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
  const namesake = namesakeOf(
    topic,
    types.map((type) => type.topic),
  );
  const type = types.find((each) => each.topic === namesake?.topic);
  return namesake && type && { ...namesake, type };
}

/** The missing end of one type is at the other one. */
function apart(
  missing: End,
  picture: Picture,
  { type, cause, difference, remedy, isCertain }: Found,
  state: Finding["state"],
): Finding {
  const { topic } = picture;
  const [sent, senders, heard, listeners] =
    missing === "sender"
      ? [type.topic, nodesOf(type.senders), topic, picture.to]
      : [topic, picture.from, type.topic, nodesOf(type.listeners)];
  const listening =
    listeners.length === 0 ? "nobody listens" : picture.who(listeners, "listens", "listen");
  const text = `${picture.who(senders, "sends", "send")} ${sent}, and ${listening} to ${heard}`;
  const alternative = isCertain ? "" : `; if they are two types, start the ${missing}`;
  const evidence = `they differ ${difference}`;
  return { cause, state, text, evidence, remedy: `${remedy}${alternative}` };
}

function isUnheard({ senders, listeners }: NetworkType): boolean {
  return senders.length > 0 && listeners.length === 0;
}

function isUnsent({ senders, listeners }: NetworkType): boolean {
  return senders.length === 0 && listeners.length > 0;
}

function nodesOf(ends: readonly { readonly node: string }[]): readonly string[] {
  return ends.map(({ node }) => node);
}
