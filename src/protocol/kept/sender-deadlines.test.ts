import fc from "fast-check";
import { expect, test } from "vitest";
import { SenderDeadlines } from "./sender-deadlines.ts";
import { type LivenessEvent, rememberedMs, SenderLiveness } from "./sender-liveness.ts";

test("it finds the same senders and the same next deadline as a scan of all senders", () => {
  const step = fc.record({
    id: fc.nat(4),
    kinds: fc.array(fc.constantFrom("heartbeat", "route-lost", "probed", "close-notice")),
    // Many repetitions fill the queue with obsolete events.
    repetitions: fc.constantFrom(1, 1, 80),
    pauseMs: fc.constantFrom(0, 100, 250, 1_500, 3_500, rememberedMs),
    isCovered: fc.boolean(),
  });
  fc.assert(
    fc.property(fc.array(step, { minLength: 30 }), (steps) => {
      const senders = [0, 1, 2, 3, 4].map((id) => ({ id, liveness: new SenderLiveness() }));
      const deadlines = new SenderDeadlines<(typeof senders)[number]>();
      let nowMs = 0;
      const handle = (id: number, event: LivenessEvent): void => {
        const { liveness } = senders[id];
        const before = liveness.state;
        liveness.handle(event, nowMs);
        if (liveness.state !== before) deadlines.update(senders[id]);
      };
      for (const { id, kinds, repetitions, pauseMs, isCovered } of steps) {
        for (let count = 0; count < repetitions; count++) {
          for (const kind of kinds) handle(id, { kind });
        }
        nowMs += pauseMs;
        const due = deadlines.takeDue(nowMs).sort((one, other) => one.id - other.id);
        expect(due).toEqual(senders.filter(({ liveness }) => nowMs >= liveness.state.deadlineMs));
        for (const each of due)
          handle(each.id, { kind: "deadline", isCovered, isPaused: false, isLate: false });
        const times = senders.flatMap(({ liveness }) =>
          liveness.isStale ? [] : liveness.state.deadlineMs,
        );
        expect(deadlines.nextMs()).toBe(Math.min(...times));
      }
    }),
  );
});
