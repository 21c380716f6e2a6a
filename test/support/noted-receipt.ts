/** NotedReceipt: what a stream's message would tell its server, written down for tests. */
import type { Receipt } from "../../src/core/delivery.ts";

export class NotedReceipt implements Receipt {
  isRecalled = false;
  /** How many reactants and queues still have the message. */
  holders = 0;
  readonly failures: unknown[] = [];

  hold(): void {
    this.holders += 1;
  }

  release(): void {
    this.holders -= 1;
  }

  failed(cause: unknown): void {
    this.failures.push(cause);
  }
}
