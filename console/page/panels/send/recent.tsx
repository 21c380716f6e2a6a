/** Sends messages, and lists the last ones with their outcomes. */
import { signal } from "@preact/signals";
import type { VNode } from "preact";
import type { Content, RowId } from "../../../../src/server/console/api.ts";
import { formatClock } from "../../../../src/server/console/format.ts";
import { command } from "../../client.ts";
import { status } from "../../network.ts";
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

interface Outcome {
  readonly text: string;
  readonly reply?: Content;
  readonly isFailure?: boolean;
  /** Present if the console may still keep the value. */
  readonly kept?: RowId;
}

interface Entry {
  readonly id: number;
  readonly timeMs: number;
  readonly outgoing: Outgoing;
  readonly outcome: Outcome;
}

const entriesMax = 8;
const entries = signal<readonly Entry[]>([]);
let count = 0;

/** Sends once, and never retries. A failure becomes the outcome in the list. */
export async function submit(outgoing: Outgoing): Promise<void> {
  const [id, timeMs] = [++count, status.peek()?.nowMs ?? Date.now()];
  const waiting = { text: outgoing.isRequest ? "Waiting for the reply…" : "Sending…" };
  entries.value = [{ id, timeMs, outgoing, outcome: waiting }, ...entries.value].slice(
    0,
    entriesMax,
  );
  const outcome = await outcomeOf(outgoing).catch((cause: unknown): Outcome => {
    // `fetch` throws a TypeError, perhaps after the server has acted.
    const text =
      cause instanceof TypeError
        ? "The connection failed. The message may have been sent."
        : `Failed: ${cause instanceof Error ? cause.message : String(cause)}`;
    return { text, isFailure: true };
  });
  entries.value = entries.value.map((entry) => {
    if (entry.id === id) return { ...entry, outcome };
    // Its button would withdraw the new value.
    const { kept, ...rest } = entry.outcome;
    const isReplaced = kept?.topic === outcome.kept?.topic && kept?.key === outcome.kept?.key;
    return isReplaced ? { ...entry, outcome: rest } : entry;
  });
}

async function withdraw(id: number, kept: RowId): Promise<void> {
  const outcome = await command("withdraw", kept).then(
    (result): Outcome =>
      typeof result === "object"
        ? { text: `Withdrawn, with a warning: ${result.warning}`, isFailure: true }
        : { text: result ? "Withdrawn" : "Already replaced or withdrawn" },
    (cause: unknown): Outcome => {
      const reason = cause instanceof Error ? cause.message : String(cause);
      return { text: `Withdrawing failed: ${reason}`, isFailure: true, kept };
    },
  );
  entries.value = entries.value.map((entry) => (entry.id === id ? { ...entry, outcome } : entry));
}

async function outcomeOf({ topic, json, key, isRequest }: Outgoing): Promise<Outcome> {
  const input = { topic, json: compact(json) };
  if (!isRequest) {
    const { warnings = [], kept } = await command(
      "send",
      key === undefined ? input : { ...input, key },
    );
    const place = kept && { kept: { topic, ...kept } };
    if (warnings.length === 0) return { ...place, text: "Sent" };
    return { ...place, text: `Sent, with a warning: ${warnings.join("; ")}`, isFailure: true };
  }
  const asked = await command("ask", input);
  if ("reply" in asked) {
    const text = `${asked.responderName ?? "A program"} replied in ${Math.round(asked.durationMs)} ms`;
    return { text, reply: asked.reply };
  }
  const what = asked.reason === "error" ? "The handler failed" : `No reply (${asked.reason})`;
  return { text: `${what}: ${asked.message}`, isFailure: true };
}

export function Recent({ onEdit }: { readonly onEdit: (outgoing: Outgoing) => void }): VNode {
  return (
    <div class="recent small" role="log" aria-label="Recently sent">
      {entries.value.map(({ id, timeMs, outgoing, outcome }) => (
        <div key={id} class="recent-entry">
          <span class="faint">{formatClock(timeMs)}</span>
          <span class="clip">{summaryOf(outgoing)}</span>
          <button type="button" class="link" onClick={() => onEdit(outgoing)}>
            Edit again
          </button>
          <div class="outcome">
            {outcome.reply && (
              <Payload content={outcome.reply} isExpanded={outcome.reply.byteCount > 200} />
            )}
            <p class={outcome.isFailure ? "problem" : "faint"}>
              {outcome.text}{" "}
              {outcome.kept && (
                <button
                  type="button"
                  class="link withdraw"
                  onClick={() => outcome.kept && void withdraw(id, outcome.kept)}
                >
                  Withdraw
                </button>
              )}
            </p>
          </div>
        </div>
      ))}
    </div>
  );
}

function summaryOf({ name, json }: Outgoing): string {
  const values = tokensOf(json).filter(({ kind }) => kind === "value");
  return `${name} ${values
    .slice(0, 6)
    .map(({ text }) => choiceText(text))
    .join(", ")}`;
}
