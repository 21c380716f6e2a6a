import { expect, test } from "vitest";
import { jsonCodec } from "../../../src/codec/json.ts";
import { Namespace } from "../../../src/core/namespace.ts";
import { Neuron } from "../../../src/core/neuron.ts";
import { Question } from "../../../src/core/question.ts";
import { PubSubGanglion } from "../../../src/ganglion/pubsub/index.ts";
import { openGanglion } from "../../../src/plexus/open-ganglion.ts";
import { AnswerError, ClosedError, NoAnswerError } from "../../../src/util/errors.ts";
import { makeLatch } from "../../../src/util/waiting/latch.ts";
import { openPair, openPlexus } from "../../../test/support/joined.ts";
import { outcomeOf } from "../../../test/support/notebook.ts";
import { sleep, useSimulatedHost } from "../../../test/support/simulated/host.ts";

useSimulatedHost();

const brewery = new Namespace("dev.brewery");
const Stock = new Neuron("Stock", brewery, jsonCodec<{ tank: string }>());
const Level = new Neuron("Level", brewery, jsonCodec<{ bottles: number }>());
const Count = new Question(Stock, Level);

async function openTwo(answerer, options) {
  const [near, far] = await openPair();
  const cellar = openPlexus({ name: "cellar", ganglia: [near] });
  const office = openPlexus({ name: "office", ganglia: [far] });
  if (answerer !== undefined) await office.answer(Count, answerer, options).ready;
  return { cellar, office };
}

test("a question gets its answer, and others only hear both", async () => {
  const { cellar, office } = await openTwo(async ({ tank }) => ({ bottles: tank.length }));
  const heard = [];
  office.react(Level, (level) => heard.push(level));
  expect(await cellar.ask(Count, { tank: "AB" })).toEqual({ bottles: 2 });
  expect(await Promise.all(["", "A"].map((tank) => cellar.ask(Count, { tank })))).toEqual([
    { bottles: 0 },
    { bottles: 1 },
  ]);
  expect(heard).toHaveLength(3);
});

test("who asks itself is answered, too", async () => {
  const plexus = openPlexus();
  plexus.answer(Count, () => ({ bottles: 7 }));
  expect(await plexus.ask(Count, { tank: "A" })).toEqual({ bottles: 7 });
});

test("only an AnswerError arrives with its name, message and data", async () => {
  const { cellar, office } = await openTwo(({ tank }) => {
    if (tank === "") throw new TypeError("no tank");
    throw new AnswerError("empty", { data: { tank } });
  });
  const incidents = [];
  office.on("incident", ({ kind }) => incidents.push(kind));
  const error = await cellar.ask(Count, { tank: "" }).catch((cause) => cause);
  expect(error).toMatchObject({
    code: "PLEXO_ANSWER",
    thrownName: "Error",
    message: `the handler of ${Stock.name} failed; the responder's log has the reason`,
  });
  expect(incidents).toEqual(["reactant-failed"]);
  const other = await cellar.ask(Count, { tank: "A" }).catch((cause) => cause);
  expect(other).toMatchObject({ thrownName: "AnswerError", data: { tank: "A" } });
  expect(Count.failedWith(other)).toBe(true);
  expect(incidents).toHaveLength(1);
});

test("without anybody who answers it is refused at once, and late after the time", async () => {
  const { cellar, office } = await openTwo();
  await expect(cellar.ask(Count, { tank: "A" })).rejects.toMatchObject({ reason: "nobody" });
  await office.answer(Count, () => new Promise(() => {})).ready;
  const late = () => cellar.ask(Count, { tank: "A" }, { timeoutMs: 50 }).catch((error) => error);
  await expect.poll(late, { timeout: 1_000 }).toMatchObject({ reason: "timed-out" });
  const lonely = openPlexus({ ganglia: [await openGanglion("pair://127.0.0.1:0?bind")] });
  await expect(lonely.ask(Count, { tank: "A" }, { timeoutMs: 50 })).rejects.toBeInstanceOf(
    NoAnswerError,
  );
});

test("giving up reaches the answerer, and so does the end of the time", async () => {
  const signals = [];
  const { cellar } = await openTwo((_, { signal }) => {
    signals.push(signal);
    return new Promise(() => {});
  });
  const controller = new AbortController();
  const asked = cellar.ask(Count, { tank: "A" }, { signal: controller.signal });
  await expect.poll(() => signals).toHaveLength(1);
  controller.abort(new Error("changed my mind"));
  await expect(asked).rejects.toThrow("changed my mind");
  await expect.poll(() => signals[0].aborted).toBe(true);
  await expect(cellar.ask(Count, { tank: "A" }, { timeoutMs: 20 })).rejects.toThrow(/in time/);
  await expect.poll(() => signals[1].aborted).toBe(true);
});

test("an answer can come in parts", async () => {
  const { cellar } = await openTwo(async function* () {
    for (const bottles of [1, 2, 3]) yield { bottles };
  });
  expect(await cellar.ask(Count, { tank: "A" })).toEqual({ bottles: 3 });
  const parts = [];
  for await (const { value } of cellar.askAll(Count, { tank: "A" })) parts.push(value?.bottles);
  expect(parts).toEqual([1, 2, 3]);
});

test("all who answer are asked, and one failure does not end the rest", async () => {
  const hub = await openGanglion("pubsub://127.0.0.1:0");
  await hub.opened;
  const asker = openPlexus({ ganglia: [hub] });
  for (const bottles of [1, 2, 3]) {
    const node = new PubSubGanglion({
      bind: { host: "127.0.0.1", port: 0 },
      peers: [hub.address],
    });
    await node.opened;
    const plexus = openPlexus({ ganglia: [node] });
    hub.addPeer(node.address);
    const answerer = () => {
      if (bottles === 2) throw new AnswerError("none");
      return { bottles };
    };
    await plexus.answer(Count, answerer).ready;
  }
  const answers = [];
  for await (const { value, error } of asker.askAll(Count, { tank: "A" })) {
    answers.push(value?.bottles ?? error?.message);
  }
  expect(answers).toHaveLength(3);
  expect(new Set(answers)).toEqual(new Set([1, 3, "none"]));
  // In turns.
  const outcomes = await Promise.allSettled([1, 2, 3].map(() => asker.ask(Count, { tank: "A" })));
  expect(outcomes.filter(({ status }) => status === "fulfilled")).toHaveLength(2);
});

test("an answerer that closes, or ends, is gone for those who wait", async () => {
  const calls = [];
  const { cellar, office } = await openTwo((question) => {
    calls.push(question);
    return new Promise(() => {});
  });
  const asked = cellar.ask(Count, { tank: "A" });
  asked.catch(() => {});
  await expect.poll(() => calls).toHaveLength(1);
  await office.close();
  await expect(asked).rejects.toMatchObject({ reason: "gone" });
  const own = cellar.ask(Count, { tank: "A" }, { match: () => false });
  own.catch(() => {});
  await sleep(20);
  await cellar.close();
  await expect(own).rejects.toBeInstanceOf(ClosedError);
});

test("who does not know such questions is found by what it says", async () => {
  const { cellar, office } = await openTwo();
  office.react(Stock, ({ tank }) => void office.transmit(Level, { bottles: tank.length }));
  await cellar.ready(Stock);
  const match = ({ bottles }, { tank }) => bottles === tank.length;
  const asked = ["ABC", "A"].map((tank) => cellar.ask(Count, { tank }, { match }));
  expect(await Promise.all(asked)).toEqual([{ bottles: 3 }, { bottles: 1 }]);
});

test("too many questions are refused, and the others are answered in turn", async () => {
  const answered = [];
  const gate = makeLatch();
  const answerer = async ({ tank }) => {
    if (tank === "") return { bottles: 0 };
    answered.push(tank);
    await gate.opened;
    return { bottles: Number(tank) };
  };
  const { cellar } = await openTwo(answerer, { concurrency: 1, waitingMax: 2 });
  // The first question waits until it is known who answers.
  await cellar.ask(Count, { tank: "" });
  const asked = ["0", "1", "2", "3"].map((tank) => cellar.ask(Count, { tank }));
  asked[3].catch(() => gate.open());
  const outcomes = await Promise.allSettled(asked);
  expect(outcomes.map(({ value, reason }) => value?.bottles ?? reason.reason)).toEqual([
    0,
    1,
    2,
    "busy",
  ]);
  expect(answered).toEqual(["0", "1", "2"]);
});

test("over two plexuses in between that pass the types on", async () => {
  const [[a, b], [c, d], [e, f]] = [await openPair(), await openPair(), await openPair()];
  const cellar = openPlexus({ ganglia: [a] });
  for (const ganglia of [
    [b, c],
    [d, e],
  ]) {
    const bridge = openPlexus({ ganglia });
    for (const neuron of [Stock, Level]) await bridge.adapt(neuron);
  }
  const office = openPlexus({ ganglia: [f] });
  await office.answer(Count, ({ tank }) => ({ bottles: tank.length })).ready;
  await expect
    .poll(() => cellar.ask(Count, { tank: "AB" }), { timeout: 1_000 })
    .toEqual({ bottles: 2 });
});

test("a question may wait for ever, and an error without data is not one with data", async () => {
  const failure = jsonCodec();
  const Pour = new Question(Stock, Level, { failure });
  const { cellar, office } = await openTwo();
  office.answer(Pour, ({ tank }) => {
    if (tank === "A") return { bottles: 1 };
    throw tank === "B" ? new AnswerError("none", { data: [tank] }) : new Error("a slip");
  });
  office.on("incident", () => {});
  const ask = (tank) => cellar.ask(Pour, { tank }, { timeoutMs: Number.POSITIVE_INFINITY });
  expect(await ask("A")).toEqual({ bottles: 1 });
  const [meant, slip] = await Promise.all(
    ["B", "C"].map((tank) => ask(tank).catch((cause) => cause)),
  );
  expect([meant, slip].map((each) => Pour.failedWith(each))).toEqual([true, false]);
  expect(slip.message).toContain("the responder's log has the reason");
});

test("what an answerer says of an encrypted type is not told in clear", async () => {
  const secret = { ...jsonCodec(), isSecret: true };
  const Secret = new Question(new Neuron("Secret", brewery, secret), Level);
  const { cellar, office } = await openTwo();
  office.answer(Secret, ({ pin }) => {
    throw new AnswerError(`${pin} is wrong`, { data: pin });
  });
  const cause = await cellar.ask(Secret, { pin: "1234" }).catch((each) => each);
  expect(cause).toBeInstanceOf(AnswerError);
  expect(JSON.stringify([cause.message, cause.data])).not.toContain("1234");
});

test("all who do not know questions are heard until the time is over", async () => {
  const { cellar, office } = await openTwo();
  office.react(Stock, async () => {
    for (const bottles of [1, 2]) await office.transmit(Level, { bottles });
  });
  await cellar.ready(Stock);
  const answers = [];
  const options = { timeoutMs: 400, match: () => true };
  for await (const { value } of cellar.askAll(Count, { tank: "A" }, options)) answers.push(value);
  expect(answers).toEqual([{ bottles: 1 }, { bottles: 2 }]);
});

test("requests of programs that do not use `ask` wait within the same limits", async () => {
  const { cellar, office } = await openTwo();
  const gate = makeLatch();
  let runningMax = 0;
  let running = 0;
  const answerer = async ({ tank }) => {
    runningMax = Math.max(runningMax, ++running);
    await gate.opened;
    running -= 1;
    return { bottles: Number(tank) };
  };
  const incidents = [];
  office.on("incident", (incident) => incidents.push(incident));
  await office.answer(Count, answerer, { concurrency: 2, waitingMax: 1 }).ready;
  await cellar.ready(Stock);
  for (const tank of ["0", "1", "2", "3"]) await cellar.transmit(Stock, { tank });
  await expect.poll(() => incidents).toMatchObject([{ reason: "queue-full", topic: Stock.name }]);
  gate.open();
  await expect.poll(() => running).toBe(0);
  expect(runningMax).toBe(2);
});

test("an answer ends with its plexus, and can be given anew", async () => {
  const { office } = await openTwo();
  office.answer(Count, () => ({ bottles: 1 })).unsubscribe();
  const { ended } = office.answer(Count, () => ({ bottles: 2 }));
  expect(() => office.answer(Count, () => ({ bottles: 3 }))).toThrow(/is answered by this plexus/);
  expect(await office.ask(Count, { tank: "A" })).toEqual({ bottles: 2 });
  await office.close();
  await ended;
});

test.each([
  ["that waits for somebody who answers", {}],
  ["that finds its answer itself", { match: () => true }],
])("a question %s ends with its plexus", async (_, options) => {
  const lonely = openPlexus({ ganglia: [await openGanglion("pair://127.0.0.1:0?bind")] });
  const asked = lonely.ask(
    Count,
    { tank: "A" },
    { timeoutMs: Number.POSITIVE_INFINITY, ...options },
  );
  expect(await outcomeOf(asked)).toBe("pending");
  await lonely.close();
  await expect(asked).rejects.toBeInstanceOf(ClosedError);
});
