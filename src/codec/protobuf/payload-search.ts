/** Finds the obstacles that harm one payload, by the rules that a comparison of schemas has made. */
import { below } from "../changes.ts";
import type { Obstacle } from "../schema.ts";
import { delimited, fieldsIn, groupStart, type WireFields, type WireValue } from "./wire-fields.ts";

/** Returns an obstacle that harms a message with these fields. Its path starts at that message. */
export type Rule = (fields: WireFields) => Obstacle | undefined;

/** The payload's size limits the work, so that a schema with many changes cannot multiply it. */
const stepsMin = 100_000;
const stepsPerByte = 32;
const depthMax = 1_000;

/** The rules for one pair of a reader's and a writer's message type. */
export class MessageRules {
  readonly #rules: Rule[] = [];
  readonly #nested = new Map<number, { path: readonly string[]; inner: MessageRules }>();
  readonly #parents = new Set<MessageRules>();
  /** False if neither this message nor one in it has a rule, so that a search can skip it. */
  #isChanged = false;

  add(rule: Rule): void {
    this.#rules.push(rule);
    this.#markChanged();
  }

  nest(number: number, path: readonly string[], inner: MessageRules): void {
    this.#nested.set(number, { path, inner });
    inner.#parents.add(this);
    if (inner.#isChanged) this.#markChanged();
  }

  #markChanged(): void {
    if (this.#isChanged) return;
    this.#isChanged = true;
    for (const parent of this.#parents) parent.#markChanged();
  }

  /** Reports each obstacle at most once. @throws {Error} if the payload is malformed, or at a limit. */
  obstaclesIn(bytes: Uint8Array): readonly Obstacle[] {
    const found = new Map<Obstacle, readonly Obstacle[]>();
    let stepsLeft = stepsMin + stepsPerByte * bytes.length;
    const paths: (readonly string[])[] = [];
    const search = (rules: MessageRules, message: WireValue): void => {
      // A group has no length, so its bytes are read once for each group around it.
      if (message.wireType === groupStart) stepsLeft -= message.end - message.start;
      stepsLeft -= rules.#rules.length;
      if (stepsLeft < 0 || paths.length > depthMax) throw new Error("the search is at its limit");
      const fields = fieldsIn(message);
      for (const rule of rules.#rules) {
        const obstacle = rule(fields);
        if (obstacle === undefined || found.has(obstacle)) continue;
        found.set(obstacle, below(paths.flat(), [obstacle]));
        stepsLeft -= paths.length;
      }
      for (const [number, values] of fields) {
        const nested = rules.#nested.get(number);
        if (nested === undefined || !nested.inner.#isChanged) continue;
        paths.push(nested.path);
        for (const value of values) search(nested.inner, value);
        paths.pop();
      }
    };
    search(this, { wireType: delimited, bytes, start: 0, end: bytes.length });
    return [...found.values()].flat();
  }
}
