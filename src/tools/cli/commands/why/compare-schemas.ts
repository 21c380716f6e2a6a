/** Compares the schemas that programs announce for one type, for `plexo why`. */
import type { Schema } from "plexo";
import type { ExplainOptions, Network } from "plexo/network";
import { loadSchema } from "plexo/schemas";
import { keyOfSchema } from "../../payload/schema-key.ts";

/** Loads the schemas of a type's senders and listeners, and returns a function that compares them. */
export async function obstaclesAmong(
  network: Network,
  topic: string,
): Promise<ExplainOptions["obstacles"]> {
  const { senders = [], listeners = [] } = network.type(topic) ?? {};
  const schemas = new Map<string, Schema>();
  for (const { schema: announced } of [...senders, ...listeners]) {
    if (announced === undefined || schemas.has(keyOfSchema(announced))) continue;
    // Skip an unreadable schema: its library may be missing, and a peer can announce any text.
    const schema = await loadSchema(announced).catch(() => undefined);
    if (schema !== undefined) schemas.set(keyOfSchema(announced), schema);
  }
  return (reader, writer) => {
    const [one, other] = [schemas.get(keyOfSchema(reader)), schemas.get(keyOfSchema(writer))];
    return one === undefined || other === undefined ? [] : one.obstaclesFrom(other);
  };
}
