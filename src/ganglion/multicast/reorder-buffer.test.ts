import { describe, expect, test } from "vitest";
import type { SourceId } from "../epgm/listener.ts";
import { ReorderBuffer } from "./reorder-buffer.ts";

// Two sources of one process, and one of another.
const [old, young, stranger] = ["706c00000001.10", "706c00000001.11", "706c00000002.10"] as const;

/** An intake, and what it does. */
class Desk {
  readonly delivered: string[] = [];
  readonly overflowed: string[] = [];
  gaps = 0;
  open: SourceId[] = [];
  /** What the next delivery has to wait for. */
  wait: Promise<void> | undefined;
  readonly intake = new ReorderBuffer<string>({
    deliver: (message) => {
      this.delivered.push(message);
      return this.wait;
    },
    overflowed: (message) => this.overflowed.push(message),
    gap: () => {
      this.gaps += 1;
    },
    openSources: () => this.open,
  });

  arrive(source: SourceId, ...messages: readonly string[]): void {
    if (!this.open.includes(source)) this.open.push(source);
    for (const message of messages) this.intake.arrive(source, message, { nowMs: () => 0 });
  }

  finish(source: SourceId): void {
    this.open = this.open.filter((each) => each !== source);
    this.intake.finish(source);
  }
}

describe("a sender that moves to another address", () => {
  test("messages from the new address wait for the end of those from the old one", () => {
    const desk = new Desk();
    desk.arrive(old, "1");
    desk.arrive(young, "3");
    desk.arrive(old, "2");
    expect(desk.delivered).toEqual(["1", "2"]);
    desk.finish(old);
    expect(desk.delivered).toEqual(["1", "2", "3"]);
    desk.arrive(young, "4");
    expect(desk.delivered).toEqual(["1", "2", "3", "4"]);
    expect(desk.gaps).toBe(0);
  });

  test("they wait at most 2 s, after which messages may be missing", () => {
    const desk = new Desk();
    desk.arrive(old, "1");
    desk.arrive(young, "3");
    expect(desk.intake.deadlineMs).toBe(2_000);
    desk.intake.wake(1_999);
    expect(desk.delivered).toEqual(["1"]);
    desk.intake.wake(2_000);
    expect(desk.delivered).toEqual(["1", "3"]);
    expect(desk.gaps).toBe(1);
    expect(desk.intake.deadlineMs).toBeUndefined();
  });

  test("they also wait if nothing from the old address has arrived yet", () => {
    const desk = new Desk();
    desk.open = [old];
    desk.arrive(young, "2");
    desk.arrive(old, "1");
    expect(desk.delivered).toEqual(["1"]);
    desk.finish(old);
    expect(desk.delivered).toEqual(["1", "2"]);
  });

  test("they do not wait for another process, nor for a source of another type", () => {
    const desk = new Desk();
    desk.arrive(stranger, "a");
    desk.open.push(old);
    desk.intake.markOtherType(old);
    desk.arrive(young, "1");
    expect(desk.delivered).toEqual(["a", "1"]);
    expect(desk.intake.sendsAnotherType(old)).toBe(true);
    expect(desk.intake.sendsAnotherType(young)).toBe(false);
  });
});

describe("a reactant whose queue is full", () => {
  test("further messages are delivered one by one, in order", async () => {
    const desk = new Desk();
    let free = (): void => {};
    const isFree = new Promise<void>((resolve) => {
      free = resolve;
    });
    desk.wait = isFree;
    desk.arrive(old, "1", "2", "3");
    expect(desk.delivered).toEqual(["1"]);
    expect(desk.intake.depth).toBe(2);
    desk.wait = undefined;
    free();
    await isFree;
    await Promise.resolve();
    expect(desk.delivered).toEqual(["1", "2", "3"]);
    expect(desk.intake.depth).toBe(0);
  });

  test("a thousand messages wait, and further ones are dropped and reported, as is the rest at the close", () => {
    const desk = new Desk();
    desk.wait = new Promise(() => {});
    const messages = Array.from({ length: 1_003 }, (_, index) => String(index));
    desk.arrive(old, ...messages);
    expect(desk.overflowed).toEqual(["1001", "1002"]);
    expect(desk.intake.close()).toBe(1_000);
    desk.arrive(old, "late");
    expect(desk.delivered).toEqual(["0"]);
  });
});

test("a sender that has gone is forgotten when a new one comes", () => {
  const desk = new Desk();
  desk.arrive(old, "1");
  desk.intake.markOtherType(stranger);
  desk.open = [];
  desk.arrive("706c00000003.10", "2");
  expect(desk.intake.sendsAnotherType(stranger)).toBe(false);
  // Its next source is nobody's successor.
  desk.arrive(young, "3");
  expect(desk.delivered).toEqual(["1", "2", "3"]);
});
