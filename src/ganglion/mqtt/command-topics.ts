/** The topics of the shipped commands, which are never kept for a later connection. */
import { Press, SetFlag, SetNumber, SetText } from "./discovery/types.ts";
import { SetShellyRelay } from "./routes/devices/shelly.ts";
import { SetTasmotaRelay } from "./routes/devices/tasmota.ts";

export const commandTopics: ReadonlySet<string> = new Set(
  [Press, SetFlag, SetNumber, SetText, SetShellyRelay, SetTasmotaRelay].map(({ name }) => name),
);
