/** The command loads the console's server by name, so only this file compares their types. */
import * as server from "../../console/server/index.ts";
import type { ServerModule } from "../../src/cli/commands/console/server-module.ts";

server satisfies ServerModule;
