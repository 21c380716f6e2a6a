/** Builds the discovery messages that remove entities from Home Assistant. */
import { valueAt } from "./schema-fields.ts";

/**
 * Home Assistant keeps an entity that is merely missing from a new config. It removes the entity if
 * the config lists it with nothing but its platform.
 * @returns `next` with such stubs for the entities that only `previous` has; undefined if there are
 *   none.
 */
export function withRemovals(previous: string, next: string): string | undefined {
  const kept = componentsIn(next);
  const stubs = Object.entries(componentsIn(previous)).flatMap(([id, component]) => {
    const platform = valueAt(component, ["platform"]);
    const isRemoved = typeof platform === "string" && !Object.hasOwn(kept, id);
    return isRemoved ? [[id, { platform }] as const] : [];
  });
  if (stubs.length === 0) return undefined;
  const components = { ...kept, ...Object.fromEntries(stubs) };
  // "as": `next` is a config of this announcer.
  return JSON.stringify({ ...(JSON.parse(next) as object), components });
}

/** A retained config may be anything. */
function componentsIn(config: string): object {
  try {
    const components = valueAt(JSON.parse(config), ["components"]);
    return typeof components === "object" && components !== null ? components : {};
  } catch {
    return {};
  }
}
