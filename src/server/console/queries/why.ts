/** Explains whether the messages of a type arrive. */
import { explain, type Finding, type Network, type SchemaText } from "plexo/network";
import { type ComparableSchema, idOfSchema, loadSchema } from "plexo/schemas";

const schemasMax = 64;

export class Explainer {
  readonly #network: Network;
  readonly #schemas = new Map<string, Promise<ComparableSchema | undefined>>();

  constructor(network: Network) {
    this.#network = network;
  }

  async explain(topic: string): Promise<readonly Finding[]> {
    const { senders = [], listeners = [] } = this.#network.typeWithReaders(topic) ?? {};
    const loaded = new Map<string, ComparableSchema | undefined>();
    for (const { schema } of [...senders, ...listeners]) {
      if (schema !== undefined) loaded.set(idOfSchema(schema), await this.#load(schema));
    }
    return explain(this.#network, topic, {
      obstacles(reader, writer) {
        const [one, other] = [loaded.get(idOfSchema(reader)), loaded.get(idOfSchema(writer))];
        return one === undefined || other === undefined ? [] : one.obstaclesFrom(other);
      },
    });
  }

  #load(text: SchemaText): Promise<ComparableSchema | undefined> {
    const id = idOfSchema(text);
    // An unreadable schema is not compared: its library may be missing, and a peer can announce any text.
    const schema = this.#schemas.get(id) ?? loadSchema(text).catch(() => undefined);
    if (this.#schemas.size >= schemasMax) this.#schemas.clear();
    this.#schemas.set(id, schema);
    return schema;
  }
}
