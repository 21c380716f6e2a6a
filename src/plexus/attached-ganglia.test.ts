import { expect, test } from "vitest";
import { AttachedGanglia } from "./attached-ganglia.ts";
import { Plexus } from "./plexus.ts";

test("a nested plexus does not report its parent's pattern as its own subscription", () => {
  const [parent, nested] = [new Plexus(), new Plexus()];
  parent.infuse(nested);
  const ganglia = new AttachedGanglia(nested);
  ganglia.setParent(parent);
  ganglia.setInterest(">", parent, true);
  ganglia.setInterest("dev.>", {}, true);
  expect(ganglia.wantedPatterns()).toEqual([
    { pattern: ">", isListened: false },
    { pattern: "dev.>", isListened: true },
  ]);
});
