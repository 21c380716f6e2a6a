/** Finds the reply type and the responders of a request type. */
import { hasGone } from "../history/programs.ts";
import type { Context, KnownType } from "./context.ts";

export function answerTopicOf({ past, live }: KnownType): string | undefined {
  return live?.listeners.find(({ answerTopic }) => answerTopic)?.answerTopic ?? past?.answerTopic;
}

/** Returns the ids of the responders: those of the network now, or else the senders of replies. */
export function responderIdsOf(context: Context, type: KnownType, atMs: number): readonly string[] {
  const { history, network } = context;
  const listed = (type.live?.listeners ?? []).flatMap((each) =>
    each.answerTopic ? each.node : [],
  );
  if (network !== undefined && atMs >= (history.lastMs ?? 0)) return listed;
  const replies = history.types.get(answerTopicOf(type) ?? "");
  const repliers = [...(replies?.lines.senders.keys() ?? [])].filter((id) => id !== undefined);
  return [...new Set([...listed, ...repliers])].filter((id) => {
    const program = history.programs.statusOf(id, atMs);
    return program !== undefined && !hasGone(program);
  });
}

export function respondersOf(context: Context, type: KnownType, atMs: number): readonly string[] {
  return responderIdsOf(context, type, atMs)
    .map((id) => context.labelOf(id))
    .sort();
}
