import { AnswerError, Neuron, Plexus, UsageError } from "plexo";
import { jsonCodec } from "plexo/json";
import { expect, test, vi } from "vitest";
import {
  Charge,
  collect,
  Pay,
  patient,
  quietPlexus,
  shop,
} from "../../test/support/requests/network.ts";
import { systemClock } from "../io/clock.ts";
import { makeLatch } from "../util/waiting/latch.ts";
import { withHook } from "./handler-hook.ts";

const hooked = (aroundHandler) => quietPlexus([], { aroundHandler });

/** A plexus whose hook logs the start and the end of each call. */
function logging() {
  const log = [];
  const plexus = hooked(async ({ kind, value }, next) => {
    log.push(`${kind} ${value}`);
    await Promise.resolve();
    await next();
    log.push("end");
  });
  return { plexus, log };
}

test("without a hook, a reactant is not wrapped", () => {
  const reactant = vi.fn();
  expect(withHook(undefined, reactant)).toBe(reactant);
});

test("a hook must be a function", () => {
  expect(() => new Plexus({ aroundHandler: [] })).toThrow(UsageError);
});

test("the hook surrounds each message, in order", async () => {
  const { plexus, log } = logging();
  plexus.react(Charge, (value) => log.push(value));
  for (const value of [1, 2]) void plexus.transmit(Charge, value);
  await plexus.close();
  expect(log).toEqual(["message 1", 1, "end", "message 2", 2, "end"]);
});

test("the hook sees raw and kept messages, but no state or control message", async () => {
  const Door = new Neuron("Door", shop, jsonCodec(), { keep: true });
  const seen = [];
  const plexus = hooked(({ topic, value }, next) => {
    seen.push([topic, value instanceof Uint8Array ? "bytes" : value]);
    return next();
  });
  plexus.reactRaw("dev.shop.>", () => {});
  await plexus.state(Door).ready;
  await plexus.transmit(Door, "open");
  await new Promise((resolve) => plexus.react(Door, resolve, { kept: true }));
  expect(seen).toEqual([
    [Door.name, "bytes"],
    [Door.name, "open"],
  ]);
});

test("the hook surrounds a whole reply stream", async () => {
  const { plexus, log } = logging();
  plexus.answer(Pay, async function* () {
    yield* [1, 2];
    log.push("streamed");
  });
  const replies = await collect(plexus.askAll(Pay, 7, patient));
  expect(replies.map(({ value }) => value)).toEqual([1, 2]);
  expect(log).toEqual(["request 7", "streamed", "end"]);
});

test("the reply is the handler's, whatever the hook returns", async () => {
  const plexus = hooked((_, next) => next().then(() => "of the hook"));
  plexus.answer(Pay, () => "paid");
  expect(await plexus.ask(Pay, 7, patient)).toBe("paid");
});

const decline = () => Promise.reject(new Error("declined"));
const refuse = () => Promise.reject(new AnswerError("refused"));
const pay = () => "paid";

test.each([
  ["catches the handler's error", (_, next) => next().catch(() => {}), decline, "declined", 1],
  ["does not await a failing handler", (_, next) => void next(), decline, "declined", 1],
  ["replaces the error", (_, next) => next().catch(refuse), decline, "refused", 1],
  ["throws before the handler", refuse, pay, "refused", 0],
  ["throws after the handler", (_, next) => next().then(refuse), pay, "refused", 1],
  ["does not call next", () => {}, pay, "exactly once", 0],
  ["calls next twice", (_, next) => next().then(next), pay, "exactly once", 1],
])("a request and a message fail if the hook %s", async (_, hook, handle, text, callCount) => {
  const [responder, subscriber] = [hooked(hook), hooked(hook)];
  const handler = vi.fn(handle);
  responder.answer(Pay, handler);
  const reports = [];
  responder.on("incident", ({ message }) => reports.push(message));
  const isAnswerError = text === "refused";
  const reply = responder.ask(Pay, 7, patient);
  await expect(reply).rejects.toThrow(isAnswerError ? text : "the responder's log has the reason");
  expect(reports).toEqual(isAnswerError ? [] : [expect.stringContaining(text)]);
  subscriber.react(Charge, handler);
  const incident = new Promise((resolve) => subscriber.on("incident", resolve));
  await subscriber.transmit(Charge, 7);
  expect((await incident).cause.message).toContain(text);
  expect(handler).toHaveBeenCalledTimes(2 * callCount);
});

test("a request that is cancelled while the hook waits does not start its handler", async () => {
  const aborter = new AbortController();
  const ended = makeLatch();
  const plexus = hooked(async ({ call }, next) => {
    await new Promise((resolve) => {
      call.signal.addEventListener("abort", resolve);
      queueMicrotask(() => aborter.abort(new Error("not needed")));
    });
    await next().finally(ended.open);
  });
  const handler = vi.fn();
  plexus.answer(Pay, handler);
  await expect(plexus.ask(Pay, 7, { ...patient, signal: aborter.signal })).rejects.toThrow(
    "not needed",
  );
  await ended.opened;
  expect(handler).not.toHaveBeenCalled();
});

test("a request that expires while its process is paused in the hook does not start", async () => {
  const ended = makeLatch();
  const plexus = hooked(async (_, next) => {
    // The clock moves on, but no timer has run yet.
    const laterMs = systemClock.nowMs() + 2 * patient.timeoutMs;
    const clock = vi.spyOn(systemClock, "nowMs").mockReturnValue(laterMs);
    const running = next();
    clock.mockRestore();
    await running.finally(ended.open);
  });
  const handler = vi.fn(() => "paid");
  plexus.answer(Pay, handler);
  const aborter = new AbortController();
  const outcome = plexus.ask(Pay, 7, { ...patient, signal: aborter.signal }).catch(() => "none");
  await ended.opened;
  aborter.abort();
  expect(handler).not.toHaveBeenCalled();
  expect(await outcome).toBe("none");
});

test("a value counts as dropped if its loop ends while the hook waits", async () => {
  const plexus = hooked((_, next) => values.return().then(next));
  const values = plexus.axon(Charge).values();
  const incident = new Promise((resolve) => plexus.on("incident", resolve));
  await plexus.transmit(Charge, 7);
  expect(await incident).toMatchObject({ kind: "dropped", reason: "closed" });
});

test("a value counts as dropped if once() is aborted while the hook waits", async () => {
  const aborter = new AbortController();
  const plexus = hooked((_, next) => {
    aborter.abort();
    return value.catch(next);
  });
  const value = plexus.axon(Charge).once({ signal: aborter.signal });
  const incident = new Promise((resolve) => plexus.on("incident", resolve));
  await plexus.transmit(Charge, 7);
  expect(await incident).toMatchObject({ kind: "dropped", reason: "closed" });
});
