/** Runs the fetches that a ledger plans, and adds their messages to the events of a monitor. */

import type { Monitor } from "../../inspect/monitor/monitor.ts";
import { systemClock } from "../../io/clock.ts";
import { fetchHistory, type HistoryBatch } from "../../plexus/history/fetch.ts";
import type { Plexus } from "../../plexus/plexus.ts";
import { reasonOf } from "../../util/text/failure-reason.ts";
import type { Fetch, Ledger } from "./ledger.ts";
import type { Source } from "./sources.ts";

export interface FetcherOwner {
  /** The plexus that subscribes to the descriptions. */
  readonly plexus: Plexus;
  readonly monitor: Monitor;
  readonly ledger: Ledger;
  /** False while the log cannot take fetched messages. */
  hasRoom(): boolean;
  /** Resolves when the log has taken the events so far. */
  drained(): Promise<void>;
  warn(text: string): void;
}

/** Fewer failures in a row are an ordinary outage. */
const failuresUntilWarning = 5;
/** Live events wait for an age. */
const ageTimeoutMs = 3_000;

export class Fetcher {
  readonly #owner: FetcherOwner;
  readonly #running = new Map<Fetch, AbortController>();
  #isStopped = false;

  constructor(owner: FetcherOwner) {
    this.#owner = owner;
  }

  /** Starts the fetches that are due. */
  poll(): void {
    if (this.#isStopped || !this.#owner.hasRoom()) return;
    for (const fetch of this.#owner.ledger.plan()) void this.#run(fetch);
  }

  /** Undefined if the sender does not supply the message in time. */
  async ageOf({ topic, sender, historyMs }: Source, from: number): Promise<number | undefined> {
    if (historyMs === undefined || this.#isStopped) return undefined;
    const range = { topic, sender, from, to: from, signal: AbortSignal.timeout(ageTimeoutMs) };
    try {
      for await (const { messages } of fetchHistory(this.#owner.plexus, range)) {
        if (messages[0] !== undefined) return messages[0].ageMs;
      }
    } catch {
      // The estimate from the timestamps remains.
    }
    return undefined;
  }

  /** Ends the fetches from a sender that has gone, so that its return need not wait for a timeout. */
  abort(sender: string): void {
    for (const [{ source }, stop] of this.#running) if (source.sender === sender) stop.abort();
  }

  stop(): void {
    this.#isStopped = true;
    for (const stop of this.#running.values()) stop.abort();
  }

  async #run(fetch: Fetch): Promise<void> {
    const { plexus, ledger } = this.#owner;
    const { source, from, to } = fetch;
    const { topic, sender } = source;
    const stop = new AbortController();
    const { signal } = stop;
    this.#running.set(fetch, stop);
    let last = from - 1;
    let isComplete = false;
    try {
      for await (const batch of fetchHistory(plexus, { topic, sender, from, to, signal })) {
        await this.#add(fetch, batch);
        if (!this.#owner.hasRoom()) stop.abort();
        signal.throwIfAborted();
        last = batch.to;
      }
      isComplete = last >= (to ?? last);
    } catch (cause) {
      if (!signal.aborted && source.failureCount === failuresUntilWarning)
        this.#owner.warn(`the history of ${topic} cannot be fetched yet: ${reasonOf(cause)}`);
    }
    this.#running.delete(fetch);
    ledger.finish(fetch, isComplete);
    this.poll();
  }

  async #add(fetch: Fetch, batch: HistoryBatch): Promise<void> {
    const { monitor, ledger } = this.#owner;
    const { topic, sender } = fetch.source;
    const arrivedMs = systemClock.nowMs();
    const messages = ledger.select(fetch, batch);
    // In the monitor's queue, this wait would delay live messages.
    for (const schemaId of new Set(messages.map((each) => each.schemaId))) {
      const origin = { topic, sender, schemaId };
      if (monitor.schemas.schemaOf(origin) === undefined) await monitor.schemas.find(origin);
    }
    if (this.#isStopped) return;
    const timeMs = monitor.nowMs;
    const waitedMs = monitor.queue.readMs - arrivedMs;
    for (const { sequence, payload, key, sentAtMs, schemaId, ageMs } of messages) {
      monitor.queue.push({
        kind: "message",
        timeMs,
        topic,
        payload,
        sender,
        sequence,
        key,
        sentAtMs,
        role: "message",
        schemaId,
        schema: monitor.schemas.schemaOf({ topic, sender, schemaId }),
        ageMs: ageMs + waitedMs,
        isFetched: true,
      });
    }
    await this.#owner.drained();
    if (!this.#isStopped) ledger.expire(fetch, batch);
  }
}
