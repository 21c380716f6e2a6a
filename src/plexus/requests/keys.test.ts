/** A request with a key runs only at a responder for that key. */
import { Neuron, Question } from "plexo";
import { jsonCodec } from "plexo/json";
import { expect, test } from "vitest";
import * as z from "zod";
import { until } from "../../../src/testing/until.ts";
import {
  answerByIndex,
  expectKeysToWork,
  handedBackCountOf,
  Open,
} from "../../../test/support/requests/keyed.ts";
import {
  collect,
  createNetwork,
  openBridge,
  openPlexuses,
  Pay,
  patient,
  quietPlexus,
  Receipt,
  range,
  sharedTransports,
  shop,
} from "../../../test/support/requests/network.ts";
import { useSimulatedHost } from "../../../test/support/simulated/host.ts";

useSimulatedHost();

test.each(sharedTransports)("over %s, a request goes to the responder of its key", async (each) => {
  const [requester, ...responders] = await openPlexuses(each, 3);
  await expectKeysToWork(requester, responders);
});

test("keys cross a bridge", async () => {
  const [near, far] = [await createNetwork("pair"), await createNetwork("pub/sub", 3)];
  await openBridge([await near(0), await far(0)]);
  const responders = [quietPlexus([await far(1)]), quietPlexus([await far(2)])];
  await expectKeysToWork(quietPlexus([await near(1)]), responders);
});

test("keys reach nested plexuses", async () => {
  const responders = [quietPlexus([]), quietPlexus([])];
  await expectKeysToWork(quietPlexus(responders), responders);
});

test("the replicas of each key take turns, and a responder without keys gets the rest", async () => {
  const [requester, one, two] = await openPlexuses("custom", 3);
  await requester.answer(Open, () => "rest").ready;
  await one.answer(Open, () => "one", { keys: ["A", "B"] }).ready;
  await two.answer(Open, () => "two", { keys: ["A", "B"] }).ready;
  expect(await requester.ask(Open, { till: "A" })).not.toBe("rest");
  expect(await collect(requester.askAll(Open, { till: "A" }))).toHaveLength(3);
  const replies: string[] = [];
  for (const till of ["A", "B", "A", "B", "C"])
    replies.push(`${till} ${String(await requester.ask(Open, { till }))}`);
  expect(replies.sort()).toEqual(["A one", "A two", "B one", "B two", "C rest"]);
});

test("a key moves to another plexus, while the other handlers of the first stay", async () => {
  const [requester, first, second] = await openPlexuses("custom", 3);
  const moving = first.answer(Open, () => "first A", { keys: ["A"] });
  await first.answer(Open, () => "first B", { keys: ["B"] }).ready;
  const ask = (till: string) => requester.ask(Open, { till }, patient);
  expect([await ask("A"), await ask("B")]).toEqual(["first A", "first B"]);
  moving.unsubscribe();
  const waiting = ask("A");
  expect(await ask("B")).toBe("first B");
  const moved = second.answer(Open, () => "second A", { keys: ["A"] });
  expect(await waiting).toBe("second A");
  moved.unsubscribe();
  await expect(ask("A")).rejects.toMatchObject({ details: { cause: "responder-closed" } });
  await expect(ask("C")).rejects.toMatchObject({ details: { cause: "never-seen" } });
});

test("a plain message runs only at the responder of its key", async () => {
  const [sender, ...responders] = await openPlexuses("custom", 3);
  await answerByIndex(responders);
  const replies: unknown[] = [];
  await sender.react(Receipt, (reply) => void replies.push(reply)).ready;
  await sender.transmit(Open.asked, { till: 1 });
  await until(
    "both have seen it",
    () => replies.length > 0 && handedBackCountOf(responders[0]) === 1,
  );
  expect(replies).toEqual([1]);
});

test("the key is that of the decoded request", async () => {
  const codec = jsonCodec(z.object({ till: z.string().trim() }));
  const Close = new Question(new Neuron("Close", shop, codec), Receipt, { key: "till" });
  const plexuses = await openPlexuses("custom");
  await plexuses[0].answer(Close, () => "closed", { keys: ["A"] }).ready;
  for (const each of plexuses) expect(await each.ask(Close, { till: " A " })).toBe("closed");
});

test.each(["own", "nested"])(
  "a server's %s handler gets its callers, and is preferred",
  async (place) => {
    const [server, replica] = await openPlexuses("custom");
    const local = place === "own" ? server : quietPlexus([]);
    const caller = {};
    for (const each of [local, replica])
      await each.answer(Pay, (_, call) => call.caller === caller).ready;
    if (local !== server) server.infuse(local);
    expect(await collect(server.askAll(Pay, null))).toMatchObject([
      { value: false },
      { value: false },
    ]);
    for (const _ of range(4)) expect(await server.ask(Pay, null, { caller })).toBe(true);
  },
);

test("misuse of keys is refused", async () => {
  const plexus = quietPlexus([]);
  const answer = (question, options) => () => plexus.answer(question, () => null, options);
  plexus.answer(Open, () => null, { keys: ["A"] });
  expect(answer(Pay, { keys: ["A"] })).toThrow("needs a Question with the option key");
  expect(answer(Open, { keys: [7] })).toThrow("a key given to answer");
  expect(answer(Open, { keys: ["B", "A"] })).toThrow("unsubscribe that handler first");
  expect(answer(Open, {})).toThrow("unsubscribe that handler first");
  expect(answer(Open, { keys: ["B"], concurrency: 1 })).toThrow("the same Question and limits");
  expect(() => new Question(Open.asked, Receipt, { key: () => "A" })).toThrow(
    "the name of a field",
  );
  await expect(plexus.ask(Open, {})).rejects.toThrow("the key field till");
});
