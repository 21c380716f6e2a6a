/** The one observer of `plexo serve`. It sees the bridge as any other program would. */
import { hostname } from "node:os";
import { Plexus } from "plexo";
import { Monitor, type MonitorEvent } from "plexo/monitor";
import { Logger } from "../../../record/catch-up/logger.ts";
import type { SharedMonitor } from "../../../server/console/backend.ts";
import { makeLatch } from "../../../util/waiting/latch.ts";
import { report, type Shell } from "../../shell.ts";
import type { Log } from "./log.ts";

/** The log gets each event first, and then the subscribers. */
export class Observer implements SharedMonitor {
  readonly plexus: Plexus = new Plexus({ name: "console", visibility: "hidden" });
  readonly monitor: Monitor;
  readonly #log: Log | undefined;
  readonly #logger: Logger | undefined;
  readonly #subscribers: ((event: MonitorEvent) => void)[] = [];
  readonly #started = makeLatch();
  #isLogged = false;

  /** Create it before the bridge has transports. The events wait for `start`. */
  constructor(
    parent: Plexus,
    log: Log | undefined,
    shell: Shell,
    clients: Record<"isOwnClient" | "sleeps", (id: string) => boolean>,
  ) {
    const { plexus } = this;
    parent.infuse(plexus);
    const onEvent = (event: MonitorEvent): void => {
      if (event.kind === "message" && event.sender === this.monitor.id) this.#logSelf(event.timeMs);
      this.show(event);
    };
    const onWarning = (text: string): void => report(shell, text);
    this.#log = log;
    this.#logger =
      log && new Logger(plexus, { parent, waitsForDisk: false, ...clients, onEvent, onWarning });
    const options = { skipsCounters: true, measuresAges: true, startsAfter: this.#started.opened };
    this.monitor = this.#logger?.monitor ?? new Monitor(plexus, { ...options, parent, onEvent });
  }

  subscribe(onEvent: (event: MonitorEvent) => void): void {
    this.#subscribers.push(onEvent);
  }

  /** Passes an event to the subscribers, but not to the log. */
  show(event: MonitorEvent): void {
    for (const subscriber of this.#subscribers) subscriber(event);
  }

  async start(): Promise<void> {
    this.#started.open();
    if (this.#log !== undefined) await this.#logger?.start(this.#log.recorder);
  }

  close(): Promise<void> {
    this.#started.open();
    return (this.#logger ?? this.monitor).close();
  }

  /** The console is hidden, but the next run publishes only the values of senders that the log names. */
  #logSelf(timeMs: number): void {
    if (this.#isLogged) return;
    this.#isLogged = true;
    const program = { id: this.monitor.id, name: this.plexus.name, host: hostname() };
    void this.#log?.recorder.write({
      kind: "program",
      timeMs,
      ...program,
      status: "running",
      isOwnClient: true,
    });
  }
}
