/** The topics of the shipped commands, which are never kept for a later connection. */
import { Press, SetFlag, SetNumber, SetText } from "../../devices/discovery/types.ts";
import { SetShellyRelay } from "../../devices/routes/devices/shelly.ts";
import { SetTasmotaRelay } from "../../devices/routes/devices/tasmota.ts";

export const commandTopics: ReadonlySet<string> = new Set(
  [Press, SetFlag, SetNumber, SetText, SetShellyRelay, SetTasmotaRelay].map(({ name }) => name),
);
