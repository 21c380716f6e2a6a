/** Loads the device adapters of a ganglion, and runs them while the ganglion is in a plexus. */

import type { Impulse } from "../../core/impulse.ts";
import { routesAdapter } from "../../devices/routes/adapter.ts";
import { isOfCall } from "../../protocol/requests/call-mark.ts";
import { checkRange } from "../../util/checks/ranges.ts";
import { UsageError } from "../../util/errors.ts";
import { joinWaits, type Wait } from "../../util/waiting/wait.ts";
import type { DeviceAdapter, DeviceHost, RunningAdapter } from "./devices.ts";
import type { MqttOptions } from "./options.ts";

export class DeviceAdapters {
  /** True if the options ask for routes or discovery. */
  readonly isUsed: boolean;
  readonly #adapters: DeviceAdapter[] = [];
  readonly #discover: MqttOptions["discover"];
  readonly #staleAfterMs: number | undefined;
  readonly #changed: () => void;
  #host: DeviceHost | undefined;
  readonly #running: RunningAdapter[] = [];
  #startingCount = 0;

  /**
   * @param changed Called when `isReady` may have changed.
   * @throws {UsageError} if a route or `staleAfterMs` is invalid.
   */
  constructor({ routes = [], discover = false, staleAfterMs }: MqttOptions, changed: () => void) {
    if (staleAfterMs !== undefined) {
      if (discover === false)
        throw new UsageError("staleAfter needs discover; a route has its own option staleAfterMs");
      this.#staleAfterMs = checkRange("staleAfterMs", staleAfterMs, 1, Number.MAX_SAFE_INTEGER);
    }
    if (routes.length > 0) this.#adapters.push(routesAdapter(routes));
    this.isUsed = routes.length > 0 || discover !== false;
    this.#discover = discover;
    this.#changed = changed;
  }

  /** False until the first subscriptions of all running adapters are in effect. */
  get isReady(): boolean {
    return this.#startingCount === 0;
  }

  /** Returns a promise while commands wait for an adapter to start, or to publish earlier ones. */
  idle(): Wait {
    return this.#host?.sender.idle();
  }

  /** Like `idle`, and then lets the adapters send their last commands. */
  drain(): Wait {
    const last = (): Wait =>
      this.#running.reduce<Wait>((wait, each) => joinWaits(wait, each.drain?.()), undefined);
    return this.idle()?.then(last) ?? last();
  }

  /** Whether the message is a command for one of these adapters. Requests and replies are none. */
  takes(impulse: Impulse): boolean {
    return this.#host?.sender.takes(impulse.topic) === true && !isOfCall(impulse.call);
  }

  async load(): Promise<void> {
    if (this.#discover === false) return;
    const { discoveryAdapter } = await import("../../devices/discovery/adapter.ts");
    const prefix = typeof this.#discover === "string" ? this.#discover : "homeassistant";
    const adapter = discoveryAdapter({ prefix, staleAfterMs: this.#staleAfterMs });
    this.#adapters.push(adapter);
    if (this.#host !== undefined) this.#run(adapter, this.#host);
  }

  start(host: DeviceHost): void {
    this.#host = host;
    for (const adapter of this.#adapters) this.#run(adapter, host);
  }

  #run(adapter: DeviceAdapter, host: DeviceHost): void {
    const running = adapter(host);
    this.#running.push(running);
    this.#startingCount += 1;
    const started = (): void => {
      if (!this.#running.includes(running)) return;
      this.#startingCount -= 1;
      this.#changed();
    };
    running.ready.then(started, started);
  }

  stop(): void {
    this.#host = undefined;
    this.#startingCount = 0;
    for (const running of this.#running.splice(0)) running.close();
  }
}
