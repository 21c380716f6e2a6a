import { expect, onTestFinished, test } from "vitest";
import { freePort } from "../../support/free-port.ts";
import { openOnLoopback, someGroup } from "../../support/multicast.ts";

test("closing takes no longer than lingerMs, however long repair requests would be answered", async () => {
  const node = await openOnLoopback(await freePort(), { graceMs: 60_000 });
  onTestFinished(() => node.close());
  const channel = await node.join(someGroup());
  // Otherwise the grace time is short where nobody has missed anything.
  channel.setForeign(true);
  await channel.send([new Uint8Array(1)]);
  await expect(channel.close({ lingerMs: 10 })).resolves.toBeUndefined();
});

test.each([{ lingerMs: 0 }, { graceMs: 0 }])(
  "closing again with %o also ends at once what still answers repair requests",
  async (options) => {
    const node = await openOnLoopback(await freePort(), { graceMs: 60_000 });
    onTestFinished(() => node.close());
    const channel = await node.join(someGroup());
    channel.setForeign(true);
    await channel.send([new Uint8Array(1)]);
    const closed = channel.close({ lingerMs: 60_000 });
    await channel.flush();
    await channel.close(options);
    await expect(closed).resolves.toBeUndefined();
  },
);

test.each(["opening", "open"])(
  "closing first sends what was given to `send` just before, with a source that is %s",
  async (state) => {
    const port = await freePort();
    const group = someGroup();
    const [node, other] = [await openOnLoopback(port), await openOnLoopback(port)];
    onTestFinished(async () => {
      await Promise.all([node.close(), other.close()]);
    });
    const got: (number | undefined)[] = [];
    let finish = (_source: string): void => {};
    const finished = new Promise<string>((resolve) => {
      finish = resolve;
    });
    await other.join(group, { message: ([part]) => got.push(part?.[0]), finished: finish });
    const channel = await node.join(group);
    if (state === "open") await channel.openSource();
    const sent = [1, 2, 3].map((number) => channel.send([Uint8Array.of(number)]));
    await channel.close();
    await Promise.all(sent);
    await finished;
    expect(got).toEqual([1, 2, 3]);
  },
);

test("few long messages fill the queue as well as many short ones", async () => {
  const node = await openOnLoopback(await freePort());
  onTestFinished(() => node.close({ lingerMs: 0 }));
  const dropped: string[] = [];
  const channel = await node.join(
    someGroup(),
    { dropped: (_parts, reason) => dropped.push(reason) },
    { queue: { policy: "drop-newest" } },
  );
  await channel.openSource();
  const long = new Uint8Array(16 * 2 ** 20);
  const offered = Array.from({ length: 7 }, () => channel.offer([long]));
  expect(offered).toEqual(Array(7).fill(undefined));
  // One is being sent, and four take 64 MiB.
  expect([channel.queueDepth, dropped]).toEqual([4, ["queue-full", "queue-full"]]);
});

test("a closing channel first reads what has arrived while the process was busy", async () => {
  const port = await freePort();
  const group = someGroup();
  const [node, other] = [await openOnLoopback(port), await openOnLoopback(port)];
  onTestFinished(async () => {
    await Promise.all([node.close(), other.close()]);
  });
  let got = 0;
  const receiving = await other.join(group, { message: () => (got += 1) });
  const channel = await node.join(group);
  await channel.openSource();
  await channel.send([Uint8Array.of(0)]);
  await channel.flush();
  await receiving.close();
  expect(got).toBe(1);
});
