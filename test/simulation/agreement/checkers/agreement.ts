/**
 * G1, agreement: all decisions on one type and epoch are equal, if any majorities of any two views have
 * a member in common. Only the views of ballots that reached a proposal count. If the condition does
 * not hold, for example after a split, nothing is guaranteed.
 */
import type { AgreementOutput, BallotOutput } from "../../../../src/protocol/consensus/output.ts";
import type { AgreementHost } from "../agreement-host.ts";
import { type Checker, Violation } from "./checker.ts";

/** The ballots on one type in one epoch. */
interface Question {
  readonly typeName: string;
  readonly epoch: bigint;
  /** The different views of ballots that reached a proposal. */
  readonly views: (readonly bigint[])[];
  readonly decisions: BallotOutput[];
}

export class AgreementChecker implements Checker {
  readonly name = "G1 agreement";
  /** The number of decided questions for which the condition held. */
  checkedCount = 0;
  /** For these questions, the number of further nodes that made a decision, too. */
  rivalCount = 0;
  /** True if something was decided, and the condition held for all decisions. */
  conditionHeld = false;
  readonly #questions = new Map<string, Question>();

  put(_host: AgreementHost, output: AgreementOutput): void {
    if (output.kind !== "ballot") return;
    if (output.step === "proposed") addView(this.#question(output).views, output.view);
    else if (output.step === "decided") this.#question(output).decisions.push(output);
  }

  ended(): void {
    let holdsForAll = true;
    for (const question of this.#questions.values()) {
      if (question.decisions.length === 0) continue;
      if (majoritiesMeet(question.views)) this.#check(question);
      else holdsForAll = false;
    }
    this.conditionHeld = holdsForAll && this.checkedCount > 0;
  }

  #check({ typeName, epoch, decisions }: Question): void {
    this.checkedCount += 1;
    this.rivalCount += new Set(decisions.map(({ ballot }) => ballot.instanceId)).size - 1;
    const [first, ...others] = decisions;
    const other = others.find(({ address }) => address !== first?.address);
    if (first === undefined || other === undefined) return;
    throw new Violation(
      this.name,
      `${typeName} in epoch ${epoch} is decided to be at ${first.address} by ${ballotText(first)} ` +
        `and at ${other.address} by ${ballotText(other)}`,
    );
  }

  #question({ typeName, epoch }: BallotOutput): Question {
    const key = `${typeName} ${epoch}`;
    let question = this.#questions.get(key);
    if (question === undefined) {
      question = { typeName, epoch, views: [], decisions: [] };
      this.#questions.set(key, question);
    }
    return question;
  }
}

/** Whether any majorities of any two views have a member in common. */
export function majoritiesMeet(views: readonly (readonly bigint[])[]): boolean {
  return views.every((left, index) =>
    views.slice(index + 1).every((right) => {
      const unionSize = new Set([...left, ...right]).size;
      return majorityOf(left) + majorityOf(right) > unionSize;
    }),
  );
}

function majorityOf(view: readonly bigint[]): number {
  return Math.floor(view.length / 2) + 1;
}

function addView(views: (readonly bigint[])[], view: readonly bigint[]): void {
  if (views.some((known) => known === view || isEqual(known, view))) return;
  views.push(view);
}

function isEqual(left: readonly bigint[], right: readonly bigint[]): boolean {
  return left.length === right.length && left.every((voterId, index) => voterId === right[index]);
}

function ballotText({ ballot, view }: BallotOutput): string {
  return `ballot ${ballot.proposalId}.${ballot.instanceId} in view ${view.join(",")}`;
}
