/** Tracks whether a transport has, or has had, a receiver for a topic. */
import { type Ganglion, UsageError } from "plexo";

export class ReceiverWatch {
  readonly ganglion: Ganglion;
  readonly #ready: Promise<void>;
  #hasReceiver = false;

  constructor(ganglion: Ganglion, topic: string) {
    this.ganglion = ganglion;
    this.#ready = ganglion.ready(topic, { receivers: 1, watchers: true }).then(
      () => {
        this.#hasReceiver = true;
      },
      (cause: unknown) => {
        // A `UsageError` means that the transport cannot count its receivers, so there may be some.
        // Any other error means that the transport was closed.
        this.#hasReceiver = cause instanceof UsageError;
      },
    );
  }

  /** True once a receiver has appeared, or if the transport cannot count receivers. */
  get hasReceiver(): boolean {
    return this.#hasReceiver;
  }

  /** Like `hasReceiver`, but waits up to `graceMs` for a receiver that is about to connect. */
  async hasReceiverWithin(graceMs: number): Promise<boolean> {
    let timer: NodeJS.Timeout | undefined;
    const timeout = new Promise<void>((resolve) => {
      timer = setTimeout(resolve, graceMs);
    });
    await Promise.race([this.#ready, timeout]);
    clearTimeout(timer);
    return this.#hasReceiver;
  }
}
