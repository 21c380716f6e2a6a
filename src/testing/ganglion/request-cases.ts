/** Cases for request/reply between plexuses that the ganglion connects. */
import assert from "node:assert/strict";
import { stringCodec } from "../../codec/string.ts";
import { Neuron } from "../../core/neuron.ts";
import { Question } from "../../core/question.ts";
import { systemClock } from "../../io/clock.ts";
import { AnswerError, NoAnswerError } from "../../util/errors.ts";
import { makeLatch } from "../../util/waiting/latch.ts";
import { turn, until } from "../until.ts";
import type { GanglionCase } from "./case.ts";
import { namespace } from "./fixtures.ts";
import { plexusOf } from "./kept-cases.ts";

const Price: Question<string, string> = new Question(
  new Neuron("Price", namespace, stringCodec),
  new Neuron("Bill", namespace, stringCodec),
);

/** A request that only finds out whether a responder is known. */
const probe = "probe";
const longTimeout = { timeoutMs: 25_000 };

export const requestCases: readonly GanglionCase[] = [
  {
    name: "a question gets its answer, also in parts, or the error of the answerer",
    needs: ["carriesTalk"],
    async run(world) {
      const [bar, table] = [plexusOf(await world.peer()), plexusOf(await world.peer())];
      const handler = async function* (ale: string): AsyncGenerator<string> {
        await Promise.resolve();
        if (ale === "wine") throw new AnswerError("no wine");
        yield `${ale}: 4`;
        yield `${ale}: 5`;
      };
      const subscription = bar.answer(Price, handler);
      await subscription.ready;
      // The responder's offer takes a moment to reach the requester.
      await world.settle();
      assert.equal(await askWithRetry(() => table.ask(Price, "stout")), "stout: 5");
      const parts: unknown[] = [];
      for await (const { value, error } of table.askAll(Price, "pils")) parts.push(value ?? error);
      assert.deepEqual(parts, ["pils: 4", "pils: 5"]);
      await assert.rejects(table.ask(Price, "wine"), /no wine/);
      subscription.unsubscribe();
    },
  },
  {
    name: "a reply stream arrives in order, waits for its reader, and ends when the reader leaves",
    needs: ["carriesTalk"],
    async run(world) {
      const [bar, table] = [plexusOf(await world.peer()), plexusOf(await world.peer())];
      // Large parts, so that a few of them use up the credit of a stream.
      const padding = " ".repeat(32 * 1024);
      let [madeCount, hasEnded] = [0, false];
      const pour = async function* (): AsyncGenerator<string> {
        try {
          for (;;) yield await Promise.resolve(`${madeCount++}${padding}`);
        } finally {
          hasEnded = true;
        }
      };
      await bar.answer(Price, (ale) => (ale === probe ? ale : pour())).ready;
      await askWithRetry(() => table.ask(Price, probe));
      let readCount = 0;
      for await (const { value, error } of table.askAll(Price, "stout", longTimeout)) {
        assert.equal(error ?? value.trimEnd(), `${readCount++}`);
        if (readCount === 1) await world.settle();
        assert.ok(madeCount - readCount <= 40, `${madeCount} parts made, ${readCount} read`);
        if (readCount === 50) break;
      }
      await until("the generator has ended", () => hasEnded);
    },
  },
  {
    name: "a responder that closes first replies to the requests that it has started",
    needs: ["carriesTalk", "external"],
    async run(world) {
      const [bar, table] = [plexusOf(await world.peer()), plexusOf(await world.peer())];
      const gate = makeLatch();
      let startedCount = 0;
      await bar.answer(Price, async (ale) => {
        if (ale === probe) return ale;
        startedCount += 1;
        await gate.opened;
        return ale;
      }).ready;
      await askWithRetry(() => table.ask(Price, probe));
      const ales = ["stout", "pils", "porter"];
      const replies = Promise.all(ales.map((ale) => table.ask(Price, ale, longTimeout)));
      await until("all handlers have started", () => startedCount === ales.length);
      const closing = bar.close({ lingerMs: longTimeout.timeoutMs });
      await turn();
      gate.open();
      assert.deepEqual(await replies, ales);
      await closing;
    },
  },
  {
    name: "each request starts one handler, also while another responder joins",
    needs: ["carriesTalk", "external", "manyPeers"],
    async run(world) {
      const table = plexusOf(await world.peer());
      const started: string[] = [];
      const serve = (ale: string): string => {
        if (ale !== probe) started.push(ale);
        return ale;
      };
      const join = async (): Promise<void> => {
        await plexusOf(await world.peer()).answer(Price, serve).ready;
      };
      await join();
      await join();
      await askWithRetry(() => table.ask(Price, probe));
      const sent: string[] = [];
      let hasJoined = false;
      const joining = join().finally(() => (hasJoined = true));
      for (let left = 20; left > 0; left -= hasJoined ? 1 : 0) {
        const ale = `ale ${sent.length}`;
        sent.push(ale);
        assert.equal(await table.ask(Price, ale, longTimeout), ale);
        await turn();
      }
      await joining;
      await world.settle();
      assert.deepEqual(started, sent);
    },
  },
  {
    name: "where plexuses cannot talk, a question fails, because nobody answers",
    lacks: "carriesTalk",
    async run(world) {
      const [bar, table] = [plexusOf(await world.peer()), plexusOf(await world.peer())];
      if (bar === table) return;
      bar.answer(Price, (ale) => ale);
      await assert.rejects(table.ask(Price, "stout", { timeoutMs: 500 }), NoAnswerError);
    },
  },
];

/** Retries the request until a responder is known. */
async function askWithRetry(ask: () => Promise<string>): Promise<string> {
  for (let left = 20; ; left--) {
    try {
      return await ask();
    } catch (cause) {
      const isEarly = cause instanceof NoAnswerError && cause.reason === "nobody";
      if (!isEarly || left === 0) throw cause;
      await new Promise<void>((resolve) => {
        systemClock.startTimer(50, resolve);
      });
    }
  }
}
