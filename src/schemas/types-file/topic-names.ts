/** Topic names: what the types of topics are called in the file. */
import { capital, joined } from "./names.ts";

/** A topic in its parts. */
export interface TopicParts {
  readonly namespace: readonly string[];
  readonly type: string;
  readonly codec: string;
}

/**
 * The names that topics want, in their order: that of the type, with as much of the namespace in front
 * as tells it from types of the same name elsewhere, and the codec behind if the type has several.
 */
export function namesOf(topics: readonly TopicParts[]): readonly string[] {
  const names = new Map<TopicParts, string>();
  for (const alike of grouped(topics, ({ type }) => type)) {
    const places = grouped(alike, ({ namespace }) => namespace.join("."));
    const depth = depthOf(places.map(([first]) => first?.namespace ?? []));
    for (const place of places) {
      for (const topic of place) names.set(topic, nameOf(topic, depth, place.length > 1));
    }
  }
  return topics.map((topic) => names.get(topic) ?? topic.type);
}

function nameOf({ namespace, type, codec }: TopicParts, depth: number, hasCodec: boolean): string {
  const name = depth === 0 ? type : capital(joined([...namespace.slice(-depth), type]));
  return hasCodec ? `${name}${capital(joined([codec]))}` : name;
}

/** How many of their last words tell different namespaces apart, or all if even these do not. */
function depthOf(namespaces: readonly (readonly string[])[]): number {
  const depthMax = namespaces.reduce((most, { length }) => Math.max(most, length), 0);
  let ends = namespaces.map(() => "");
  let depth = 0;
  while (depth < depthMax && new Set(ends).size < namespaces.length) {
    depth += 1;
    ends = ends.map((end, at) => joined([namespaces[at]?.at(-depth) ?? "", end]));
  }
  return depth;
}

function grouped(
  topics: readonly TopicParts[],
  keyOf: (topic: TopicParts) => string,
): readonly (readonly TopicParts[])[] {
  const groups = new Map<string, TopicParts[]>();
  for (const topic of topics) {
    const key = keyOf(topic);
    const group = groups.get(key);
    if (group === undefined) groups.set(key, [topic]);
    else group.push(topic);
  }
  return [...groups.values()];
}
