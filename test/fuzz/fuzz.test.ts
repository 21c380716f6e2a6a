/**
 * A short run with the same inputs each time: the corpus, and random changes of it from a fixed seed.
 */
import { describe, expect, test } from "vitest";
import { Random } from "../../src/testing/random.ts";
import { leaveOutStacks } from "../support/without-stacks.ts";
import { readCorpus } from "./corpus.ts";
import { examine } from "./examine.ts";
import { Mutator } from "./mutator.ts";
import { loadTarget, targetNames } from "./targets.ts";

// `npm run fuzz` gives many thousands of inputs to each target.
const inputCount = 200;

leaveOutStacks();

describe.each(targetNames)("%s keeps the laws of decoders", (name) => {
  const corpus = readCorpus(name);

  test("for all inputs in its corpus", async () => {
    const target = await loadTarget(name);
    expect(corpus).not.toHaveLength(0);
    for (const input of corpus) expect(examine(target, input)).toBeUndefined();
  });

  test(`for ${inputCount} random changes of them`, async () => {
    const target = await loadTarget(name);
    const mutator = new Mutator(new Random(1), corpus, target.dictionary);
    for (let count = 0; count < inputCount; count++) {
      const input = mutator.next();
      const finding = examine(target, input);
      if (finding === undefined) continue;
      const hex = Buffer.from(input).toString("hex");
      expect.fail(`npm run fuzz "--" ${name} --hex ${hex}\n${finding.law}: ${finding.message}`);
    }
  });
});
