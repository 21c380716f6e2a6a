/** The topics of the shipped commands, which are never kept for a later connection. */
import { Press, SetFlag, SetNumber, SetText } from "../../devices/discovery/types.ts";

export const commandTopics: ReadonlySet<string> = new Set(
  [Press, SetFlag, SetNumber, SetText].map(({ name }) => name),
);
