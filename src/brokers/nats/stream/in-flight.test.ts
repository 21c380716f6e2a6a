import { expect, onTestFinished, test } from "vitest";
import { wallClockNs } from "../../../io/clock.ts";
import { Subjects } from "../subjects.ts";
import { InFlight } from "./in-flight.ts";
import { completeStreamOptions } from "./options.ts";
import type { StreamProvisioner } from "./provisioner.ts";
import type { StreamPublisher } from "./publisher.ts";
import type { StoredMessage } from "./stored-message.ts";

interface Scene {
  readonly work: InFlight;
  readonly said: readonly string[];
  readonly come: (seq: number, timestampNanos: number, deliveryCount: number) => StoredMessage;
}

function setScene(service?: string, attemptsMax = 2): Scene {
  const work = new InFlight({
    options: completeStreamOptions({ name: "BREWERY", service, ackWaitMs: 1_000, attemptsMax }),
    subjects: new Subjects(undefined),
    provisioner: { retainDeadLetters: () => new Promise(() => {}) } as unknown as StreamProvisioner,
    publisher: {} as StreamPublisher,
    id: "me",
    messageBytesMax: () => 1_000,
    gaveUp: (_, cause) => said.push((cause as Error).message),
    failed: () => {},
  });
  const said: string[] = [];
  const come = (seq: number, timestampNanos: number, deliveryCount: number): StoredMessage => {
    const name = `${seq} of ${timestampNanos}`;
    return {
      seq,
      subject: "dev.a",
      info: { timestampNanos, deliveryCount },
      ack: () => said.push(`${name}: ack`),
      nak: () => said.push(`${name}: nak`),
    } as unknown as StoredMessage;
  };
  onTestFinished(() => work.close());
  return { work, said, come };
}

test("a message that the server repeats while it is processed is not processed again", () => {
  const { work, said, come } = setScene();
  const first = work.begin(come(1, 1_000, 1));
  expect(work.begin(come(1, 1_000, 2))).toBeUndefined();
  // The first of a stream that was made anew.
  work.begin(come(1, 2_000, 1))?.release();
  first?.failed(new Error("no"));
  first?.release();
  expect(said).toEqual(["1 of 2000: ack", "1 of 1000: nak"]);
  work.begin(come(1, 1_000, 2))?.release();
  expect(said.at(-1)).toBe("1 of 1000: ack");
});

test("a message with many deliveries is given up only if so many programs can have crashed on it", () => {
  const longAgo = 1_000;
  const alone = setScene();
  expect(alone.work.begin(alone.come(1, longAgo, 51))?.attempt).toBe(1);
  const { work, said, come } = setScene("billing");
  // It takes the server a second to notice each crash.
  expect(work.begin(come(1, Number(wallClockNs()), 51))).toBeDefined();
  expect(work.begin(come(2, longAgo, 4))).toBeDefined();
  expect(said).toEqual([]);
  expect(work.begin(come(3, longAgo, 5))).toBeUndefined();
  expect(said).toEqual(["none of 4 attempts has come to an end"]);
});

test("a job that workers have returned three times still runs, even with one attempt", () => {
  const { work, said, come } = setScene("billing", 1);
  expect(work.begin(come(1, 1_000, 4))?.attempt).toBe(4);
  expect(said).toEqual([]);
});
