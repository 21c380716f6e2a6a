import { expect, test } from "vitest";
import { ClosedError, PermanentError } from "../../../util/errors.ts";
import { type Outcome, PendingAck } from "./pending-ack.ts";

function make(): { readonly acknowledgement: PendingAck; readonly verdicts: Outcome[] } {
  const verdicts: Outcome[] = [];
  // It only passes the message on.
  const message = {};
  const acknowledgement = new PendingAck(message, 1, (_, verdict) => verdicts.push(verdict));
  return { acknowledgement, verdicts };
}

test("a message is acknowledged when the last holder releases it", () => {
  const { acknowledgement, verdicts } = make();
  acknowledgement.hold();
  acknowledgement.hold();
  acknowledgement.release();
  acknowledgement.release();
  expect(verdicts).toEqual([]);
  acknowledgement.release();
  expect(verdicts).toEqual([{ kind: "taken" }]);
});

test("one failure is enough to refuse it, with the first cause", () => {
  const { acknowledgement, verdicts } = make();
  const cause = new Error("first");
  acknowledgement.failed(cause);
  acknowledgement.failed(new Error("second"));
  acknowledgement.release();
  expect(verdicts).toEqual([{ kind: "failed", cause, isPermanent: false }]);
});

test("if a reactant has gone, the message is returned, unless another one has failed", () => {
  const [gone, both] = [make(), make()];
  gone.acknowledgement.failed(new ClosedError("gone"));
  gone.acknowledgement.release();
  expect(gone.verdicts).toEqual([{ kind: "returned" }]);
  both.acknowledgement.failed(new ClosedError("gone"));
  both.acknowledgement.failed(undefined);
  both.acknowledgement.release();
  expect(both.verdicts).toEqual([{ kind: "failed", cause: undefined, isPermanent: false }]);
});

test("a failure is permanent only if no reactant could succeed at another attempt", () => {
  const verdictOf = (...causes: Error[]) => {
    const { acknowledgement, verdicts } = make();
    for (const cause of causes) acknowledgement.failed(cause);
    acknowledgement.release();
    return verdicts[0];
  };
  expect(verdictOf(new PermanentError("expired"))).toMatchObject({ isPermanent: true });
  expect(verdictOf(new PermanentError("expired"), new Error("busy"))).toMatchObject({
    isPermanent: false,
  });
});
