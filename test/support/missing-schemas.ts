/** Imitates schemas that do not fit into messages and snapshots. */
import { onTestFinished, vi } from "vitest";
import { KnownSchemas } from "../../src/core/known-schemas.ts";

/** Makes all plexuses of the test ignore the schemas in messages, so that they must fetch them. */
export function ignoreSchemasInMessages(): void {
  const spy = vi.spyOn(KnownSchemas.prototype, "receive").mockReturnValue(undefined);
  onTestFinished(() => spy.mockRestore());
}
