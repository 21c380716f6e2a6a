/** Recognizes topics that were probably meant to be the same. */
import { partsOf } from "../history/topic-parts.ts";
import type { Context } from "./context.ts";
import { answerTopicOf } from "./requests.ts";

const verdicts = new WeakMap<Context, { state: string; byTopic: Map<string, boolean> }>();

/** Whether a type with nearly this name is sent. A request and its reply may have such names by design. */
export function isMisspelt(context: Context, topic: string): boolean {
  // Comparing with a thousand names takes too long for each poll.
  const state = `${context.history.types.size} ${Math.floor(context.nowMs / 2000)}`;
  let known = verdicts.get(context);
  if (known?.state !== state) verdicts.set(context, (known = { state, byTopic: new Map() }));
  const verdict =
    known.byTopic.get(topic) ??
    context.types.some(
      (other) =>
        other.past?.wasSent && answerTopicOf(other) !== topic && areNear(topic, other.topic),
    );
  known.byTopic.set(topic, verdict);
  return verdict;
}

/** True if they differ only in the codec, in case, or by a typo. `tank1` and `tank2` are distinct. */
export function areNear(one: string, other: string): boolean {
  if (one === other) return false;
  const [a, b] = [stemOf(one), stemOf(other)];
  if (a === b) return true;
  if (a.replaceAll(/\d+/g, "0") === b.replaceAll(/\d+/g, "0")) return false;
  const nameLength = Math.min(partsOf(one).name.length, partsOf(other).name.length);
  return isWithin(a, b, nameLength >= 8 ? 2 : 1);
}

function stemOf(topic: string): string {
  const { namespace, name } = partsOf(topic);
  return `${namespace}.${name}`.normalize().toLowerCase();
}

/** Whether so many insertions, deletions, replacements or swaps turn one text into the other. */
function isWithin(one: string, other: string, editsMax: number): boolean {
  if (one === other) return true;
  if (editsMax === 0 || Math.abs(one.length - other.length) > editsMax) return false;
  let at = 0;
  while (one[at] === other[at]) at += 1;
  const restIsWithin = (skipped: number, otherSkipped: number): boolean =>
    isWithin(one.slice(at + skipped), other.slice(at + otherSkipped), editsMax - 1);
  const isSwap = one[at] === other[at + 1] && one[at + 1] === other[at];
  return (
    restIsWithin(1, 1) || restIsWithin(1, 0) || restIsWithin(0, 1) || (isSwap && restIsWithin(2, 2))
  );
}
