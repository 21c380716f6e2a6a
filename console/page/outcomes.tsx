/**
 * The outcomes of commands that did not simply succeed. The page owns them, because a control may be gone
 * when its reply arrives. Each is on the screen, at its control or else as a notice, until the user
 * dismisses it or uses that control again.
 */
import { type Signal, signal } from "@preact/signals";
import type { ComponentChildren, VNode } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { NoReplyError } from "./client.ts";
import { estimateNowMs } from "./network.ts";

export interface Action {
  /** Identifies the control, also after it has been rendered anew. */
  readonly control: string;
  /** What the user asked for, such as `Change Tank A Set point to 9.5 °C`. */
  readonly title: string;
  /** What a missing reply means, such as `The value may not be saved.` */
  readonly doubt: string;
}

export interface Outcome {
  readonly kind: "failed" | "unknown" | "warning";
  readonly text: string;
}

export interface ReportedOutcome extends Outcome {
  readonly action: Action;
  readonly timeMs: number;
  /** Whether its text at the control is on the screen. */
  readonly isInView: Signal<boolean>;
}

/** Runs a command, and resolves with nothing if it simply succeeds. */
type Work = () => Promise<Outcome | undefined>;

const pending = signal<readonly ReportedOutcome[]>([]);
/** Rounding keeps the visible share of a text just under 1. */
const visibleShareMin = 0.9;

/** The outcomes that need a notice. An unknown one always does, since its control soon goes. */
export function noticedOutcomes(): readonly ReportedOutcome[] {
  return pending.value.filter(({ kind, isInView }) => kind === "unknown" || !isInView.value);
}

export function dismissOutcome(outcome: ReportedOutcome | undefined): void {
  pending.value = pending.peek().filter((each) => each !== outcome);
}

/** Never rejects, and never retries. */
export async function attempt(action: Action, work: Work): Promise<ReportedOutcome | undefined> {
  const timeMs = estimateNowMs();
  pending.value = pending.peek().filter((each) => each.action.control !== action.control);
  const outcome = await work().catch(
    (error: unknown): Outcome =>
      error instanceof NoReplyError
        ? { kind: "unknown", text: `The connection failed. ${action.doubt}` }
        : {
            kind: "failed",
            text: `Failed: ${error instanceof Error ? error.message : String(error)}`,
          },
  );
  if (outcome === undefined) return undefined;
  const reported = { ...outcome, action, timeMs, isInView: signal(false) };
  pending.value = [reported, ...pending.peek()];
  return reported;
}

/** @param done Such as `Saved`. */
export function warningOf(done: string, warnings: readonly string[] = []): Outcome | undefined {
  if (warnings.length === 0) return undefined;
  return { kind: "warning", text: `${done}, with a warning: ${warnings.join("; ")}` };
}

interface Attempts {
  readonly isBusy: boolean;
  /** Of the last command, until it is dismissed. */
  readonly outcome: ReportedOutcome | undefined;
  readonly run: (action: Action, work: Work) => Promise<void>;
  /** Call it when the user closes the form. A notice stays. */
  readonly acknowledge: () => void;
}

/** For a control that shows the outcome of its last command. */
export function useAttempts(): Attempts {
  const [last, setLast] = useState<ReportedOutcome | undefined>(undefined);
  const [runningCount, setRunningCount] = useState(0);
  return {
    isBusy: runningCount > 0,
    outcome: pending.value.find((each) => each === last),
    async run(action, work) {
      setRunningCount((count) => count + 1);
      setLast(await attempt(action, work));
      setRunningCount((count) => count - 1);
    },
    acknowledge() {
      if (last?.kind !== "unknown") dismissOutcome(last);
      setLast(undefined);
    },
  };
}

interface OutcomeTextProps {
  readonly outcome: ReportedOutcome;
  readonly id?: string;
  readonly class?: string;
  readonly children?: ComponentChildren;
}

/** Shows an outcome at its control. */
export function OutcomeText({ outcome, children, ...attributes }: OutcomeTextProps): VNode {
  const element = useRef<HTMLParagraphElement>(null);
  useLayoutEffect(() => {
    const text = element.current;
    if (text === null) return undefined;
    // The page must not scroll for a user who has moved on.
    if (text.parentElement?.contains(document.activeElement))
      text.scrollIntoView({ block: "nearest" });
    // The observer reports only after the next frame, in which a notice would flash.
    outcome.isInView.value = true;
    const observer = new IntersectionObserver(
      (changes) => {
        outcome.isInView.value = (changes.at(-1)?.intersectionRatio ?? 0) >= visibleShareMin;
      },
      { threshold: visibleShareMin },
    );
    observer.observe(text);
    return () => {
      observer.disconnect();
      outcome.isInView.value = false;
    };
  }, [outcome]);
  return (
    <p ref={element} role="alert" {...attributes}>
      {outcome.text} {children}
    </p>
  );
}

interface RowOutcomeProps {
  readonly outcome: ReportedOutcome | undefined;
  readonly id?: string;
  /** An open form has Cancel instead of Dismiss. */
  readonly hasForm?: boolean;
}

/** Shows an outcome in a row of a card. */
export function RowOutcome({ outcome, hasForm, ...attributes }: RowOutcomeProps): VNode | null {
  if (outcome === undefined) return null;
  return (
    <OutcomeText outcome={outcome} class="tile-warning outcome-text" {...attributes}>
      {!hasForm && (
        <button type="button" class="link" onClick={() => dismissOutcome(outcome)}>
          Dismiss
        </button>
      )}
    </OutcomeText>
  );
}
