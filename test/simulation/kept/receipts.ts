/** Records what has reached one subscriber, so that the checks need not ask the code under test. */
import type { ServedValue, Unreadable } from "./values.ts";

/** The last value that has arrived from one sender for one key. */
interface Receipt {
  readonly served: ServedValue;
  readonly sequence: number;
  /** True if the value is unreadable, or a later value of its sender has an unreadable key. */
  isUnusable: boolean;
  /** For an unreadable value: the sender's last readable one, which the subscriber may still hold. */
  readonly readable: ServedValue | undefined;
  /** When the sender's last readable value with an age seems to be sent. Delayed snapshots make that later. */
  seemsSentMs: number;
  /** False while `seemsSentMs` is that of an earlier value. */
  hasAge?: boolean;
}

export type HeldValue = Pick<Receipt, "served" | "isUnusable" | "seemsSentMs">;

export class Receipts {
  readonly #byKey = new Map<string, Map<string, Receipt>>();

  isUnusable({ sent, sender }: ServedValue): boolean {
    return this.#byKey.get(sent.key)?.get(sender)?.isUnusable === true;
  }

  /** The values of a key that have arrived, and have not been replaced by their senders. */
  heldOf(key: string): HeldValue[] {
    return [...(this.#byKey.get(key)?.values() ?? [])].flatMap((receipt) =>
      receipt.readable ? [receipt, { ...receipt, served: receipt.readable }] : [receipt],
    );
  }

  add(served: ServedValue, sequence: number, unreadable: Unreadable | undefined): void {
    const { sender, sent } = served;
    if (unreadable === "key") {
      for (const bySender of this.#byKey.values()) {
        const earlier = bySender.get(sender);
        if (earlier !== undefined && earlier.sequence < sequence) earlier.isUnusable = true;
      }
      return;
    }
    let bySender = this.#byKey.get(sent.key);
    if (bySender === undefined) this.#byKey.set(sent.key, (bySender = new Map<string, Receipt>()));
    const before = bySender.get(sender);
    if (before !== undefined && before.sequence >= sequence) return;
    const isUnusable = unreadable !== undefined;
    const readable = isUnusable ? (before?.readable ?? before?.served) : undefined;
    const seemsSentMs = before?.seemsSentMs ?? Number.NEGATIVE_INFINITY;
    bySender.set(sender, { served, sequence, isUnusable, readable, seemsSentMs });
  }

  /** A snapshot has given the age of a value. */
  addAge({ sent, sender }: ServedValue, sequence: number, seemsSentMs: number): void {
    const receipt = this.#byKey.get(sent.key)?.get(sender);
    if (receipt?.sequence !== sequence || receipt.isUnusable) return;
    receipt.seemsSentMs = receipt.hasAge ? Math.min(receipt.seemsSentMs, seemsSentMs) : seemsSentMs;
    receipt.hasAge = true;
  }
}
