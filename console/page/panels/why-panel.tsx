/** Says whether a type arrives, and if not, why and what to do. */
import type { VNode } from "preact";
import { useEffect } from "preact/hooks";
import type { Graph, TypeDetail } from "../../../src/server/console/api.ts";
import { formatClock } from "../../../src/server/console/format.ts";
import { useQuery } from "../client.ts";
import { Icon } from "../icon.tsx";
import { problemCount, status } from "../network.ts";
import { view } from "../view.ts";
import { type Card, cardsOf } from "./why/cards.ts";
import { runsOf } from "./why/near-miss.ts";

const looks = {
  wrong: { rank: 0, icon: "wrong", label: "Problem" },
  silent: { rank: 1, icon: "clock", label: "Silent" },
  note: { rank: 2, icon: "info", label: "Note" },
  ok: { rank: 3, icon: "ok", label: "Fine" },
  unseen: { rank: 4, icon: "why", label: "Cannot be checked" },
} as const;

export function WhyPanel({ detail }: { readonly detail: TypeDetail }): VNode {
  const { topic, name } = detail;
  const findings = useQuery("why", { topic }, 1000);
  const graph = useQuery("graph", { topic }, 1000);
  const { shown = [], folded } = graph ? cardsOf(findings ?? [], detail, graph) : {};
  const cards = graph ? [...shown, ...silentCards(detail, graph)] : [];
  cards.sort((a, b) => looks[a.tone].rank - looks[b.tone].rank);
  const wrongCount = cards.filter(({ tone }) => tone === "wrong").length;
  useEffect(() => {
    problemCount.value = wrongCount;
    return () => void (problemCount.value = 0);
  }, [wrongCount]);

  return (
    <>
      <div class="row why-heading">
        <h2>Does {name} arrive?</h2>
        {view.atMs.value !== undefined && <span class="faint small push">now, not paused</span>}
      </div>
      {cards.length === 0 && !folded && (
        <p class="faint small finding-none">
          {status.value?.isRecording
            ? "Only a live network can be diagnosed."
            : "Watching the programs…"}
        </p>
      )}
      {cards.map((card) => (
        <FindingCard card={card} />
      ))}
      {folded && (
        <details>
          <summary class="finding" data-tone={folded.tone}>
            <Icon name={looks[folded.tone].icon} label={looks[folded.tone].label} />
            <b>{folded.title}</b>
            <Icon name="open" />
          </summary>
          {folded.cards.map((card) => (
            <FindingCard card={card} />
          ))}
        </details>
      )}
    </>
  );
}

function FindingCard({ card: { tone, title, names, lines } }: { readonly card: Card }): VNode {
  return (
    <div class="finding" data-tone={tone}>
      <Icon name={looks[tone].icon} label={looks[tone].label} />
      <b>{title}</b>
      {names && (
        <div class="near-miss">
          {names.map(({ users, text }, index) => (
            <>
              <span>{users}</span>
              <Marked text={text} other={names[1 - index]?.text ?? ""} />
            </>
          ))}
        </div>
      )}
      {lines.map((line) => (
        <p>{line}</p>
      ))}
    </div>
  );
}

function Marked({ text, other }: { readonly text: string; readonly other: string }): VNode {
  const runs = runsOf(text, other);
  return <code>{runs.map((run) => (run.isDifferent ? <mark>{run.text}</mark> : run.text))}</code>;
}

/** A program that has gone is no longer on the network, so only the history knows of it. */
function silentCards({ topic, kept }: TypeDetail, { types, programs }: Graph): readonly Card[] {
  const senders = types.find((type) => type.topic === topic)?.senders ?? [];
  const line = `Killed, stopped or cut off: from here these look the same.${kept ? " Its values are stale." : ""}`;
  return programs
    .flatMap(({ id, name, silentSinceMs }): Card | [] => {
      if (silentSinceMs === undefined || !senders.some(({ program }) => program === id)) return [];
      const title = `${name} is silent since ${formatClock(silentSinceMs)}`;
      return { tone: "silent", title, lines: [line] };
    })
    .slice(-5);
}
