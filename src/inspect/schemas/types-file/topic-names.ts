/** Chooses the name of each topic's type in the generated file. */
import { camelJoin, capitalize } from "./identifiers.ts";

/** A topic in its parts. */
export interface TopicParts {
  readonly namespace: readonly string[];
  readonly type: string;
  readonly codec: string;
}

/**
 * Returns the preferred name of each topic: its type name, prefixed with enough of the namespace to
 * distinguish it from types of the same name, and followed by the codec if the type has several.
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
  const name = depth === 0 ? type : capitalize(camelJoin([...namespace.slice(-depth), type]));
  return hasCodec ? `${name}${capitalize(camelJoin([codec]))}` : name;
}

/** Returns how many trailing parts distinguish the namespaces, or all parts if none do. */
function depthOf(namespaces: readonly (readonly string[])[]): number {
  const depthMax = namespaces.reduce((most, { length }) => Math.max(most, length), 0);
  let ends = namespaces.map(() => "");
  let depth = 0;
  while (depth < depthMax && new Set(ends).size < namespaces.length) {
    depth += 1;
    ends = ends.map((end, at) => camelJoin([namespaces[at]?.at(-depth) ?? "", end]));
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
