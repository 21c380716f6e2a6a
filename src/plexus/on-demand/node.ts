/** Imports the code that a plexus loads on demand. Bundlers for browsers replace it by `browser.ts`. */
import type * as control from "../control-services.ts";
import type * as requests from "../requests/request-service.ts";

export { addHistory } from "../history/topic-history.ts";
export { localSenderOf } from "../local-sender.ts";
export { schemaToStore } from "../schemas/schema-to-store.ts";

export const importControl = (): Promise<typeof control> => import("./node-services.ts");

export const importRequests = (): Promise<typeof requests> => import("./node-requests.ts");

/** Files are always there. */
export function prefetch(): void {}

/** In the built package, all modules import it from here. */
export { hasNodeTransports } from "../../util/node-transports.ts";
