import { test } from "vitest";
import { expectExitWarning } from "../../support/exit-cases.ts";
import { startMosquitto } from "./broker.ts";

test("an exit names the topics in the write buffer", async () => {
  const { port } = await startMosquitto();
  await expectExitWarning(`mqtt://127.0.0.1:${port}`);
});
