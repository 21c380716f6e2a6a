import { expect, test } from "vitest";
import { type HeldMessage, HeldMessages } from "./held-messages.ts";

test.each([
  { byteCount: 1, countMax: 4_000 },
  { byteCount: 1024 * 1024, countMax: 16 },
])(
  "holds $countMax messages of $byteCount bytes, also after a drain",
  ({ byteCount, countMax }) => {
    const held = new HeldMessages();
    const impulse = { bytes: new Uint8Array(byteCount) };
    let number = 0;
    for (const round of [1, 2]) {
      while (held.add({ impulse, number: number + 1 } as unknown as HeldMessage)) number += 1;
      expect(number).toBe(round * countMax);
      held.confirm(number - 1);
      expect(held.all.map((each) => each.number)).toEqual([number]);
      held.confirm(number);
    }
  },
);
