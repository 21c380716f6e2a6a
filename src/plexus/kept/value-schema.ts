/** What a replica remembers about a value that is a mismatch, or that it has read unchecked. */

import type { Impulse } from "../../core/impulse.ts";
import type { SchemaCheck } from "../../core/schema-check.ts";
import type { OtherSchema, SchemaDoubt } from "../../protocol/kept/viewed-value.ts";

export class ValueSchema implements OtherSchema {
  doubt: SchemaDoubt | undefined;
  readonly #check: SchemaCheck;
  /** The message, until there is a verdict, which may depend on its payload. */
  #unchecked: Impulse | undefined;

  /** Undefined if the verdict has nothing against the value. */
  static of(check: SchemaCheck, impulse: Impulse): ValueSchema | undefined {
    const isClear = check.state === "judged" && check.mismatchOf(impulse) === undefined;
    return isClear ? undefined : new ValueSchema(check, impulse);
  }

  private constructor(check: SchemaCheck, impulse: Impulse) {
    this.#check = check;
    this.#unchecked = check.state === "judged" ? impulse : impulse.copy();
    this.update();
  }

  update(): void {
    const check = this.#check;
    if (this.#unchecked === undefined) return;
    if (check.state !== "judged") {
      this.doubt = check.state === "unavailable" ? undefined : "delayed";
      return;
    }
    const mismatch = check.mismatchOf(this.#unchecked);
    this.#unchecked = undefined;
    // Without the writer's schema, the value may have been misread.
    this.doubt = mismatch || check.needsWriterSchema ? "mismatch" : undefined;
  }
}
