/** Drives the checks of typed subscribers: finds the writer's schema, and compares it with the reader's. */

import type { SchemaText } from "../../codec/schema.ts";
import { textOfOrigin } from "../../core/impulse-id.ts";
import type { FirstMessage, SchemaCheck, SchemaJudge } from "../../core/schema-check.ts";
import { identityOf } from "../../core/schema-identity.ts";
import type { Wait } from "../../util/waiting/wait.ts";
import type { SchemaTable } from "./schema-table.ts";

export class Judge implements SchemaJudge {
  readonly #table: SchemaTable;

  constructor(table: SchemaTable) {
    this.#table = table;
  }

  async judge(check: SchemaCheck, { label, sentNeuron }: FirstMessage): Promise<() => void> {
    const table = this.#table;
    const { topic, id } = check;
    const sender = label && textOfOrigin(label);
    const writer = (): string => {
      const name = table.senderNameOf(id, sender) ?? sender;
      return name === undefined ? "a sender" : `the sender ${name}`;
    };
    if (sentNeuron !== undefined) table.add(id, identityOf(sentNeuron.codec).schema);
    // The request goes out before the code loads, because the sender may be about to exit.
    void table.find(topic, id, undefined, sender);
    // Loaded only now, because most programs never meet another schema.
    const { judgeSchema, storedFormOf } = await import("../../codec/schema-verdict.ts");
    table.add(id, storedFormOf(identityOf(check.codec).schema));
    const compare = (schema: SchemaText): void =>
      check.handle("verdict", writer(), judgeSchema(check.codec, schema));
    const search = (): Wait => {
      const schema = table.get(id);
      if (schema !== undefined) compare(schema);
      return table.find(topic, id, compare, sender);
    };
    const wait = search();
    if (wait !== undefined || table.expected(topic, id) !== undefined) check.handle("missing");
    await wait;
    const expected = table.expected(topic, id);
    if (expected !== undefined) check.handle("timeout", writer());
    await expected;
    check.handle(table.isClosing ? "close" : "given-up", writer());
    return () => void search();
  }
}
