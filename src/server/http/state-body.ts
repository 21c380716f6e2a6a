/** The bodies of `GET /state`. */

import { Problem } from "./problem.ts";
import { entryJsonOf, type Values } from "./values.ts";

/** A larger state is sent in parts, so that its text is never in memory at once. */
const partBytes = 1024 * 1024;

/** @throws {Problem} (rejects) */
export async function stateBodyOf(
  view: Values,
  topic: string,
  key: string | undefined,
): Promise<string | AsyncIterable<string>> {
  const state = view.stateOf(topic);
  if (state === undefined) {
    const text = `${topic} has no kept values; GET /events/${topic} has its messages`;
    throw new Problem(404, "not-kept", text);
  }
  const isComplete = await view.isComplete(topic, state);
  if (key === undefined) return await listOf(view, topic, isComplete);
  const current = view.stateOf(topic)?.entry(key);
  if (current === undefined) {
    const text = `no value of ${topic} is known for this key`;
    throw new Problem(404, "unknown-key", text, { isComplete });
  }
  const { entry, decoded } = await view.read(topic, current);
  if (decoded !== undefined) return entryJsonOf(entry, decoded);
  throw new Problem(502, "unreadable", "the current value does not fit its schema");
}

async function listOf(
  view: Values,
  topic: string,
  isComplete: boolean,
): Promise<string | AsyncIterable<string>> {
  const state = view.stateOf(topic);
  const groups: string[][] = [];
  let groupBytes = partBytes;
  for (const key of [...(state?.keys() ?? [])].sort()) {
    if (groupBytes >= partBytes) {
      groups.push([]);
      groupBytes = 0;
    }
    groups.at(-1)?.push(key);
    groupBytes += state?.entry(key)?.value.length ?? 0;
  }
  const parts = partsOf(view, topic, groups, isComplete);
  if (groups.length > 1) return parts;
  // Small clients need a Content-Length.
  let text = "";
  for await (const part of parts) text += part;
  return text;
}

/** Reads each group of keys when the client is ready for it, so that a slow client gets no outdated entry. */
async function* partsOf(
  view: Values,
  topic: string,
  groups: readonly (readonly string[])[],
  isComplete: boolean,
): AsyncIterable<string> {
  const unreadableKeys: string[] = [];
  let separator = "";
  yield '{"entries":[';
  for (const keys of groups) {
    const entries = keys.flatMap((key) => view.stateOf(topic)?.entry(key) ?? []);
    const all = await Promise.all(entries.map((entry) => view.read(topic, entry)));
    const texts = all.flatMap(({ entry, decoded }) => (decoded ? entryJsonOf(entry, decoded) : []));
    for (const { entry, decoded } of all) if (!decoded) unreadableKeys.push(entry.key);
    if (texts.length === 0) continue;
    yield separator + texts.join();
    separator = ",";
  }
  const rest = { isComplete: isComplete && unreadableKeys.length === 0, unreadableKeys };
  yield `],${JSON.stringify(rest).slice(1)}`;
}
