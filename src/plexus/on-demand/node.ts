/** Imports the code that a plexus loads on demand. Bundlers for browsers replace it by `browser.ts`. */
import type * as control from "../control-services.ts";
import type * as requests from "../requests/request-service.ts";

export const importControl = (): Promise<typeof control> => import("../control-services.ts");

export const importRequests = (): Promise<typeof requests> =>
  import("../requests/request-service.ts");

/** Files are always there. */
export function prefetch(): void {}
