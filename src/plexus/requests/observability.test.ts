/** Traces, counters, metrics and typed errors of requests. */
import { AnswerError, Question } from "plexo";
import { jsonCodec } from "plexo/json";
import { openMetrics } from "plexo/metrics";
import { describe, expect, test } from "vitest";
import * as z from "zod";
import { until } from "../../../src/testing/until.ts";
import { makeLatch } from "../../../src/util/waiting/latch.ts";
import {
  Charge,
  discover,
  openPlexuses,
  Pay,
  patient,
  probed,
  Receipt,
  range,
  statsOf,
  transports,
} from "../../../test/support/requests/network.ts";
import { useSimulatedHost } from "../../../test/support/simulated/host.ts";

useSimulatedHost();

const trace = {
  traceparent: `00-${"ab".repeat(16)}-${"cd".repeat(8)}-01`,
  tracestate: "a=b",
  baggage: "tenant=7",
};
const failure = jsonCodec(z.object({ code: z.enum(["declined"]) }));
const TypedPay = new Question(Charge, Receipt, { failure });

describe.each(transports)("over %s", (transport) => {
  test("a handler gets the trace and the time of its request", async () => {
    const options = { traceContext: () => trace, timestamps: true };
    const [responder, requester] = await openPlexuses(transport, 2, options);
    responder.answer(Pay, (_, call) => ({ trace: call.trace, sentAtMs: call.sentAt?.getTime() }));
    await discover(requester);
    const beforeMs = Date.now();
    const reply = await requester.ask(Pay, null, patient);
    expect(reply.trace).toEqual(trace);
    expect(reply.sentAtMs).toBeGreaterThanOrEqual(beforeMs);
    expect(reply.sentAtMs).toBeLessThanOrEqual(Date.now());
  });

  test("Question.error() carries data and status to the requester", async () => {
    const [responder, requester] = await openPlexuses(transport);
    const decline = () => {
      throw TypedPay.error("no funds", { data: { code: "declined" }, status: 402 });
    };
    responder.answer(TypedPay, probed(decline));
    await discover(requester);
    const error = await requester.ask(TypedPay, null, patient).catch((cause) => cause);
    expect(TypedPay.failedWith(error)).toBe(true);
    expect(error).toMatchObject({ message: "no funds", data: { code: "declined" }, status: 402 });
  });
});

test("without the options, a handler gets neither trace nor time", async () => {
  const [responder, requester] = await openPlexuses("pair");
  responder.answer(Pay, (_, call) => [call.trace === undefined, call.sentAt === undefined]);
  await discover(requester);
  expect(await requester.ask(Pay, null, patient)).toEqual([true, true]);
});

test("error data that does not fit its codec is reported with the line of the throw", async () => {
  const [responder, requester] = await openPlexuses("pair");
  const incidents = [];
  responder.on("incident", (incident) => incidents.push(incident));
  function chargeCard(): never {
    throw new AnswerError("no funds", { data: { code: "decliend" } });
  }
  responder.answer(TypedPay, probed(chargeCard));
  await discover(requester);
  const error = await requester.ask(TypedPay, null, patient).catch((cause) => cause);
  expect(error).toMatchObject({ message: "no funds", data: undefined });
  expect(incidents).toMatchObject([{ message: expect.stringMatching(/data .* does not fit/) }]);
  expect(incidents[0].cause.stack).toContain("chargeCard");
});

test("the metrics show an overloaded responder, and each outcome", async () => {
  const [responder, requester] = await openPlexuses("pair");
  const gate = makeLatch();
  const handler = async (id: number) => {
    await gate.opened;
    if (id === 1) throw Pay.error("no funds");
    return id;
  };
  responder.answer(Pay, probed(handler), { concurrency: 2, waitingMax: 3 });
  await discover(requester);
  const before = statsOf(requester);
  const controller = new AbortController();
  const ask = (id: number, options = {}) =>
    requester.ask(Pay, id, { ...patient, ...options }).catch((error) => error.reason ?? error.name);
  const admitted = [...range(4).map((id) => ask(id)), ask(4, { signal: controller.signal })];
  expect(await Promise.all([ask(5), ask(6)])).toEqual(["busy", "busy"]);
  const topic = `topic="${Charge.name}"`;
  const linesOf = (plexus) => openMetrics(plexus).split("\n");
  expect(linesOf(responder)).toEqual(
    expect.arrayContaining([
      `plexo_running_requests{${topic}} 2`,
      `plexo_queued_requests{${topic}} 3`,
      `plexo_handled_requests_total{${topic},outcome="busy"} 2`,
    ]),
  );
  expect(linesOf(requester)).toContain(`plexo_open_requests{${topic}} 5`);
  controller.abort();
  await until("the cancellation has arrived", () => statsOf(responder).waiting === 2);
  expect(await ask(7, { timeoutMs: 50 })).toBe("timed-out");
  gate.open();
  expect(await Promise.all(admitted)).toEqual([0, "AnswerError", 2, 3, "AbortError"]);
  const { asked, open, latency } = statsOf(requester);
  const ok = before.asked.ok + 3;
  expect(asked).toEqual({ ...before.asked, ok, error: 1, busy: 2, cancelled: 1, "timed-out": 1 });
  expect([open, latency.count - before.latency.count]).toEqual([0, 8]);
  expect(linesOf(requester)).toEqual(
    expect.arrayContaining([
      `plexo_requests_total{${topic},outcome="timed-out"} 1`,
      `plexo_request_duration_seconds_bucket{${topic},le="+Inf"} ${latency.count}`,
    ]),
  );
  expect(statsOf(responder)).toMatchObject({
    running: 0,
    waiting: 0,
    handled: { ok, error: 1, busy: 2 },
    handlerTime: { count: ok + 1 },
  });
});
