/** What the writers and the operator have done, and when. Times are seconds since the site's start. */

export type WriteKind = "save" | "delete" | "override" | "withdraw";

export interface Span {
  readonly began: number;
  readonly ended: number;
}

/** It ends with its confirmation. The writes of one key never overlap. */
export interface Write extends Span {
  readonly kind: WriteKind;
  /** Unique within its key. Overrides are negative. Undefined for a deletion or withdrawal. */
  readonly value: number | undefined;
  readonly attemptCount: number;
}

export type Member = "replica 1" | "replica 2" | "scheduler";

/** It ends when the member is ready again, or its link to NATS is back. */
export interface Outage extends Span {
  readonly member: Member;
  readonly kind: "restart" | "cut";
}

export class History {
  readonly writesByKey = new Map<string, Write[]>();
  readonly outages: Outage[] = [];
  /** The times at which every reader was right. */
  readonly calmTimes: number[] = [];
  readonly actions: string[] = [];
  readonly #startMs = performance.now();

  now(): number {
    return (performance.now() - this.#startMs) / 1_000;
  }

  note(action: string): void {
    this.actions.push(`${this.now().toFixed(3)} ${action}`);
  }

  writesOf(key: string): Write[] {
    const writes = this.writesByKey.get(key) ?? [];
    this.writesByKey.set(key, writes);
    return writes;
  }

  /** Records that `members` are out while `act` runs. */
  async outage(
    kind: Outage["kind"],
    members: readonly Member[],
    act: () => Promise<unknown>,
  ): Promise<void> {
    const began = this.now();
    await act();
    for (const member of members) this.outages.push({ member, kind, began, ended: this.now() });
  }

  describe(key: string): string[] {
    return this.writesOf(key).map(({ kind, value, began, ended, attemptCount }) => {
      const attempts = attemptCount > 1 ? `, in ${attemptCount} attempts` : "";
      const what = value === undefined ? kind : `${kind} ${value}`;
      return `${began.toFixed(3)} to ${ended.toFixed(3)} ${what}${attempts}`;
    });
  }
}
