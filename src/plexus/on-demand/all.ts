/** All code that loads on demand, as one chunk for pages. Namespace exports would need helper code. */
import type * as controlCode from "../control-services.ts";
import { ControlServices, sendCloseNotices } from "../control-services.ts";
import type * as requestCode from "../requests/request-service.ts";
import { RequestService } from "../requests/request-service.ts";

export const control: typeof controlCode = { ControlServices, sendCloseNotices };
export const requests: typeof requestCode = { RequestService };
