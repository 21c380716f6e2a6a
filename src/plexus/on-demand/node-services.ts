/** Adds the control services that pages do not download: histories, and what only brokers need. */
import { CallReporter } from "../calls/call-reporter.ts";
import { ControlServices as CommonServices } from "../control-services.ts";
import { HistoryRouter } from "../history/history-router.ts";

export { sendCloseNotices } from "../control-services.ts";

export class ControlServices extends CommonServices {
  override readonly history: HistoryRouter;

  constructor(...parts: ConstructorParameters<typeof CommonServices>) {
    super(...parts);
    const [host] = parts;
    this.history = new HistoryRouter(host, this.router);
    this.router.register(this.history);
    this.router.register(new CallReporter(host, this.router));
  }
}
