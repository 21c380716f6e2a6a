import { expect, onTestFinished, test, vi } from "vitest";
import { background, systemClock } from "../../io/clock.ts";
import { answersTopic } from "../../protocol/requests/control-priority.ts";
import { BroadcastFrames } from "../control/broadcast-frames.ts";
import type { ControlListener, ControlMedium } from "./control-medium.ts";
import { markAsCopied, RelayedSubject } from "./relayed-subject.ts";

const released = new BroadcastFrames("00000000000000ff").frame(Uint8Array.of(9), undefined);
const current = markAsCopied(released);

/** Six listeners on a broker that gives each message to the first member of a group. */
function createListeners(hasGroups = true) {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const timers = vi
    .spyOn(background, "startTimer")
    .mockImplementation((delayMs, callback) => systemClock.startTimer(delayMs, callback));
  onTestFinished(() => timers.mockRestore());
  const subscriptions = new Map<ControlListener, string>();
  const published: string[] = [];
  const medium: ControlMedium = {
    isConnected: true,
    isOpen: true,
    hasGroups,
    messageBytesMax: 1_000,
    names: { server: "", limit: "" },
    prefix: undefined,
    nameOf: (subject) => subject,
    flushed: () => Promise.resolve(),
    subscribe(subject, listener) {
      subscriptions.set(listener, subject);
      return () => void subscriptions.delete(listener);
    },
    publish(subject, frame) {
      published.push(subject);
      const served = new Set<string | undefined>();
      for (const [listener, wanted] of [...subscriptions]) {
        if (wanted !== subject || served.has(listener.group)) continue;
        if (hasGroups && listener.group !== undefined) served.add(listener.group);
        listener.receive(subject, frame);
      }
    },
  };
  const reached = new Set<string>();
  for (const name of "012345") {
    const listener = { receive: () => void reached.add(name), denied: () => {} };
    const subject = new RelayedSubject(medium, name, answersTopic, listener);
    onTestFinished(() => subject.close());
  }
  const reachOf = (frame: Uint8Array): number => {
    reached.clear();
    medium.publish(answersTopic, frame);
    return reached.size;
  };
  return { subscriptions, published, reachOf };
}

test("all listen to the subject only while an earlier release uses it", () => {
  const { reachOf } = createListeners();
  expect(reachOf(current)).toBe(0);
  expect(reachOf(released)).toBe(6);
  vi.advanceTimersByTime(20_000);
  expect(reachOf(current)).toBe(6);
  vi.advanceTimersByTime(20_000);
  expect(reachOf(current)).toBe(0);
  expect(reachOf(released)).toBe(6);
});

test("a listener that is denied its group subscribes to the subject for good", () => {
  const { subscriptions, reachOf } = createListeners();
  [...subscriptions.keys()].find(({ group }) => group !== undefined)?.denied(new Error("denied"));
  vi.advanceTimersByTime(60_000);
  expect(reachOf(current)).toBe(1);
});

test("on a broker without groups, all receive each frame, and none relays it", () => {
  const { published, reachOf } = createListeners(false);
  expect(reachOf(released)).toBe(6);
  expect(published).toEqual([answersTopic]);
});
