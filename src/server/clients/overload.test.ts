/** A client's queue on a simulated link of 1 MB/s. */
import { expect, onTestFinished, test, vi } from "vitest";
import type { AcceptedSocket } from "../../io/websocket-listener.ts";
import { readLines } from "../../protocol/client/lines.ts";
import { Output, tailOf } from "./output.ts";
import { Subscriber } from "./subscriber.ts";

const stepMs = 10;

function makeLink() {
  vi.useFakeTimers({ toFake: ["performance"] });
  onTestFinished(() => void vi.useRealTimers());
  const frames: string[] = [];
  const socket = { send: (frame: string) => frames.push(frame), bufferedBytes: () => 0 };
  const output = new Output(socket as unknown as AcceptedSocket, 2 ** 24, () => expect.fail());
  output.flow.mark();
  output.setPaced(true);
  const types: { delaysMs: number[]; gapCount: number }[] = [];
  let [nowMs, credit] = [0, 0];
  const link = {
    output,
    isStalled: false,
    frameLengthMax: 0,
    subscribe(length: number) {
      const type = { delaysMs: [] as number[], gapCount: 0, droppedCount: 0, sentCount: 0, send };
      const subscriber = new Subscriber(output, {
        id: types.push(type),
        keys: "all",
        queueBytesMax: 2 ** 24,
        keepsAccepted: false,
        dropped: (_reason, _cause, count) => (type.droppedCount += count),
      });
      const payload = "x".repeat(length);
      function send(count = 1): void {
        type.sentCount += count;
        for (let each = 0; each < count; each++)
          subscriber.offer(tailOf({ sentAtMs: nowMs }, payload));
      }
      return type;
    },
    /** Calls `publish` ten times a second. */
    async run(seconds: number, publish = () => {}): Promise<void> {
      for (const endsMs = nowMs + seconds * 1_000; nowMs < endsMs; nowMs += stepMs) {
        if (nowMs % 100 === 0) publish();
        if (nowMs % 1_000 === 500) output.tick();
        output.flush();
        vi.advanceTimersByTime(stepMs);
        if (!link.isStalled) carry();
      }
      await Promise.resolve();
    },
  };
  function carry(): void {
    credit += 1_000 * stepMs;
    while (frames.length > 0 && frames[0].length <= credit) {
      const frame = frames.shift() ?? "";
      credit -= frame.length;
      link.frameLengthMax = Math.max(link.frameLengthMax, frame.length);
      readLines(frame, ({ op, id, count, sentAtMs }) => {
        if (op === "mark") output.confirmed();
        if (op === "gap") types[Number(id) - 1].gapCount += Number(count);
        if (op === "message") types[Number(id) - 1].delaysMs.push(nowMs - Number(sentAtMs));
      });
    }
    if (frames.length === 0) credit = 0;
  }
  return link;
}

test.each([
  [300_000, 1, 700],
  [10_000, 30, 250],
  [110_000, 1, 1_000],
])(
  "messages of %i bytes that keep overloading it are dropped and counted",
  async (length, count, delayMsMax) => {
    const link = makeLink();
    const [images, stops] = [link.subscribe(length), link.subscribe(10)];
    await link.run(20, () => (images.send(count), stops.send()));
    expect(images.delaysMs.length * length).toBeGreaterThan(0.9 * 20e6);
    await link.run(2);
    expect(stops.delaysMs).toHaveLength(stops.sentCount);
    expect(Math.max(...stops.delaysMs.slice(60))).toBeLessThan(delayMsMax);
    const lostCount = images.sentCount - images.delaysMs.length;
    expect([images.gapCount, images.droppedCount]).toEqual([lostCount, lostCount]);
    expect(link.output.queuedBytes).toBe(0);

    await link.run(2);
    images.send(Math.floor(5e6 / length));
    await link.run(6);
    expect(images.gapCount).toBe(lostCount);
  },
);

test("a burst of two seconds arrives whole, beside and before steady streams", async () => {
  const link = makeLink();
  const [rows, readings] = [link.subscribe(10_000), link.subscribe(10_000)];
  await link.run(2, () => (rows.send(50), readings.send()));
  await link.run(30, () => (rows.send(3), readings.send()));
  await link.run(1);
  for (const type of [rows, readings]) expect(type.delaysMs).toHaveLength(type.sentCount);
});

test("a client that stalls for a while loses nothing", async () => {
  const link = makeLink();
  const readings = link.subscribe(10_000);
  link.isStalled = true;
  await link.run(15, () => readings.send(5));
  link.isStalled = false;
  await link.run(20, () => readings.send(5));
  await link.run(1);
  expect(readings.delaysMs).toHaveLength(readings.sentCount);
});

test("a long payload arrives in short frames, which show a page that the server is alive", async () => {
  const link = makeLink();
  const files = link.subscribe(1_000_000);
  files.send();
  await link.run(2);
  expect(files.delaysMs).toHaveLength(1);
  expect(link.frameLengthMax).toBeLessThan(100_000);
});
