/** The cases of the benchmark, and their table in bench/RESULTS.md. */
import type { ResultReader } from "../results/reader.ts";

export interface WorkerCase {
  readonly replicas: 1 | 3;
  readonly concurrency: number;
  readonly handlerMs: number;
  /** The number of measured orders. */
  readonly orders: number;
}

export const workerCases: readonly WorkerCase[] = [
  { replicas: 1, concurrency: 1, handlerMs: 0, orders: 2_000 },
  { replicas: 1, concurrency: 100, handlerMs: 0, orders: 8_000 },
  { replicas: 1, concurrency: 1, handlerMs: 20, orders: 30 },
  { replicas: 1, concurrency: 100, handlerMs: 20, orders: 3_000 },
  { replicas: 3, concurrency: 1, handlerMs: 0, orders: 800 },
  { replicas: 3, concurrency: 100, handlerMs: 0, orders: 4_000 },
];

function headingOf({ replicas, concurrency, handlerMs }: WorkerCase): string {
  return `${replicas === 1 ? "one server" : "cluster"}, ${concurrency} at once, ${handlerMs} ms`;
}

export function workerTitleOf(workerCase: WorkerCase): string {
  return `JetStream, worker, ${headingOf(workerCase)}`;
}

export function workersTable(read: ResultReader): string {
  const columns = workerCases.map((each) => [headingOf(each), workerTitleOf(each)] as const);
  return read.matrix("worker", Object.fromEntries(columns));
}
