import fc from "fast-check";
import { describe, expect, test } from "vitest";
import { tries } from "../../../test/support/tries.ts";
import { type PrefixNode, PrefixTree } from "./prefix-tree.ts";

type Tree = PrefixTree<string>;
type Node = PrefixNode<string>;

function bytes(text: string): Uint8Array {
  return new Uint8Array(Buffer.from(text, "latin1"));
}

function hold(tree: Tree, ...prefixes: readonly string[]): void {
  for (const prefix of prefixes) tree.obtain(bytes(prefix)).addHolder("holder");
}

function letGo(tree: Tree, ...prefixes: readonly string[]): void {
  for (const prefix of prefixes) {
    const node = tree.find(bytes(prefix)) as Node;
    node.removeHolder(0);
    tree.release(node);
  }
}

/** The longest node for a topic, and all above it. */
function way(tree: Tree, topic: string): Node[] {
  const nodes: Node[] = [];
  let node: Node | undefined = tree.longest(bytes(topic));
  for (; node !== undefined; node = node.parent) nodes.push(node);
  return nodes;
}

function texts(nodes: readonly Node[]): string[] {
  return nodes.map(({ text, holders }) => (holders.length > 0 ? text : `(${text})`));
}

/** All there are of up to 4 bytes, of which the least and the greatest are two. */
const alphabet = ["\x00", "a", "\xff"];
const allTopics = [0, 1, 2, 3].reduce(
  (shorter) => [...shorter, ...shorter.flatMap((text) => alphabet.map((end) => text + end))],
  [""],
);

describe("PrefixTree", () => {
  test("prefixes branch where they differ, with one node for each common part", () => {
    const tree: Tree = new PrefixTree();
    hold(tree, "dev.brewery.Temperature", "dev.brewery.Tank", "dev.brewery", "dev.bakery");
    expect(texts(way(tree, "dev.brewery.Tank.json"))).toEqual([
      "dev.brewery.Tank",
      "(dev.brewery.T)",
      "dev.brewery",
      "(dev.b)",
      "()",
    ]);
    expect(texts(way(tree, "dev.brew"))).toEqual(["(dev.b)", "()"]);
    expect(texts(way(tree, "dev"))).toEqual(["()"]);
  });

  test("unused nodes are removed", () => {
    const tree: Tree = new PrefixTree();
    hold(tree, "ab", "abcd", "abce");
    letGo(tree, "abcd");
    expect(texts(way(tree, "abce"))).toEqual(["abce", "ab", "()"]);
    letGo(tree, "ab");
    expect(texts(way(tree, "abce"))).toEqual(["abce", "()"]);
    letGo(tree, "abce");
    expect(way(tree, "abce")[0]?.childCount).toBe(0);
  });

  test("a prefix with longer ones keeps its own node only while somebody holds it", () => {
    const tree: Tree = new PrefixTree();
    hold(tree, "a", "ab");
    letGo(tree, "a");
    expect(texts(way(tree, "ab"))).toEqual(["ab", "()"]);
    expect(tree.find(bytes("a"))).toBeUndefined();
  });

  test("the root always stays, also as the empty prefix", () => {
    const tree: Tree = new PrefixTree();
    hold(tree, "");
    expect(texts(way(tree, "x"))).toEqual([""]);
    letGo(tree, "");
    expect(texts(way(tree, "x"))).toEqual(["()"]);
  });

  test("a prefix may have more bytes than a call can have arguments", () => {
    const tree: Tree = new PrefixTree();
    const long = "x".repeat(1_000_000);
    hold(tree, long);
    expect(tree.find(bytes(long))?.text).toBe(long);
  });

  test("any of several holders of a prefix may leave", () => {
    const node = new PrefixTree<string>().obtain(bytes("a"));
    expect([node.addHolder("one"), node.addHolder("two"), node.addHolder("three")]).toEqual([
      0, 1, 2,
    ]);
    expect(node.removeHolder(0)).toBe("three");
    expect(node.holders).toEqual(["three", "two"]);
    expect(node.removeHolder(1)).toBeUndefined();
    expect(node.removeHolder(0)).toBeUndefined();
    expect(node.holders).toEqual([]);
  });

  test("after any changes all prefixes of a topic are found, and no node is unused", () => {
    const prefixes = fc.array(fc.constantFrom(...alphabet), { maxLength: 4 });
    fc.assert(
      fc.property(fc.array(prefixes, { maxLength: 30 }), (steps) => {
        const tree: Tree = new PrefixTree();
        const held = new Set<string>();
        for (const step of steps) {
          const prefix = step.join("");
          if (held.delete(prefix)) {
            letGo(tree, prefix);
          } else {
            hold(tree, prefix);
            held.add(prefix);
          }
        }
        for (const topic of allTopics) {
          const nodes = way(tree, topic);
          const found = nodes.filter(({ holders }) => holders.length > 0);
          expect(found.map(({ text }) => text).sort()).toEqual(
            [...held].filter((prefix) => topic.startsWith(prefix)).sort(),
          );
          const idle = nodes.filter(({ holders, childCount, parent }) => {
            return parent !== undefined && holders.length === 0 && childCount < 2;
          });
          expect(idle).toEqual([]);
        }
      }),
      { numRuns: tries(100) },
    );
  });
});
