import { spawnSync } from "node:child_process";
import { type Composite, dataClass, listOf, pickleCodec } from "plexo/pickle";
import { describe, expect, test } from "vitest";

/** The version of the Python that is installed, if there is one; 310 is 3.10. */
const version = Number(
  spawnSync("python3", ["-c", "import sys; print(sys.version_info[0] * 100 + sys.version_info[1])"])
    .stdout ?? 0,
);

describe("a class with slots", () => {
  class Item {
    name = "Pils 🍺";
    qty = 3;
    parts: Item[] = [];
  }
  const item: Composite<Item> = dataClass(
    Item,
    { name: "string", qty: "integer", parts: () => listOf(item) },
    { python: "__main__:Item", slots: true },
  );
  const codec = pickleCodec(item);
  const order = Object.assign(new Item(), { parts: [new Item(), new Item()] });

  test("arrives here", () => {
    expect(codec.decode(codec.encode(order))).toEqual(order);
  });

  test.for(["slots=True, frozen=True", "slots=True", "frozen=True", ""])(
    "arrives in Python as a dataclass(%s)",
    (options, { skip }) => {
      skip(!(version >= 310), "needs Python 3.10");
      const program = [
        "import dataclasses, pickle, sys",
        `@dataclasses.dataclass(${options})`,
        "class Item:",
        "  name: str",
        "  qty: int",
        "  parts: list",
        "item = pickle.loads(sys.stdin.buffer.read())",
        "print(ascii([item.name, item.qty, [part.qty for part in item.parts]]))",
      ].join("\n");
      const { stdout, stderr } = spawnSync("python3", ["-c", program], {
        input: codec.encode(order),
        encoding: "utf8",
      });
      expect(stdout + stderr).toBe("['Pils \\U0001f37a', 3, [3, 3]]\n");
    },
  );
});
