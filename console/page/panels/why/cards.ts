/** Shortens the findings of `plexo why` for a narrow panel that already names the type. */
import type { Finding, FindingCause } from "plexo/network";
import type {
  Graph,
  GraphLink,
  GraphType,
  TypeDetail,
} from "../../../../src/server/console/api.ts";

export interface Card {
  readonly tone: Finding["state"] | "silent";
  readonly title: string;
  readonly lines: readonly string[];
  /** Two names that are nearly the same, each with its users. */
  readonly names?: readonly [Name, Name];
}

interface Name {
  readonly users: string;
  readonly text: string;
}

const lists = new Intl.ListFormat("en-GB");
const namesMax = 5;

export function listOf(names: readonly string[]): string {
  const unique = [...new Set(names)].sort();
  if (unique.length <= namesMax) return lists.format(unique);
  return lists.format([...unique.slice(0, namesMax - 1), `${unique.length - namesMax + 1} more`]);
}

type Line = Pick<Card, "tone" | "title">;

/** Problems get a card each. All other findings are folded into one line. */
export interface Cards {
  readonly shown: readonly Card[];
  readonly folded?: Line & { readonly cards: readonly Card[] };
}

/** Guesses that a healthy type has too, for example between a message and the report of its arrival. */
const guesses = new Set<FindingCause>([
  "elsewhere",
  "stranger",
  "no-answer",
  "filter",
  "connection",
  "too-early",
  "idle",
]);

/** @param graph The type and those with nearly the same name. */
export function cardsOf(
  findings: readonly Finding[],
  { topic, responders }: Pick<TypeDetail, "topic" | "responders">,
  graph: Graph,
): Cards {
  const own = graph.types.find((type) => type.topic === topic);
  const short = (sentence: string): string => sentence.replaceAll(topic, () => own?.name ?? topic);
  const cardOf = (finding: Finding): Card => {
    const { state, text, evidence, remedy } = finding;
    // Silence alone is no fault: an alarm has no sender until it fires.
    const tone = finding.cause === "nobody-sends" && state === "wrong" ? "note" : state;
    const plain = { tone, title: short(text), lines: sentencesOf(evidence, remedy) };
    return (own && nearMissCard(finding, own, graph)) ?? plain;
  };
  const isAbsence = ({ cause }: Finding): boolean => cause.startsWith("nobody-");
  const hasNoReason = findings.every((each) => isQuiet(each) || isAbsence(each));
  const unused = hasNoReason ? unusedLine(findings, own, responders) : undefined;
  const quiet = unused === undefined ? findings.filter(isQuiet) : findings;
  const shown = findings.filter((each) => !quiet.includes(each)).map(cardOf);
  if (quiet.length === 0) return { shown };
  const title = shown.length > 0 ? "Other possible causes" : "No arrival observed";
  const line = unused ?? arrivalLine(quiet, topic) ?? { tone: "unseen", title };
  return { shown, folded: { tone: line.tone, title: short(line.title), cards: quiet.map(cardOf) } };
}

function isQuiet({ state, cause }: Finding): boolean {
  if (state === "unseen") return guesses.has(cause);
  return state === "ok" || (state === "note" && cause === "idle");
}

/** No problem: a responder without a requester, an alarm that has not fired, a sensor that only the console observes. */
function unusedLine(
  findings: readonly Finding[],
  own: GraphType | undefined,
  responders: readonly string[],
): Line | undefined {
  if (responders.length > 0 && findings.some(({ cause }) => cause === "nobody-sends")) {
    return { tone: "ok", title: `${withVerb(responders, "wait")} for requests` };
  }
  if (findings.some(({ cause }) => cause === "nobody-sends")) {
    return { tone: "note", title: "No sender at present" };
  }
  const isSent = own?.senders.some(({ state }) => state === "ok");
  if (!isSent || own?.receivers.length !== 0) return undefined;
  return { tone: "note", title: "No subscriber was found" };
}

function arrivalLine(findings: readonly Finding[], topic: string): Line | undefined {
  const namesBefore = (words: string): string[] =>
    findings.flatMap(({ state, text }) => {
      return state !== "unseen" && text.includes(words) ? text.slice(0, text.indexOf(words)) : [];
    });
  const [first, second] = findings.filter(({ state }) => state === "ok");
  if (first !== undefined && second === undefined) return { tone: "ok", title: first.text };
  if (first !== undefined) {
    const names = [...namesBefore(` gets ${topic}`), ...namesBefore(` replies to ${topic}`)];
    return { tone: "ok", title: `${withVerb(names, "get")} it` };
  }
  if (namesBefore(` keeps ${topic}`).length === findings.length) {
    return { tone: "note", title: "Kept; idle now" };
  }
  const followers = namesBefore(` follows ${topic}`);
  const names = namesBefore(" has received ");
  if (followers.length > 0)
    return { tone: "ok", title: `${withVerb([...followers, ...names], "follow")} it; idle now` };
  return names.length === 0
    ? undefined
    : { tone: "ok", title: `${listOf(names)} got it; idle now` };
}

function withVerb(names: readonly string[], verb: string): string {
  return `${listOf(names)} ${verb}${new Set(names).size === 1 ? "s" : ""}`;
}

function nearMissCard(finding: Finding, own: GraphType, graph: Graph): Card | undefined {
  const { cause, state, text, remedy } = finding;
  if (cause !== "other-name" && cause !== "other-codec") return undefined;
  const words = text.split(/[ ,]+/);
  const other = graph.types.find(({ topic }) => topic !== own.topic && words.includes(topic));
  if (other === undefined) return undefined;
  const isOwnSent = own.senders.length > 0 && other.receivers.length > 0;
  const [sent, wanted] = isOwnSent ? [own, other] : [other, own];
  const namesOf = (links: readonly GraphLink[]): readonly string[] => {
    const live = links.filter((link) => link.state !== "silent");
    return graph.programs.flatMap(({ id, name }) =>
      live.some((link) => link.program === id) ? name : [],
    );
  };
  const [senders, receivers] = [namesOf(sent.senders), namesOf(wanted.receivers)];
  if (senders.length === 0 || receivers.length === 0) return undefined;
  const isNameEnough = cause === "other-name" && own.namespace === other.namespace;
  const textOf = (type: GraphType) => (isNameEnough ? type.name : type.topic);
  return {
    // For this type it is only a note, but for that subscriber nothing arrives.
    tone: state === "note" && wanted.senders.length === 0 ? "wrong" : state,
    title: `${withVerb(receivers, "listen")} to another ${cause === "other-name" ? "name" : "codec"}`,
    lines: sentencesOf(remedy),
    names: [
      { users: withVerb(senders, "send"), text: textOf(sent) },
      { users: withVerb(receivers, "want"), text: textOf(wanted) },
    ],
  };
}

/** A capital letter would falsify a name or a command, so only known words get one. */
function sentencesOf(...texts: readonly (string | undefined)[]): readonly string[] {
  const word =
    /^(?:a|the|it|its|they|in|no|only|share|give|check|make|start|compare|change|correct|use|save) /;
  return texts.flatMap((text) => {
    if (text === undefined) return [];
    const end = text.endsWith("?") ? "" : ".";
    return word.test(text) ? `${text.charAt(0).toUpperCase()}${text.slice(1)}${end}` : text;
  });
}
