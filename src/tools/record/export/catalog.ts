/** What the first pass learns: schemas and program names may follow the messages that need them. */

import type { SchemaText } from "../../../plexus/network/description.ts";
import type { MonitorEvent } from "../../monitor/events.ts";
import { UniqueNames } from "./names.ts";

export class Catalog {
  /** The topics that have rows. */
  readonly topics: Set<string> = new Set();
  /** By topic and sender. */
  readonly #schemas = new Map<string, Map<string | undefined, SchemaText>>();
  readonly #distinctSchemas = new Map<string, SchemaText>();
  readonly #programNames = new Map<string, string>();
  readonly #senderNames = new Map<string, string>();
  readonly #uniqueNames = new UniqueNames();

  add(event: MonitorEvent): void {
    if (event.kind === "program") {
      this.#programNames.set(event.id, event.name);
    } else if (event.kind !== "type") {
      if (event.topic !== undefined) this.topics.add(event.topic);
    } else if (this.#schemas.get(event.topic)?.has(event.sender) !== true) {
      this.setSchema(event.topic, event.sender, event.schema);
    }
  }

  /** The second pass calls it too, so that a changed schema applies from its announcement on. */
  setSchema(topic: string, sender: string | undefined, schema: SchemaText | undefined): void {
    if (schema === undefined) return;
    const id = JSON.stringify([
      schema.notation,
      schema.text,
      schema.typeName,
      schema.descriptorSet,
    ]);
    const distinct = this.#distinctSchemas.get(id) ?? schema;
    this.#distinctSchemas.set(id, distinct);
    const bySender = this.#schemas.get(topic) ?? new Map<string | undefined, SchemaText>();
    this.#schemas.set(topic, bySender.set(sender, distinct));
  }

  /**
   * Returns the sender's schema, or else that of the subscribers; equal schemas are identical.
   * Another sender's version could yield wrong values without an error.
   */
  schemaOf(topic: string, sender: string | undefined): SchemaText | undefined {
    const bySender = this.#schemas.get(topic);
    return bySender?.get(sender) ?? bySender?.get(undefined);
  }

  /** Returns the program's name, with a number if it is taken, or else the id. */
  nameOf(sender: string | undefined): string | null {
    if (sender === undefined) return null;
    let name = this.#senderNames.get(sender);
    if (name === undefined) {
      const programName = this.#programNames.get(sender);
      if (!programName) return sender;
      name = this.#uniqueNames.take(programName);
      this.#senderNames.set(sender, name);
    }
    return name;
  }
}
