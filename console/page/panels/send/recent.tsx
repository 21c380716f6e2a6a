/** Sends messages, and lists the last ones with their outcomes. */
import { signal } from "@preact/signals";
import type { VNode } from "preact";
import type { Content, RowId } from "../../../../src/server/console/api.ts";
import { formatClock, shorten } from "../../../../src/server/console/format.ts";
import { command } from "../../client.ts";
import { status } from "../../network.ts";
import {
  type Action,
  attempt,
  type Outcome,
  OutcomeText,
  type ReportedOutcome,
  warningOf,
} from "../../outcomes.tsx";
import { compact, tokensOf } from "../json-text.ts";
import { Payload } from "../messages/payload.tsx";
import { choiceText } from "../schema/shape.ts";

export interface Outgoing {
  readonly topic: string;
  readonly name: string;
  readonly json: string;
  readonly key: string | undefined;
  readonly isRequest: boolean;
}

interface Result {
  readonly text?: string;
  /** Replaces the text if the command did not simply succeed. */
  readonly outcome?: ReportedOutcome | undefined;
  readonly reply?: Content;
  /** Present if the console may still keep the value. */
  readonly kept?: RowId;
}

interface Entry {
  readonly id: number;
  readonly timeMs: number;
  readonly outgoing: Outgoing;
  readonly result: Result;
}

const entriesMax = 8;
const valueLengthMax = 60;
const entries = signal<readonly Entry[]>([]);
let count = 0;

/** Sends once, and never retries. A failure becomes the outcome in the list. */
export async function submit(outgoing: Outgoing): Promise<void> {
  const [id, timeMs] = [++count, status.peek()?.nowMs ?? Date.now()];
  let result: Result = { text: outgoing.isRequest ? "Waiting for the reply…" : "Sending…" };
  entries.value = [{ id, timeMs, outgoing, result }, ...entries.value].slice(0, entriesMax);
  const outcome = await attempt(actionOf(outgoing), async () => {
    const { problem, ...rest } = await (outgoing.isRequest ? ask(outgoing) : send(outgoing));
    result = rest;
    return problem;
  });
  entries.value = entries.value.map((entry) => {
    if (entry.id === id) return { ...entry, result: { ...result, outcome } };
    // Its button would withdraw the new value.
    const { kept, ...rest } = entry.result;
    const isReplaced = kept?.topic === result.kept?.topic && kept?.key === result.kept?.key;
    return isReplaced ? { ...entry, result: rest } : entry;
  });
}

/** For a message that its form has refused, if that form is no longer shown. */
export async function reportUnsent(outgoing: Outgoing, reason: string): Promise<void> {
  const text = `Nothing was sent. ${reason}`;
  await attempt(actionOf(outgoing), () => Promise.resolve({ kind: "failed", text }));
}

function actionOf(outgoing: Outgoing): Action {
  return {
    control: `send ${outgoing.topic}`,
    title: `${outgoing.isRequest ? "Ask" : "Send"} ${summaryOf(outgoing)}`,
    doubt: "The message may have been sent.",
  };
}

async function withdraw({ id, outgoing }: Entry, kept: RowId): Promise<void> {
  const action = {
    control: `withdraw ${id}`,
    title: `Withdraw ${summaryOf(outgoing)}`,
    doubt: "The value may not be withdrawn.",
  };
  let result: Result = { kept };
  const outcome = await attempt(action, async () => {
    const reply = await command("withdraw", kept);
    result = { text: reply === false ? "Already replaced or withdrawn" : "Withdrawn" };
    return typeof reply === "object" ? warningOf("Withdrawn", [reply.warning]) : undefined;
  });
  entries.value = entries.value.map((entry) =>
    entry.id === id ? { ...entry, result: { ...result, outcome } } : entry,
  );
}

type Replied = Result & { readonly problem?: Outcome | undefined };

async function send({ topic, json, key }: Outgoing): Promise<Replied> {
  const input = { topic, json: compact(json), ...(key !== undefined && { key }) };
  const { warnings, kept } = await command("send", input);
  return {
    text: "Sent",
    problem: warningOf("Sent", warnings),
    ...(kept && { kept: { topic, ...kept } }),
  };
}

async function ask({ topic, json }: Outgoing): Promise<Replied> {
  const asked = await command("ask", { topic, json: compact(json) });
  if ("reply" in asked) {
    const text = `${asked.responderName ?? "A program"} replied in ${Math.round(asked.durationMs)} ms`;
    return { text, reply: asked.reply };
  }
  const what = asked.reason === "error" ? "The handler failed" : `No reply (${asked.reason})`;
  return { problem: { kind: "failed", text: `${what}: ${asked.message}` } };
}

export function Recent({ onEdit }: { readonly onEdit: (outgoing: Outgoing) => void }): VNode {
  return (
    <div class="recent small" role="log" aria-label="Recently sent">
      {entries.value.map((entry) => (
        <div key={entry.id} class="recent-entry">
          <span class="faint">{formatClock(entry.timeMs)}</span>
          <span class="clip">{summaryOf(entry.outgoing)}</span>
          <button type="button" class="link" onClick={() => onEdit(entry.outgoing)}>
            Edit again
          </button>
          <EntryResult entry={entry} />
        </div>
      ))}
    </div>
  );
}

function EntryResult({ entry }: { readonly entry: Entry }): VNode {
  const { text, outcome, reply, kept } = entry.result;
  const button = kept && (
    <button type="button" class="link withdraw" onClick={() => void withdraw(entry, kept)}>
      Withdraw
    </button>
  );
  return (
    <div class="outcome">
      {reply && <Payload content={reply} isExpanded={reply.byteCount > 200} />}
      {outcome ? (
        <OutcomeText outcome={outcome} class="problem">
          {button}
        </OutcomeText>
      ) : (
        <p class="faint">
          {text} {button}
        </p>
      )}
    </div>
  );
}

function summaryOf({ name, json }: Outgoing): string {
  const values = tokensOf(json).filter(({ kind }) => kind === "value");
  const texts = values.slice(0, 6).map(({ text }) => shorten(choiceText(text), valueLengthMax));
  return `${name} ${texts.join(", ")}`;
}
