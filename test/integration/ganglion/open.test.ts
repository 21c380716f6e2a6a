import { openGanglion } from "plexo";
import { PairGanglion } from "plexo/pair";
import { expect, test } from "vitest";

test("white space around a URL, and capitals in its scheme, do not matter", async () => {
  await using ganglion = await openGanglion(" PAIR://127.0.0.1:0?bind\n");
  expect(ganglion).toBeInstanceOf(PairGanglion);
});
