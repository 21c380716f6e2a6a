/**
 * The wait until a file's values of one topic have been compared with the bucket. Another server may have
 * deleted them while this one was down.
 */
import { waitAtMost } from "../core/wait-at-most.ts";
import { systemClock } from "../io/clock.ts";
import type { StoreHost } from "../plexus/kept/store.ts";
import { StoreError } from "../util/errors.ts";
import { makeLatch } from "../util/waiting/latch.ts";
import type { Wait } from "../util/waiting/wait.ts";
import { afterSetUp } from "./after-set-up.ts";

/** While NATS is down, the values must still arrive before a subscriber's initial sync times out. */
const connectMsMax = 1_000;
/** For a bucket that is connected. Subscribers' leases outlast it. */
const readMsMax = 10_000;

export class BucketCheck {
  /** True while the values are served because the program has attached no server in time. */
  lacksServer = false;
  readonly #host: StoreHost;
  readonly #topic: string;
  readonly #end = makeLatch();
  #isOver = false;
  #isReported = false;
  #connectDeadlineMs = systemClock.nowMs() + connectMsMax;
  #connecting: Wait;
  #reading: Wait;

  constructor(host: StoreHost, topic: string) {
    this.#host = host;
    this.#topic = topic;
  }

  /** Ask again after it has resolved, because the connection may have opened meanwhile. */
  get wait(): Wait {
    if (this.#isOver) return undefined;
    if (this.#host.reachesServer(this.#topic)) return (this.#reading ??= this.#awaitReading());
    const leftMs = this.#connectDeadlineMs - systemClock.nowMs();
    if (leftMs <= 0) {
      this.lacksServer = this.#host.serversOf(this.#topic).length === 0;
      if (!this.lacksServer) this.#report("NATS is not connected");
      return undefined;
    }
    this.#connecting ??= this.#awaitConnection(leftMs);
    return this.#connecting;
  }

  serverAttached(): void {
    if (this.lacksServer)
      this.#report("NATS was attached late; pass it to the constructor of the plexus");
    this.lacksServer = false;
    this.#connectDeadlineMs = systemClock.nowMs() + connectMsMax;
  }

  end(): void {
    this.#isOver = true;
    this.lacksServer = false;
    this.#end.open();
  }

  /** It keeps the process alive, because a program without a transport may wait for its values. */
  async #awaitConnection(timeoutMs: number): Promise<void> {
    const timeout = makeLatch();
    const timer = systemClock.startTimer(timeoutMs, timeout.open);
    await Promise.race([this.#end.opened, timeout.opened]);
    timer.cancel();
    this.#connecting = undefined;
  }

  async #awaitReading(): Promise<void> {
    await waitAtMost(readMsMax, this.#end.opened);
    if (this.#isOver) return;
    this.end();
    this.#report(`the bucket was not read within ${readMsMax / 1_000} s`);
  }

  #report(why: string): void {
    if (this.#isReported) return;
    this.#isReported = true;
    const what = "the file's values are served, although another server may have deleted them";
    afterSetUp(() => this.#host.report(what, new StoreError(why), this.#topic));
  }
}
