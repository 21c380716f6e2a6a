/** Requests the console's values, as its page does. */
import type { Program } from "../program.ts";
import { itemOf, keptTopics } from "./topics.ts";
import { type Entry, poll, View } from "./view.ts";

type Card = {
  key: string;
  senderName?: string;
  unit?: string;
  content: { json?: string };
  stale?: { reason: string };
};
type Result = { output?: { entries: Card[] } };

export async function pollConsole(program: Program): Promise<void> {
  const [, origin, token] = /(http:\S+)\/#token=(\S+)/.exec(program.output) ?? [];
  const views = keptTopics.map((topic) => new View(program, topic, "console"));
  const calls = keptTopics.map((topic) => ({ name: "values", input: { topic, limit: 20 } }));
  const headers = { authorization: `Bearer ${token}` };
  const request = { method: "POST", headers, body: JSON.stringify(calls) };
  await poll(program, async () => {
    const results = (await fetch(`${origin}/api`, request)
      .then((response) => response.json())
      .catch(() => [])) as Result[];
    for (const [index, view] of views.entries()) {
      const cards = results[index]?.output?.entries ?? [];
      view.showOnly(cards.map((card) => entryOf(view.topic, card)));
    }
  });
}

function entryOf(topic: string, { key, senderName, unit, content, stale }: Card): Entry {
  const item = itemOf(topic, JSON.parse(content.json ?? "{}"), unit);
  return { ...item, key, senderName, isFresh: !stale && "json" in content, why: stale?.reason };
}
