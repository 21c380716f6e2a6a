import type { ConsumerInfo } from "@nats-io/jetstream";
import { expect, test } from "vitest";
import { ConsumerPosition } from "./consumer-position.ts";

const created = "2026-12-18T19:00:00Z";

function told(policy: string, processed: number, delivered: number, pendingCount: number) {
  return {
    config: { deliver_policy: policy },
    created,
    ack_floor: { stream_seq: processed },
    delivered: { stream_seq: delivered },
    num_ack_pending: pendingCount,
  } as ConsumerInfo;
}

test("a position that the server never told leaves the start to the options", () => {
  expect(new ConsumerPosition().start).toBeUndefined();
});

// As nats-server 2.9 says it; 2.15 also tells the first number of a consumer that has processed nothing.
test.each([
  ["all is processed", told("new", 3, 9, 0), { opt_start_seq: 10 }],
  ["some still wait", told("new", 3, 9, 2), { opt_start_seq: 4 }],
  ["nothing has come yet", told("new", 0, 5, 0), { opt_start_seq: 6 }],
  ["the first still waits", told("new", 0, 9, 4), { opt_start_time: created }],
  ["the first of all still waits", told("last_per_subject", 0, 9, 4), { deliver_policy: "all" }],
])("a lost consumer goes on after what is processed: %s", (_, info, start) => {
  const position = new ConsumerPosition();
  position.update(info);
  expect(position.start).toMatchObject(start);
});

test("a position never goes back, except in another stream", () => {
  const position = new ConsumerPosition();
  position.update(told("new", 3, 9, 0));
  position.update(told("by_start_sequence", 4, 9, 2));
  expect(position.start).toMatchObject({ opt_start_seq: 10 });
  position.restart();
  expect(position.start).toMatchObject({ opt_start_seq: 1 });
});
