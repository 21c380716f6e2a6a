/** The bodies of `GET /state`. */

import type { State } from "../../core/state.ts";
import { Problem } from "./problem.ts";
import { entryJsonOf, type KeptEntry, type Values } from "./values.ts";

/** A larger state is sent in parts, so that its text is never in memory at once. */
const partBytes = 1024 * 1024;

/** The keys of each state at its last request. Values change far more often than keys. */
const sortedKeys = new WeakMap<State<Uint8Array>, readonly string[]>();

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
  await view.checkConvertible(topic);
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
  const groups = state ? sortedGroupsOf(state) : [];
  const parts = partsOf(view, topic, groups, isComplete);
  if (groups.length > 1) return parts;
  // Small clients need a Content-Length.
  let text = "";
  for await (const part of parts) text += part;
  return text;
}

/** The sorted keys, in one group for each part. */
function sortedGroupsOf(state: State<Uint8Array>): string[][] {
  const last = sortedKeys.get(state);
  const reused = last?.length === state.size ? groupsOf(state, last) : undefined;
  if (reused?.hasAll) return reused.groups;
  const keys = [...state.keys()].sort();
  sortedKeys.set(state, keys);
  return groupsOf(state, keys).groups;
}

/** `hasAll` is false if one of the keys has no value. */
function groupsOf(
  { source }: State<Uint8Array>,
  keys: readonly string[],
): { readonly groups: string[][]; readonly hasAll: boolean } {
  const groups: string[][] = [];
  let groupBytes = partBytes;
  let hasAll = true;
  for (const key of keys) {
    if (groupBytes >= partBytes) {
      groups.push([]);
      groupBytes = 0;
    }
    groups.at(-1)?.push(key);
    const entry = source.current(key);
    hasAll &&= entry !== undefined;
    groupBytes += entry?.value.length ?? 0;
  }
  return { groups, hasAll };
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
    const texts: string[] = [];
    for (const { entry, decoded } of await readAll(view, topic, keys)) {
      if (decoded) texts.push(entryJsonOf(entry, decoded));
      else unreadableKeys.push(entry.key);
    }
    if (texts.length === 0) continue;
    yield separator + texts.join();
    separator = ",";
  }
  const rest = { isComplete: isComplete && unreadableKeys.length === 0, unreadableKeys };
  yield `],${JSON.stringify(rest).slice(1)}`;
}

/** Unlike `Promise.all`, it makes no promise for a key that need not wait. */
async function readAll(view: Values, topic: string, keys: readonly string[]): Promise<KeptEntry[]> {
  const state = view.stateOf(topic);
  const all: KeptEntry[] = [];
  const waits: Promise<unknown>[] = [];
  let count = 0;
  for (const key of keys) {
    const entry = state?.entry(key);
    if (entry === undefined) continue;
    const index = count++;
    const read = view.read(topic, entry);
    if (read instanceof Promise) waits.push(read.then((kept) => (all[index] = kept)));
    else all[index] = read;
  }
  await Promise.all(waits);
  return all;
}
