import type { JsMsg } from "@nats-io/jetstream";
import { expect, test } from "vitest";
import { ClosedError } from "../../../util/errors.ts";
import { type Outcome, PendingAck } from "./pending-ack.ts";

function make(): { readonly acknowledgement: PendingAck; readonly verdicts: Outcome[] } {
  const verdicts: Outcome[] = [];
  // It only passes the message on.
  const message = {} as JsMsg;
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
  expect(verdicts).toEqual([{ kind: "failed", cause }]);
});

test("if a reactant has gone, the message is returned, unless another one has failed", () => {
  const [gone, both] = [make(), make()];
  gone.acknowledgement.failed(new ClosedError("gone"));
  gone.acknowledgement.release();
  expect(gone.verdicts).toEqual([{ kind: "returned" }]);
  both.acknowledgement.failed(new ClosedError("gone"));
  both.acknowledgement.failed(undefined);
  both.acknowledgement.release();
  expect(both.verdicts).toEqual([{ kind: "failed", cause: undefined }]);
});
