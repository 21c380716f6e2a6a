/** Shortens the findings of `plexo why` for a narrow panel that already names the type. */
import type { Finding } from "plexo/network";
import type { Graph, GraphLink, GraphType } from "../../../api.ts";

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

/** @param graph The type and those with nearly the same name. */
export function cardsOf(
  findings: readonly Finding[],
  topic: string,
  graph: Graph,
): readonly Card[] {
  const own = graph.types.find((type) => type.topic === topic);
  const arrivals = findings.filter(
    ({ state, text }) => state === "ok" && text.includes(` gets ${topic}`),
  );
  const isMerged = arrivals.length > 1;
  const cards = findings.flatMap((finding): Card | [] => {
    if (isMerged && arrivals.includes(finding)) return [];
    const { state, text, evidence, remedy } = finding;
    const short = (sentence: string) => sentence.replaceAll(topic, () => own?.name ?? topic);
    const plain = { tone: state, title: short(text), lines: sentencesOf(evidence, remedy) };
    return (own && nearMissCard(finding, own, graph)) ?? plain;
  });
  if (isMerged) {
    const names = arrivals.map(({ text }) => text.slice(0, text.indexOf(` gets ${topic}`)));
    const lines = ["Their handlers were called while the console watched."];
    cards.push({ tone: "ok", title: `${listOf(names)} get it`, lines });
  }
  return cards;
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
  const withVerb = (names: readonly string[], verb: string): string => {
    return `${listOf(names)} ${verb}${new Set(names).size === 1 ? "s" : ""}`;
  };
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
    /^(?:a|the|it|its|they|in|no|only|share|give|check|make|start|compare|change|correct|use) /;
  return texts.flatMap((text) => {
    if (text === undefined) return [];
    const end = text.endsWith("?") ? "" : ".";
    return word.test(text) ? `${text.charAt(0).toUpperCase()}${text.slice(1)}${end}` : text;
  });
}
