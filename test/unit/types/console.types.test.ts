/** The command loads the console's server by name, so only this file compares their types. */
import { expectTypeOf, test } from "vitest";
import type * as server from "../../../console/server/index.ts";
import type { ServerModule } from "../../../src/tools/cli/commands/console/server-module.ts";

test("the console's server is what the command expects", () => {
  expectTypeOf<typeof server>().toExtend<ServerModule>();
});
