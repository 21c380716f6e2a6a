/** Adds histories to the control services. Pages load the services without them. */
import { ControlServices as CommonServices } from "../control-services.ts";
import { HistoryRouter } from "./history-router.ts";

export { sendCloseNotices } from "../control-services.ts";

export class ControlServices extends CommonServices {
  override readonly history: HistoryRouter;

  constructor(...parts: ConstructorParameters<typeof CommonServices>) {
    super(...parts);
    const [host] = parts;
    this.history = new HistoryRouter(host, this.router);
    this.router.register(this.history);
  }
}
