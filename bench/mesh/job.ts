/** The jobs of the programs of the mesh benchmark. */

/**
 * Both ends report their CPU time so far as `done` for each line of input. After the first line, and
 * then after every second one, the publisher sends a batch. The subscriber reports `subscribed`
 * whenever it has received a whole batch.
 */
export interface StreamJob {
  readonly role: "publisher" | "subscriber";
  /** For plexo. */
  readonly url: string;
  /** For the others: the publisher listens there. */
  readonly port: number;
  readonly payloadBytes: number;
  /** The number of messages in a batch. */
  readonly messages: number;
}

export interface MemberJob {
  readonly role: "keeper" | "newcomer";
  readonly url: string;
}

/** A library as this benchmark uses it. It must lose no message. */
export interface StreamRival {
  /** Resolves when it listens, to a function that sends a batch. */
  publisher(job: StreamJob, payload: Uint8Array): Promise<() => Promise<void>>;
  subscriber(job: StreamJob, onMessage: (byteCount: number) => void): Promise<void>;
}
