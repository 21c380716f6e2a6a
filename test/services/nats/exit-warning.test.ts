import { test } from "vitest";
import { expectExitWarning } from "../../support/exit-cases.ts";
import { startServer } from "./server.ts";

test("an exit names the topics in the write buffer", async () => {
  const { port } = await startServer();
  await expectExitWarning(`nats://127.0.0.1:${port}`);
});
