/** The command loads the console's server by name, so only this file compares their types. */
import { expectTypeOf, test } from "vitest";
import type { ServerModule } from "../../../src/cli/commands/console/server-module.ts";
import type * as server from "../../../src/server/console/index.ts";

test("the console's server is what the command expects", () => {
  expectTypeOf<typeof server>().toExtend<ServerModule>();
});
