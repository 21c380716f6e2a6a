/** The job of a worker that finds a backlog of orders, and publishes one invoice for each. */
export interface Job {
  readonly role: "worker";
  /** The port of the server. */
  readonly port: number;
  /** The name of the stream, which is also the prefix of its subjects. */
  readonly name: string;
  readonly concurrency: number;
  /** How long the handler waits before it publishes, as for a database. */
  readonly handlerMs: number;
  /** The number of orders that are processed before the clock starts. */
  readonly warmUp: number;
  readonly orders: number;
}

/** Starts a worker. It acks each order after the stream has confirmed its invoice, and calls `done`. */
export type WorkerRival = (job: Job, done: () => void) => Promise<{ close(): Promise<void> }>;
