/** `plexo check`: compares exported types with their recorded versions, and with running programs. */
import { StoreError, TransportError, UsageError } from "plexo";
import { verdictOf } from "../../../codec/schema-verdict.ts";
import { withNetworkView } from "../../connect/network-view.ts";
import { type Entry, formatFindings } from "../../output/findings.ts";
import { LineOutput } from "../../output/line-output.ts";
import { Screen } from "../../output/screen.ts";
import { exitCodes, type Shell } from "../../shell.ts";
import type { Need } from "../schema.ts";
import { type Change, changesBetween, changesOnNetwork } from "./changes.ts";
import { type Definition, definitionsIn, isSame } from "./definition.ts";
import { type Recorded, readLock, writeLock } from "./lock-file.ts";

export interface CheckFlags {
  readonly lock: string;
  readonly need: Need;
  readonly update?: true;
  readonly frozen?: true;
  readonly accept?: readonly string[];
  readonly via?: readonly string[];
}

/**
 * Prints the findings, and with `update` writes the lock file unless a change is refused.
 * @throws {UsageError} for a wrong module or flag. @throws {StoreError} for a bad lock file.
 * @throws {TransportError} if `via` shows no program that uses the types.
 */
export async function check(
  modules: readonly string[],
  flags: CheckFlags,
  shell: Shell,
): Promise<number> {
  const { lock: path, need, update, frozen, accept = [], via } = flags;
  if (accept.length > 0 && !update) throw new UsageError("--accept needs --update");
  const current = await definitionsIn(modules);
  const lock = (await readLock(path)) ?? (update || via ? [] : undefined);
  if (lock === undefined) throw new StoreError(`${path} does not exist; create it with --update`);
  const unknown = accept.find(
    (topic) => !current.has(topic) && !lock.some((each) => each.topic === topic),
  );
  if (unknown !== undefined) throw new UsageError(`--accept: ${path} has no topic ${unknown}`);

  const active = lock.filter(({ isRetired }) => !isRetired);
  const byVersion = new Map<Recorded, readonly Change[]>();
  for (const each of active) {
    const newer = current.get(each.topic);
    if (newer !== undefined && isSame(each, newer)) continue;
    const found = await changesBetween(each, newer, `version ${each.version}`);
    byVersion.set(
      each,
      found.filter(({ direction }) => direction === (each.need ?? direction)),
    );
  }
  const changes = [...byVersion.values()].flat();
  const unchecked = [...current.values()].filter((each) => partsWithoutSchema(each).length > 0);
  const entries = unchecked.flatMap((each) => {
    const isAccepted =
      accept.includes(each.topic) ||
      active.some((old) => old.topic === each.topic && old.isUnchecked && isSame(old, each));
    return uncheckedIn(each, isAccepted, frozen === true);
  });
  if (via !== undefined) {
    await withNetworkView({ via, quiet: false }, shell, async (network, places) => {
      const topics = [...new Set([...current.keys(), ...active.map(({ topic }) => topic)])];
      if (!topics.some((topic) => network.type(topic))) {
        throw new TransportError(`no program at ${places} uses these types, so none was checked`);
      }
      for (const topic of topics) {
        const onUnchecked = (program: string): unknown =>
          entries.push({
            state: "unseen",
            text: `${topic} is unchecked in ${program}, which announces no schema`,
          });
        changes.push(...(await changesOnNetwork(network, topic, current.get(topic), onUnchecked)));
      }
    });
  }

  const questions = [...current.values()].filter(({ reply }) => reply !== undefined);
  const isBreaking = ({ topic, direction }: Change): boolean =>
    need === "both" || need === direction || firstToUpdate(topic, changes, questions) === undefined;
  const acute = changes.filter(({ isLatent }) => !isLatent);
  const refused = new Set(acute.filter(isBreaking).map(({ topic }) => topic));
  for (const topic of accept) refused.delete(topic);
  for (const [text, alike] of groupByText(acute)) {
    const [{ topic }] = alike;
    const first = firstToUpdate(topic, changes, questions);
    entries.push({
      state: refused.has(topic) && alike.some(isBreaking) ? "wrong" : "note",
      text,
      evidence: `${verdictTextOf(alike)}affects ${[...new Set(alike.map(({ against }) => against))].join(", ")}`,
      remedy: first
        ? `update ${first} first${need === "both" ? `; --need ${alike[0].direction === "forward" ? "backward" : "forward"} allows that` : ""}`
        : "no order is safe: update all its programs together",
    });
  }

  const added = [...current.values()]
    .filter((each) => !active.some((old) => old.topic === each.topic && isSame(old, each)))
    .map(({ topic, ...rest }): Recorded => {
      const versions = lock.filter((old) => old.topic === topic).map(({ version }) => version);
      return { topic, version: Math.max(0, ...versions) + 1, ...rest };
    });
  for (const { topic, version, schema } of added) {
    const text = `${topic}: a subscriber that cannot get the sender's schema reads another Avro version only if its option writers lists it`;
    if (version > 1 && schema?.notation === "avro") entries.push({ state: "note", text });
  }
  const retired = active.filter(
    (each) => accept.includes(each.topic) && byVersion.get(each)?.some(isBreaking),
  );
  if (update && refused.size === 0) {
    const decided = [...lock, ...added].map((each): Recorded => {
      if (retired.includes(each)) return { ...each, isRetired: true };
      // What remains are changes that `need` allows.
      if (need !== "both" && byVersion.get(each)?.length) {
        return each.need === undefined ? { ...each, need } : { ...each, isRetired: true };
      }
      const isAccepted =
        accept.includes(each.topic) &&
        unchecked.some((one) => one.topic === each.topic && isSame(each, one));
      return isAccepted && !each.isUnchecked ? { ...each, isUnchecked: true } : each;
    });
    if (decided.some((each) => !lock.includes(each))) await writeLock(path, decided);
    for (const each of [...retired, ...added]) {
      const text = `${each.topic}: version ${each.version} is ${retired.includes(each) ? "retired" : "recorded"}`;
      entries.push({ state: "ok", text });
    }
  } else if (!update && (lock.length > 0 || frozen)) {
    for (const { topic } of added.filter((each) => !refused.has(each.topic))) {
      const text = `${topic}: this version is not recorded; run --update before you release it`;
      entries.push({ state: frozen ? "wrong" : "note", text });
    }
  }

  const output = new LineOutput(shell.stdout);
  const format = shell.stdout.isTTY ? new Screen(shell) : { columns: Infinity, hasColor: false };
  if (entries.length > 0) void output.write(formatFindings(entries, format));
  const count = (number: number): string => `${number} ${number === 1 ? "topic" : "topics"}`;
  const remedy = via
    ? ""
    : `; to record them, use --update --accept ${[...refused, ...accept].join(" ")}`;
  const isFailed = entries.some(({ state }) => state === "wrong");
  const reservations = [
    ...(unchecked.length > 0 ? [`${count(unchecked.length)} could not be checked`] : []),
    ...(frozen && added.length > 0 ? ["some versions are not recorded"] : []),
  ];
  const but = reservations.length > 0 ? `, but ${reservations.join(", and ")}` : "";
  void output.write(
    refused.size > 0
      ? `Breaking changes in ${count(refused.size)}${remedy}`
      : `No ${retired.length > 0 ? "other " : ""}breaking changes in ${count(current.size - unchecked.length)}${but}`,
  );
  await output.finish();
  return isFailed ? exitCodes.failed : exitCodes.done;
}

/** Text and bytes have no structure that could change. */
function partsWithoutSchema({ topic, schema, failure }: Definition): readonly string[] {
  const needsSchema = (codec = ""): boolean => !/^(?:string|bytes)(?:_|$)/.test(codec);
  return [
    ...(!schema && needsSchema(topic.split(".").at(-1)) ? [topic] : []),
    ...(failure && !failure.schema && needsSchema(failure.codec)
      ? [`the failure of ${topic}`]
      : []),
  ];
}

function uncheckedIn(definition: Definition, isAccepted: boolean, isFrozen: boolean): Entry[] {
  const remedy =
    "give its codec a zod or arktype schema, or wrap a valibot schema in toStandardJsonSchema " +
    `of @valibot/to-json-schema; or allow it with --update --accept ${definition.topic}`;
  return partsWithoutSchema(definition).map((part) => ({
    state: isFrozen && !isAccepted ? "wrong" : "unseen",
    text: `${part} is unchecked: its codec exports no schema`,
    ...(!isAccepted && { remedy }),
  }));
}

/** Names the verdict of typed subscribers on these changes. They compare no keys. */
function verdictTextOf(changes: readonly Change[]): string {
  const { kind } = verdictOf(changes.filter(({ change }) => change !== "key"));
  if (kind === "compatible") return "";
  return kind === "mismatch" ? "a schema mismatch; " : "a doubtful change; ";
}

/** Names all types that the reader refuses at one place, so that they make one finding. */
function reasonAmong(changes: readonly Change[], change: Change): string {
  const partsOf = ({ reason }: Change): readonly string[] =>
    /^(the reader takes [a-z ]+, not )([a-z]+)$/.exec(reason)?.slice(1) ?? [];
  const [start] = partsOf(change);
  if (start === undefined) return change.reason;
  const place = ["topic", "path", "direction", "against", "isInFailure"] as const;
  const types = changes
    .filter((other) => place.every((name) => other[name] === change[name]))
    .map(partsOf)
    .flatMap(([other, type = ""]) => (other === start ? type : []));
  return start + [...new Set(types)].join(" or ");
}

/** Merges the changes that differ only in direction, version or program. */
function groupByText(changes: readonly Change[]): Map<string, [Change, ...Change[]]> {
  const groups = new Map<string, [Change, ...Change[]]>();
  for (const change of changes) {
    const { topic, isInFailure, path, isDoubt, direction, against } = change;
    // A change of meaning is reported once, as the new version sees it.
    const isMirrored = (other: Change): boolean =>
      other.direction === "backward" &&
      other.change === change.change &&
      other.topic === topic &&
      other.against === against &&
      (other.path === path || change.change === "field");
    if (direction === "forward" && change.change !== undefined && changes.some(isMirrored))
      continue;
    const reason = reasonAmong(changes, change).replace(/the (reader|writer)/g, (_, role) =>
      (role === "reader") === (direction === "backward") ? "the new version" : "the old version",
    );
    const text = `${topic}${isInFailure ? " failure" : ""}${path && ` at ${path}`}: ${isDoubt ? "in doubt, " : ""}${reason}`;
    groups.set(text, [change, ...(groups.get(text) ?? [])]);
  }
  return groups;
}

/**
 * Returns the programs that can be updated before their peers; undefined if neither side can.
 * The request, reply and failure of a question need one order, as the same programs use all three.
 */
function firstToUpdate(
  topic: string,
  changes: readonly Change[],
  questions: readonly Definition[],
): string | undefined {
  const related = questions.filter((each) => each.topic === topic || each.reply === topic);
  const requests = related.length > 0 ? related.map((each) => each.topic) : [topic];
  const replies = related.map(({ reply }) => reply);
  const [readers, writers] =
    related.length > 0 ? ["responders", "requesters"] : ["subscribers", "publishers"];
  const firsts = changes.flatMap((each) => {
    const isReply = replies.includes(each.topic);
    if (!isReply && !requests.includes(each.topic)) return [];
    return (each.direction === "forward") === (isReply || each.isInFailure === true)
      ? writers
      : readers;
  });
  return new Set(firsts).size === 1 ? firsts[0] : undefined;
}
