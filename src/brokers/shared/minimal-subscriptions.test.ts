import fc from "fast-check";
import { describe, expect, test } from "vitest";
import { matches, type TopicPattern } from "../../core/topic.ts";
import { covers, MinimalSubscriptions } from "./minimal-subscriptions.ts";

const parts = fc.constantFrom("a", "b", "*");
const patterns: fc.Arbitrary<TopicPattern> = fc
  .tuple(fc.array(parts, { minLength: 1, maxLength: 3 }), fc.boolean())
  .map(([start, isOpen]) => [...start, ...(isOpen ? [">"] : [])].join("."));
const topics = fc
  .array(fc.constantFrom("a", "b", "c"), { minLength: 1, maxLength: 5 })
  .map((each) => each.join("."));

describe("covers", () => {
  test("a pattern that covers another one takes every topic that the other takes", () => {
    fc.assert(
      fc.property(patterns, patterns, topics, (pattern, other, topic) => {
        fc.pre(covers(pattern, other) && matches(other, topic));
        expect(matches(pattern, topic)).toBe(true);
      }),
    );
  });

  test.each([
    ["a.>", "a.*", true],
    ["a.*", "a.>", false],
    [">", "*.>", true],
    ["*.>", ">", false],
    ["a.*.c", "a.b.c", true],
    ["a.*.c", "a.b.*", false],
  ])("%s covers %s: %s", (pattern, other, expected) => {
    expect(covers(pattern, other)).toBe(expected);
  });
});

/** What is subscribed to now, and all that was done: `+`, `-`, and `~` for what ends as others take its place. */
function makeCoverage(): {
  readonly coverage: MinimalSubscriptions<TopicPattern>;
  readonly open: Set<TopicPattern>;
  readonly log: string[];
} {
  const open = new Set<TopicPattern>();
  const log: string[] = [];
  const coverage = new MinimalSubscriptions<TopicPattern>(
    (target) => {
      open.add(target);
      log.push(`+${target}`);
      return target;
    },
    (target, isReplaced) => {
      open.delete(target);
      log.push(`${isReplaced ? "~" : "-"}${target}`);
    },
  );
  return { coverage, open, log };
}

describe("Coverage", () => {
  test("a topic has one subscription, from the first listener to the last", () => {
    const { coverage, log } = makeCoverage();
    coverage.want("a.b");
    coverage.want("a.b");
    coverage.unwant("a.b");
    expect(log).toEqual(["+a.b"]);
    coverage.unwant("a.b");
    expect(log).toEqual(["+a.b", "-a.b"]);
  });

  test("a pattern replaces the subscriptions that it covers, which return before it ends", () => {
    const { coverage, log } = makeCoverage();
    coverage.want("a.b");
    coverage.want("a.>");
    coverage.want("a.c");
    expect(log.splice(0)).toEqual(["+a.b", "+a.>", "~a.b"]);
    coverage.unwant("a.>");
    expect(log.splice(0)).toEqual(["+a.b", "+a.c", "~a.>"]);
    coverage.want("b.>");
    coverage.unwant("b.>");
    expect(log).toEqual(["+b.>", "-b.>"]);
  });

  test("for any listeners, exactly the wanted topics are received, each from one first subscription", () => {
    const steps = fc.array(fc.tuple(patterns, fc.boolean()), { maxLength: 12 });
    fc.assert(
      fc.property(steps, topics, (changes, topic) => {
        const { coverage, open } = makeCoverage();
        const wanted: TopicPattern[] = [];
        for (const [target, isWanted] of changes) {
          const index = wanted.indexOf(target);
          if (isWanted) {
            wanted.push(target);
            coverage.want(target);
          } else if (index >= 0) {
            wanted.splice(index, 1);
            coverage.unwant(target);
          }
        }
        const isWanted = wanted.some((target) => matches(target, topic));
        expect([...open].some((target) => matches(target, topic))).toBe(isWanted);
        const first = coverage.firstFor(topic);
        expect(first !== undefined && open.has(first) && matches(first, topic)).toBe(isWanted);
        // None is there that another one makes needless.
        for (const target of open) {
          expect([...open].filter((other) => other !== target && covers(other, target))).toEqual(
            [],
          );
        }
      }),
    );
  });
});

test("a refused pattern covers neither earlier nor later topics", () => {
  const { coverage, open } = makeCoverage();
  coverage.want("a.>");
  coverage.want("a.early");
  coverage.denied("a.>");
  coverage.want("a.late");
  expect([...open]).toEqual(["a.>", "a.early", "a.late"]);
  coverage.want("a.*");
  expect([...open]).toEqual(["a.>", "a.*"]);
  expect(coverage.firstFor("a.late")).toBe("a.*");
});
