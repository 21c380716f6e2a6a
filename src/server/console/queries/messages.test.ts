import { expect, test } from "vitest";
import { keptByTank, topic } from "../../../../test/support/console/events.ts";
import { Eras } from "../eras.ts";
import { Store } from "../history/store.ts";
import { Context } from "./context.ts";
import { messages } from "./messages.ts";

const startMs = Date.UTC(2024, 0);

/** A history with a snapshot of each sender's value. */
function historyOf(seconds, values) {
  const eras = new Eras(new Store({}));
  let timeMs = startMs + 1000 * seconds;
  for (const [sender, celsius] of Object.entries(values)) {
    const about = { timeMs: ++timeMs, topic, sender };
    const payload = Buffer.from(JSON.stringify({ tank: "A", celsius }));
    eras.add({ kind: "type", ...about, kept: keptByTank });
    eras.add({ kind: "message", ...about, key: "A", payload, role: "snapshot" });
  }
  return eras.current;
}

test.each([
  ["no news if the previous history lacks its sender", { server: 2 }, []],
  ["news if its sender has had another value since", { cooling: 3 }, [1]],
])("a snapshot is %s", (_, between, listed) => {
  const earlier = [historyOf(1, between), historyOf(0, { cooling: 1, server: 2 })];
  const context = new Context(historyOf(2, { cooling: 1 }), undefined, undefined);
  const found = messages(context, { topic, limit: 9 }, earlier).messages;
  expect(found.map(({ content }) => JSON.parse(content.json).celsius)).toEqual(listed);
});
