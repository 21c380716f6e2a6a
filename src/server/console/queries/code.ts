/** The TypeScript module for one type, or for all. */
import { UsageError } from "plexo";
import { type AnnouncedType, generateTypes } from "plexo/schemas";
import type { Input } from "../api.ts";
import type { Context, KnownType } from "./context.ts";

export async function code(context: Context, { topic }: Input<"code">): Promise<string> {
  const topics = topic === undefined ? allTopics(context) : [topic];
  const types = topics.flatMap((each) => context.typeOf(each) ?? []);
  if (topic !== undefined && types.length === 0) throw new UsageError(`there is no type ${topic}`);
  return await generateTypes(types.map((type) => announcedOf(context, type)));
}

/** The context's list of live types may be half a second old, and a file must be complete. */
function allTopics({ types, network }: Context): readonly string[] {
  return [...new Set([...types, ...(network?.types ?? [])].map(({ topic }) => topic))];
}

/** The history stands in for the senders and responders that have gone. */
function announcedOf({ history }: Context, { topic, past, live }: KnownType): AnnouncedType {
  const answerTopic = past?.answerTopic;
  const listeners: NonNullable<AnnouncedType["listeners"]>[number][] = [...(live?.listeners ?? [])];
  if (answerTopic !== undefined && !listeners.some((each) => each.answerTopic)) {
    listeners.push({ answerTopic, answerSchema: history.types.get(answerTopic)?.schema?.text });
  }
  const schema = live?.schema ?? past?.schema?.text;
  return { topic, schema, senders: live?.senders, listeners, kept: live?.kept ?? past?.kept };
}
