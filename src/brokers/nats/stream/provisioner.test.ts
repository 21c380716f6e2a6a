import type { JetStreamManager, StreamInfo } from "@nats-io/jetstream";
import { expect, onTestFinished, test, vi } from "vitest";
import { numbers } from "../../../testing/ganglion/fixtures.ts";
import { TransportError } from "../../../util/errors.ts";
import { Subjects } from "../subjects.ts";
import { completeStreamOptions } from "./options.ts";
import { StreamProvisioner } from "./provisioner.ts";

const owner = { recreated: () => {} };

// As nats-server 2.9.10 tells of its streams, and 2.14.5 where it is alone.
test.each([
  ["on one server", false, { discard: "old" }, undefined],
  ["on one newer server", false, { discard: "old" }, { leader: "one" }],
  ["that makes senders wait", true, { discard: "new" }, undefined],
  ["in a cluster", true, { discard: "old" }, { name: "brewery", leader: "one" }],
] as const)(
  "whether a stream may refuse a message for now: one %s",
  async (_, may, config, cluster) => {
    const info = { config: { subjects: ["dev.plexo.>"], ...config }, created: "", cluster };
    const streams = { info: async () => info as unknown as StreamInfo };
    const options = completeStreamOptions({ name: "BREWERY" });
    const keeper = new StreamProvisioner(options, new Subjects(undefined), owner);
    await keeper.open({ streams } as unknown as JetStreamManager);
    expect(keeper.mayRefuse).toBe(may);
  },
);

/** A server with one stream, which many may change. */
class StreamServer {
  config = { description: "made by plexo", subjects: ["dead-letter.BREWERY.>"] };
  updateCount = 0;
  /** So many updates are undone at once, as by somebody else. */
  undoneCount = 0;

  /** For one program. */
  async keeper(): Promise<StreamProvisioner> {
    const info = async (): Promise<StreamInfo> =>
      ({ config: { ...this.config }, created: "" }) as unknown as StreamInfo;
    const update = (
      _: string,
      { subjects }: { readonly subjects: string[] },
    ): Promise<StreamInfo> => {
      this.updateCount += 1;
      if (this.updateCount > this.undoneCount) this.config = { ...this.config, subjects };
      return info();
    };
    const options = completeStreamOptions({ name: "BREWERY" });
    const keeper = new StreamProvisioner(options, new Subjects(undefined), owner);
    await keeper.open({ streams: { info, update } } as unknown as JetStreamManager);
    return keeper;
  }
}

test("programs that start together all get their namespaces into the stream", async () => {
  const server = new StreamServer();
  const keepers = await Promise.all(numbers(6).map(() => server.keeper()));
  const covered = keepers.map((keeper, index) =>
    keeper.ensureCaptured(`dev.site${index}.Count.json`),
  );
  expect(await Promise.all(covered)).toEqual(keepers.map(() => true));
  expect(server.config.subjects).toHaveLength(1 + keepers.length);
});

test("one program adds its waiting topics together, and each once", async () => {
  const server = new StreamServer();
  const keeper = await server.keeper();
  const topics = numbers(20).map((index) => `dev.site.Count${index % 10}.json`);
  expect(await Promise.all(topics.map((topic) => keeper.ensureCaptured(topic)))).not.toContain(
    false,
  );
  expect([server.updateCount, server.config.subjects.length]).toEqual([1, 11]);
});

test("a namespace that others remove is added with the last attempt, or there is an error", async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  for (const [undoneCount, outcome] of [
    [9, true],
    [10, expect.any(TransportError)],
  ] as const) {
    const server = new StreamServer();
    server.undoneCount = undoneCount;
    const keeper = await server.keeper();
    const covered = keeper.ensureCaptured("dev.site.Count.json").catch((cause: unknown) => cause);
    await vi.runAllTimersAsync();
    expect(await covered).toEqual(outcome);
    expect(server.updateCount).toBe(10);
  }
});
