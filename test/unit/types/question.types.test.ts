/** What the compiler accepts of questions and answers, and what it refuses. */
import { expectTypeOf, test } from "vitest";
import { jsonCodec } from "../../../src/codec/json.ts";
import { Namespace } from "../../../src/core/namespace.ts";
import { Neuron } from "../../../src/core/neuron.ts";
import { Question } from "../../../src/core/question.ts";
import type { TraceContext } from "../../../src/core/trace-context.ts";
import { Plexus } from "../../../src/plexus/plexus.ts";
import type { AnswerError } from "../../../src/util/errors.ts";

const brewery = new Namespace("dev.brewery");
const Stock = new Neuron("Stock", brewery, jsonCodec<{ tank: string }>());
const Level = new Neuron("Level", brewery, jsonCodec<{ bottles: number }>());
const Count = new Question(Stock, Level, { failure: jsonCodec<{ tank: string }>() });

test("questions and answers are typed without annotations", () => {
  void (async (plexus: Plexus) => {
    plexus.answer(Count, ({ tank }) => ({ bottles: tank.length }));
    plexus.answer(Count, async ({ tank }, { signal }) => ({ bottles: signal.aborted ? 0 : +tank }));
    plexus.answer(Count, async function* ({ tank }) {
      yield { bottles: tank.length };
    });
    expectTypeOf(await plexus.ask(Count, { tank: "A" })).toEqualTypeOf<{ bottles: number }>();
    await plexus.ask(
      Count,
      { tank: "A" },
      { match: ({ bottles }, { tank }) => tank === `${bottles}` },
    );
    for await (const { value, error } of plexus.askAll(Count, { tank: "A" })) {
      expectTypeOf(value).toEqualTypeOf<{ bottles: number } | undefined>();
      if (Count.failedWith(error)) {
        expectTypeOf(error).toExtend<AnswerError<{ tank: string }>>();
        expectTypeOf(error.data.tank).toEqualTypeOf<string>();
      }
    }
  });
});

test("Question.error() checks its data, and handlers get a trace and a time", () => {
  const error = Count.error("no such tank", { data: { tank: "Z" }, status: 404 });
  expectTypeOf(error).toEqualTypeOf<AnswerError<{ tank: string }>>();
  // @ts-expect-error: the member is misspelt
  Count.error("no such tank", { data: { tnak: "Z" } });
  // @ts-expect-error: a tank is text
  Count.error("no such tank", { data: { tank: 1 } });
  void ((plexus: Plexus) => {
    // @ts-expect-error: a status is a number
    Count.error("no such tank", { status: "404" });
    plexus.answer(Count, (_, { trace, sentAt }) => {
      expectTypeOf(trace).toEqualTypeOf<TraceContext | undefined>();
      expectTypeOf(sentAt).toEqualTypeOf<Date | undefined>();
      throw error;
    });
  });
});

test("wrong ones do not compile", () => {
  void (async (plexus: Plexus) => {
    // @ts-expect-error: the tank is missing
    await plexus.ask(Count, {});
    // @ts-expect-error: a tank is text
    await plexus.ask(Count, { tank: 1 });
    // @ts-expect-error: an answer has bottles
    plexus.answer(Count, () => ({ litres: 1 }));
    // @ts-expect-error: also a promised one
    plexus.answer(Count, async () => ({}));
    // @ts-expect-error: a neuron is no question
    await plexus.ask(Stock, { tank: "A" });
    // @ts-expect-error: a question needs neurons
    void new Question("Stock", Level);
  });
  expectTypeOf(Plexus).toBeConstructibleWith();
});
