import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import type { Incident } from "../core/incident.ts";
import { IncidentReporter } from "./incidents.ts";

const incident: Incident = {
  kind: "dropped",
  reason: "unclaimed",
  message: "a message was dropped",
  topic: "dev.X.json",
  ganglion: "test",
};

describe("IncidentReporter", () => {
  let unheard: unknown[];
  const listener = (message: unknown): void => void unheard.push(message);

  beforeEach(() => {
    unheard = [];
    subscribe("plexo:incident", listener);
  });
  afterEach(() => {
    unsubscribe("plexo:incident", listener);
  });

  test("calls every listener, and returns whether there is one", () => {
    const reporter = new IncidentReporter();
    expect(reporter.notify(incident)).toBe(false);
    const got: string[] = [];
    reporter.subscribe(() => void got.push("a"));
    reporter.subscribe(() => void got.push("b"));
    expect(reporter.notify(incident)).toBe(true);
    expect(got).toEqual(["a", "b"]);
  });

  test("a listener that was added twice is called until both subscriptions have ended", () => {
    const reporter = new IncidentReporter();
    let told = 0;
    const count = (): void => {
      told += 1;
    };
    const first = reporter.subscribe(count);
    const second = reporter.subscribe(count);
    first.unsubscribe();
    first.unsubscribe();
    expect(reporter.notify(incident)).toBe(true);
    expect(told).toBe(1);
    second.unsubscribe();
    expect(reporter.notify(incident)).toBe(false);
    expect(told).toBe(1);
  });

  test("its end also ends all subscriptions", async () => {
    const reporter = new IncidentReporter();
    const subscriptions = [reporter.subscribe(() => {}), reporter.subscribe(() => {})];
    reporter.end();
    await Promise.all(subscriptions.map(({ ended }) => ended));
    expect(reporter.notify(incident)).toBe(false);
  });

  test("a listener that throws does not stop the others, and causes another incident", () => {
    const reporter = new IncidentReporter();
    const cause = new Error("on purpose");
    const got: Incident[] = [];
    reporter.subscribe(() => {
      throw cause;
    });
    reporter.subscribe((each) => void got.push(each));
    expect(reporter.notify(incident)).toBe(true);
    expect(got).toEqual([incident]);
    const message = 'a listener for incidents failed on "a message was dropped": on purpose';
    expect(unheard).toEqual([{ kind: "reactant-failed", message, cause }]);
  });

  test("listeners added or removed during an incident count from the next one on", () => {
    const reporter = new IncidentReporter();
    const got: string[] = [];
    const leaving = [
      reporter.subscribe(() => {
        got.push("leaves");
        for (const subscription of leaving) subscription.unsubscribe();
        reporter.subscribe(() => void got.push("comes"));
      }),
      reporter.subscribe(() => void got.push("leaves too")),
    ];
    reporter.notify(incident);
    expect(got).toEqual(["leaves", "leaves too"]);
    reporter.notify(incident);
    expect(got).toEqual(["leaves", "leaves too", "comes"]);
  });

  test("a listener that always causes another incident does not repeat for ever", () => {
    const reporter = new IncidentReporter();
    let told = 0;
    const answers: boolean[] = [];
    reporter.subscribe(() => {
      told += 1;
      answers.push(reporter.notify(incident));
    });
    expect(reporter.notify(incident)).toBe(true);
    expect(told).toBe(8);
    // The innermost was not told, so that whoever reports can tell somebody else.
    expect(answers).toEqual([false, true, true, true, true, true, true, true]);
    told = 0;
    reporter.notify(incident);
    expect(told).toBe(8);
  });
});
