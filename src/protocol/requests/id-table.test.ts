import { expect, test } from "vitest";
import { Random } from "../../testing/random.ts";
import { IdTable } from "./id-table.ts";

test.each([1, 2, 3])("it agrees with a Map while it grows and shrinks (seed %i)", (seed) => {
  const random = new Random(seed);
  const [table, map] = [new IdTable(), new Map()];
  let id = 2 ** 32 - 1_000;
  for (let step = 0; step < 6_000; step++) {
    const isGrowing = Math.floor(step / 1_000) % 2 === 0;
    if (random.chance(isGrowing ? 0.8 : 0.1)) {
      id += random.pick([1, 1, 1, 16, 1_024]);
      map.set(id, { id });
      table.add(id, map.get(id));
    } else {
      const key = random.pick([...map.keys(), id + 16]);
      expect(table.get(key)).toBe(map.get(key));
      expect(table.delete(key)).toBe(map.delete(key));
      expect(table.has(key)).toBe(false);
    }
    table.trim();
    if (step % 100 === 0)
      expect([table.size, table.values()]).toEqual([map.size, [...map.values()]]);
  }
});
