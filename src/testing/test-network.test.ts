import { setTimeout as sleep } from "node:timers/promises";
import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from "vitest";
import {
  Cooling,
  SetTarget,
  startThermostat,
  Temperature,
} from "../../test/unit/testing-page/brewery.ts";
import { jsonCodec } from "../codec/json.ts";
import { Neuron } from "../core/neuron.ts";
import { ClosedError, CodecError } from "../util/errors.ts";
import { TestNetwork } from "./test-network.ts";

const warm = { tank: "A", celsius: 14 };
const invalid = { tank: "A", celsius: -300 };
const failure = new Error("failed on purpose");
const fail = () => {
  throw failure;
};

const timers = {
  "real timers": () => {},
  "fake timers": () => vi.useFakeTimers(),
  "fake timers and microtasks": () => {
    const timeouts = ["setTimeout", "clearTimeout", "setImmediate", "clearImmediate"] as const;
    vi.useFakeTimers({ toFake: [...timeouts, "performance", "queueMicrotask"] });
  },
};

describe.each(Object.keys(timers))("with %s", (kind) => {
  let network;
  let cellar;
  let office;
  beforeEach(async () => {
    timers[kind]();
    network = new TestNetwork();
    [cellar, office] = [await network.join(), await network.join()];
  });
  afterEach(() => network.close().finally(() => vi.useRealTimers()));

  test("durable values and withdrawals survive the restart of the program with that name", async () => {
    const Target = new Neuron("Target", "dev.test", jsonCodec(), { keep: "tank", durable: true });
    const cooler = await network.join({ name: "cooler" });
    const replica = await network.join({ name: "cooler" });
    for (const tank of ["A", "B"]) await cooler.transmit(Target, { tank, celsius: 7 });
    cooler.withdraw(Target, "B");
    const unnamed = await network.join();
    await unnamed.transmit(Target, { tank: "C", celsius: 7 });
    for (const plexus of [replica, cooler, unnamed]) await plexus.close();

    await using otherNetwork = new TestNetwork();
    expect((await otherNetwork.join({ name: "cooler" })).state(Target).entry("A")).toBeUndefined();
    const targets = (await network.join()).state(Target);
    await network.settle();
    expect(targets.entry("A")).toBeUndefined();

    await network.join({ name: "cooler" });
    await network.settle();
    expect(targets.entry("A")).toMatchObject({ value: { celsius: 7 }, isStale: false });
    expect([targets.entry("B")?.value, targets.entry("C")?.value]).toEqual([undefined, undefined]);
  });

  test("withdraw ends an override after a restart, and leaves another program's value", async () => {
    const Target = new Neuron("Target", "dev.test", jsonCodec(), { keep: true, durable: true });
    await office.transmit(Target, 20);
    const first = await network.join({ name: "scheduler" });
    await first.transmit(Target, 4);
    await first.close();
    const scheduler = await network.join({ name: "scheduler" });
    const target = cellar.state(Target);
    await network.settle();
    const withdraw = () => scheduler.withdraw(Target);
    expect([target.entry()?.value, withdraw(), withdraw()]).toEqual([4, true, false]);
    await network.settle();
    expect(target.entry()?.value).toBe(20);
  });

  test("a restart restores the last write of the programs that share a name", async () => {
    const Target = new Neuron("Target", "dev.test", jsonCodec(), { keep: "tank", durable: true });
    const join = () => network.join({ name: "cooler" });
    const [first, second] = [await join(), await join()];
    await first.transmit(Target, { tank: "A", celsius: 1 });
    await second.transmit(Target, { tank: "A", celsius: 2 });
    for (const plexus of [first, second]) await plexus.close();

    const restarted = await join();
    expect(restarted.state(Target).entry("A")?.value).toMatchObject({ celsius: 2 });
    restarted.withdraw(Target, "A");
    await restarted.close();
    expect((await join()).state(Target).entry("A")).toBeUndefined();
  });

  test("a job and its result arrive once for each topic and idempotency key", async () => {
    const [jobs, results] = [[], []];
    cellar.react(Temperature, ({ tank }) => {
      jobs.push(tank);
      return cellar.transmit(Cooling, { tank, isOn: true }, { idempotencyKey: tank });
    });
    office.react(Cooling, ({ tank }) => void results.push(tank));
    const publish = (plexus, value) =>
      plexus.transmit(Temperature, value, { confirm: true, idempotencyKey: value.tank });
    await expect(publish(office, invalid)).rejects.toThrow(CodecError);
    await publish(office, warm);
    await publish(cellar, warm);
    await publish(office, { ...warm, tank: "B" });
    await network.settle();
    expect({ jobs, results }).toEqual({ jobs: ["A", "B"], results: ["A", "B"] });
    if (!vi.isFakeTimers()) return;
    await vi.advanceTimersByTimeAsync(121_000);
    await publish(office, warm);
    await network.settle();
    expect(jobs).toEqual(["A", "B", "A"]);
  });

  test("messages, states and requests cross programs", async () => {
    startThermostat(cellar);
    const cooling = office.state(Cooling);
    const changes = [];
    cooling.on("change", ({ value, isStale }) => changes.push([value.isOn, isStale]));
    await office.ready(Temperature);
    await office.transmit(Temperature, warm);
    await network.settle();
    expect(await cooling.ready).toEqual({ isComplete: true, missingCount: 0 });
    expect(await office.ask(SetTarget, { tank: "A", celsius: 18 })).toEqual({ previous: 12 });
    await office.transmit(Temperature, warm);
    await network.settle();
    await cellar.close();
    await network.settle();
    expect(changes).toEqual([
      [true, false],
      [false, false],
      [false, true],
    ]);
  });

  test("a request without a responder fails", async () => {
    await expect(office.ask(SetTarget, warm)).rejects.toMatchObject({ reason: "nobody" });
  });

  test.each(["settle", "join", "close"])("%s waits for many failed requests", async (method) => {
    const reasons = [];
    office.react(Temperature, () =>
      office.ask(SetTarget, warm).catch(({ reason }) => reasons.push(reason)),
    );
    for (let count = 0; count < 500; count++) await cellar.transmit(Temperature, warm);
    await network[method]();
    expect(reasons).toEqual(Array(500).fill("nobody"));
  });

  test("a streamed reply arrives whole", async () => {
    cellar.answer(SetTarget, async function* () {
      for (let previous = 0; previous < 5; previous++) yield { previous };
    });
    expect(await office.ask(SetTarget, warm)).toEqual({ previous: 4 });
  });

  test("settle throws the first failure, once", async () => {
    office.react(Temperature, fail);
    office.react(Temperature, () => Promise.reject(new Error("a later one")));
    await cellar.transmit(Temperature, warm);
    await expect(network.settle()).rejects.toBe(failure);
    await network.settle();
  });

  test("close throws the failure of a listener of a state", async () => {
    office.state(Cooling).on("change", ({ isStale }) => isStale || fail());
    await cellar.transmit(Cooling, { tank: "A", isOn: true });
    await expect(network.close()).rejects.toBe(failure);
    await expect(office.transmit(Temperature, warm)).rejects.toThrow(ClosedError);
    await expect(network.join()).rejects.toThrow(ClosedError);
  });

  test("an invalid value is refused, also without await", async () => {
    startThermostat(office);
    await expect(cellar.transmit(Temperature, invalid)).rejects.toThrow(CodecError);
    await expect(cellar.ask(SetTarget, invalid)).rejects.toThrow(CodecError);
    await network.settle();
    void cellar.transmit(Temperature, invalid);
    const outcome = kind === "real timers" ? network.settle() : network.close();
    await expect(outcome).rejects.toThrow(CodecError);
  });

  test("close ends although a reactant and a handler hang", async () => {
    const hasty = await network.join(kind === "real timers" ? { lingerMs: 1 } : {});
    hasty.react(Temperature, () => new Promise(() => {}));
    hasty.answer(SetTarget, () => new Promise(() => {}));
    await cellar.transmit(Temperature, warm);
    const outcome = cellar.ask(SetTarget, warm).catch((error) => error);
    await network.close();
    expect(await outcome).toBeInstanceOf(Error);
  });
});

test("close waits for a slow reactant, and throws its failure", async () => {
  const network = new TestNetwork();
  const plexus = await network.join({ lingerMs: 60_000 });
  plexus.react(Temperature, () => sleep(20).then(fail));
  await plexus.transmit(Temperature, warm);
  await expect(network.close()).rejects.toBe(failure);
});

test("states stay fresh and requests work after the fake time has advanced", async () => {
  vi.useFakeTimers();
  const network = new TestNetwork();
  onTestFinished(() => network.close().finally(() => vi.useRealTimers()));
  const [cellar, office] = [await network.join(), await network.join()];
  startThermostat(cellar);
  const cooling = office.state(Cooling);
  await office.transmit(Temperature, warm);
  await office.ask(SetTarget, warm);
  await vi.advanceTimersByTimeAsync(15_000);
  expect(cooling.entry("A")).toMatchObject({ isStale: false });
  expect(await office.ask(SetTarget, warm)).toEqual({ previous: 14 });
});

test("settle ends beside pollers whose requests keep failing", async () => {
  await using network = new TestNetwork();
  const office = await network.join();
  const polling = new AbortController();
  let failureCount = 0;
  const poll = async () => {
    while (!polling.signal.aborted) {
      await office.ask(SetTarget, warm).catch(() => failureCount++);
      await new Promise(setImmediate);
    }
  };
  const pollers = Array.from({ length: 100 }, poll);
  await expect.poll(() => failureCount).toBeGreaterThan(100);
  await network.settle();
  polling.abort();
  await Promise.all(pollers);
});
