/** Adds the code for the native requests of brokers, which pages do not download. */
import type { ControlServices } from "../control-services.ts";
import type { PlexusHost } from "../host.ts";
import { InboxLeg } from "../requests/inbox-leg.ts";
import { RequestService as CommonService } from "../requests/request-service.ts";
import { ServiceCall } from "../requests/service-call.ts";

export class RequestService extends CommonService {
  constructor(plexus: PlexusHost, services: ControlServices, peersChangedMs: number) {
    super(plexus, services, peersChangedMs, { InboxLeg, ServiceCall });
  }
}
