/** Compares schemas for a ganglion without a plexus, which has only those that come with messages. */

import type { KnownSchemas } from "../core/known-schemas.ts";
import type { FirstMessage, SchemaCheck, SchemaJudge } from "../core/schema-check.ts";
import { identityOf } from "../core/schema-identity.ts";
import { schemaSearchMs } from "../core/schema-state.ts";
import { background } from "../io/clock.ts";

const stepMs = 50;

export class StandaloneJudge implements SchemaJudge {
  readonly #schemas: KnownSchemas;
  readonly #isClosing: () => boolean;

  constructor(schemas: KnownSchemas, isClosing: () => boolean) {
    this.#schemas = schemas;
    this.#isClosing = isClosing;
  }

  async judge(check: SchemaCheck, { sentNeuron }: FirstMessage): Promise<() => void> {
    if (sentNeuron !== undefined) this.#schemas.add(check.id, identityOf(sentNeuron.codec).schema);
    // Loaded only now, because most programs never meet another schema.
    const { judgeSchema } = await import("../codec/schema-verdict.ts");
    const compare = (): void => {
      const { schema, senderName } = this.#schemas.get(check.id) ?? {};
      const writer = senderName === undefined ? undefined : `the sender ${senderName}`;
      if (schema !== undefined) check.handle("verdict", writer, judgeSchema(check.codec, schema));
    };
    compare();
    check.handle("missing");
    for (let leftMs = schemaSearchMs; leftMs > 0 && check.state !== "judged"; leftMs -= stepMs) {
      if (this.#isClosing()) break;
      await new Promise<void>((resolve) => background.startTimer(stepMs, resolve));
      compare();
    }
    check.handle(this.#isClosing() ? "close" : "given-up");
    return compare;
  }
}
