/** Settles the checks of typed subscribers: finds the writer's schema, and compares it with the reader's. */

import type { SchemaText } from "../../codec/schema.ts";
import { textOfOrigin } from "../../core/impulse-id.ts";
import type { FirstMessage, SchemaCheck, SchemaJudge } from "../../core/schema-check.ts";
import { identityOf } from "../../core/schema-identity.ts";
import type { SchemaTable } from "./schema-table.ts";

export class Judge implements SchemaJudge {
  readonly #table: SchemaTable;

  constructor(table: SchemaTable) {
    this.#table = table;
  }

  async judge(check: SchemaCheck, { label, sentNeuron }: FirstMessage): Promise<void> {
    const table = this.#table;
    const { topic, id } = check;
    const sender = label && textOfOrigin(label);
    const nameOfSender = (): string =>
      sender === undefined ? "a sender" : `the sender ${table.nodeOf(sender)?.name ?? sender}`;
    // Loaded only now, because most programs never meet another schema.
    const loading = import("../../codec/schema-verdict.ts").catch(() => undefined);
    let comparing: Promise<void> | undefined;
    const compare = (schema: SchemaText): void => {
      const writer = nameOfSender();
      comparing = loading.then((code) =>
        check.settle(code?.judgeSchema(check.codec, schema), writer),
      );
    };
    const find = (): Promise<void> | undefined => {
      const wait = table.find(topic, id, compare, sender);
      const schema = table.get(id);
      if (schema !== undefined && comparing === undefined) compare(schema);
      return wait;
    };
    if (sentNeuron !== undefined) table.add(id, identityOf(sentNeuron.codec).schema);
    await find();
    await comparing;
    check.isCutShort = comparing === undefined && table.isClosing;
    check.expected = table.expected(topic, id)?.then(async () => {
      await comparing;
      check.expected = undefined;
      if (check.verdict !== undefined) return;
      check.isCutShort = table.isClosing;
      if (!check.isCutShort) for (const listener of check.lateListeners) listener();
    });
    const endWait = async (): Promise<void> => {
      await comparing;
      check.replies = undefined;
    };
    if (check.expected !== undefined)
      check.replies = Promise.race([check.expected, table.replies]).then(endWait, endWait);
    check.settle(undefined, nameOfSender());
    check.retry = () => void find();
  }
}
