/** Checks values by an announced JSON Schema, with the same verdict at any rate. */
import { JsonCheck, type PatternMatch, type Verdict } from "../../inspect/json-check.ts";
import { type PatternTest, PatternTester } from "./pattern-tester.ts";

/** About one for each part of a value. The limit bounds the time on the event loop, whatever the load. */
const stepsMax = 50_000;
/** The worker gets a copy of each pattern and text. Further ones stay unchecked. */
const copiedLengthMax = 32 * 1024 * 1024;

export class SchemaCheck {
  readonly #check: JsonCheck;
  readonly #patterns = new PatternTester();

  /** @throws {SyntaxError} if `text` is not JSON. */
  constructor(text: string) {
    this.#check = new JsonCheck(text);
  }

  /**
   * Assumes that each text matches its pattern, and checks again if the worker finds one that does not.
   * @throws {Rejection} (rejects) if a pattern takes too long. @throws {Error} as `JsonCheck`.
   */
  async verdictOf(value: unknown): Promise<Verdict> {
    const known = new Map<string, Map<string, PatternMatch>>();
    let copiedLength = 0;
    for (;;) {
      const tests: PatternTest[] = [];
      const matchOf = (pattern: string, text: string): PatternMatch => {
        const byText = known.get(pattern) ?? new Map<string, PatternMatch>();
        const match = byText.get(text);
        if (match !== undefined) return match;
        copiedLength += pattern.length + text.length;
        if (copiedLength > copiedLengthMax) return "unknown";
        known.set(pattern, byText.set(text, "yes"));
        tests.push([pattern, text]);
        return "yes";
      };
      const verdict = this.#check.verdictOf(value, matchOf, stepsMax);
      if (tests.length === 0) return verdict;
      const matches = await this.#patterns.test(tests);
      if (matches.every((match) => match === "yes")) return verdict;
      for (const [index, [pattern, text]] of tests.entries())
        known.get(pattern)?.set(text, matches[index] ?? "unknown");
    }
  }
}
