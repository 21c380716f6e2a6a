import { expect, test } from "vitest";
import { PeerError, TransportError } from "../../util/errors.ts";
import { RepeatedFailureFilter } from "./repeated-failure-filter.ts";

const refused = (retryMs: number): TransportError =>
  new TransportError(`cannot connect, next try in ${retryMs} ms`, {
    details: { address: { host: "127.0.0.1", port: 1 }, retryMs },
  });
const rude = (reason: string): PeerError => new PeerError("was rude", { details: { reason } });

/** What is told of failures, `over` being one that ends. */
function toldOf(events: readonly (TransportError | PeerError | "over")[]): Error[] {
  const told: Error[] = [];
  const failures = new RepeatedFailureFilter((cause) => told.push(cause));
  for (const event of events) {
    if (event === "over") failures.reset();
    else failures.report(event);
  }
  return told;
}

test("a repeated failure is reported once, with any time between the attempts", () => {
  const first = refused(1);
  expect(toldOf([first, refused(2), refused(4)])).toEqual([first]);
});

test("a failure of another kind or with other details is reported, and then the first one again", () => {
  const events = [refused(1), rude("a"), rude("b"), rude("b"), refused(1)];
  expect(toldOf(events)).toEqual([events[0], events[1], events[2], events[4]]);
});

test("after a success, the same failure is reported again", () => {
  const [before, after] = [refused(1), refused(1)];
  expect(toldOf([before, "over", after, refused(1)])).toEqual([before, after]);
});
