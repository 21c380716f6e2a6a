/** What the tests of a mesh expect of its members. */
import { expect } from "vitest";
import type { Command } from "./member.ts";
import type { Member, Snapshot } from "./site.ts";

let roundCount = 0;

/** Resolves when a new message of each member has reached all others, and all reply. @returns The times, as text. */
export async function meet(members: readonly Member[]): Promise<string> {
  const [round, startedMs] = [++roundCount, Date.now()];
  const heardBy = async (member: Member): Promise<string[]> => {
    await member.call("hello", { round });
    return Object.keys(await member.call("arrived", { round })).sort();
  };
  await expect
    .poll(() => Promise.all(members.map(heardBy)), { timeout: 45_000 })
    .toEqual(members.map((member) => othersOf(member, members).sort()));
  const messagesMs = Date.now() - startedMs;
  const names = members.map(({ name }) => name).sort();
  for (const member of members) await expect.poll(() => member.call("askAll")).toEqual(names);
  return `messages after ${messagesMs} ms, all replies after ${Date.now() - startedMs} ms`;
}

/** Messages arrive once and in order, state is complete, and all reply: from each member to each. */
export async function expectWorking(members: readonly Member[], count = 200): Promise<void> {
  const round = ++roundCount;
  const all = <Result>(command: Command, options = {}): Promise<Result[]> =>
    Promise.all(members.map((member) => member.call<Result>(command, { round, ...options })));
  await all("send", { count, receivers: members.length - 1 });
  await all("keep");
  const indexes = Array.from({ length: count }, (_, index) => index);
  const messages = members.map((member) =>
    Object.fromEntries(othersOf(member, members).map((name) => [name, indexes])),
  );
  await expect.poll(() => all("arrived"), { timeout: 30_000 }).toEqual(messages);
  const names = members.map(({ name }) => name).sort();
  const rounds = Object.fromEntries(names.map((name) => [name, round]));
  for (const member of members) {
    await expect
      .poll(() => member.call("state"), { timeout: 45_000, message: `state in ${member.name}` })
      .toMatchObject({ isComplete: true, rounds });
    expect(await member.call("askAll"), `replies to ${member.name}`).toEqual(names);
  }
  expect(await all("arrived"), "no late duplicates").toEqual(messages);
}

/** Like `expectWorking`. Also, the last member had all values and replies at its start, and nothing went wrong. */
export async function expectJoined(members: readonly Member[]): Promise<void> {
  const first = await members.at(-1)?.call<Snapshot>("firstState");
  expect({ ...first, rounds: Object.keys(first?.rounds ?? {}).sort() }).toEqual({
    isComplete: true,
    rounds: members.map(({ name }) => name).sort(),
  });
  expect(await members.at(-1)?.call("firstReplies")).toEqual(
    members.map(({ name }) => name).sort(),
  );
  await expectWorking(members);
  expect(problemsOf(members)).toEqual([]);
}

/** All incidents except the warning about a long wait in `ready`. */
export function problemsOf(members: readonly Member[]): string[] {
  return members.flatMap(({ incidents }) =>
    incidents.filter((each) => !each.startsWith("nobody-listens")),
  );
}

function othersOf(member: Member, members: readonly Member[]): string[] {
  return members.filter((each) => each !== member).map(({ name }) => name);
}
