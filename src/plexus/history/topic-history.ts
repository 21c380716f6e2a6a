/** The sender's side of `historyMs`: numbers, stamps and holds the messages of one topic. */
import type { Impulse } from "../../core/impulse.ts";
import type { Patience } from "../../core/queue.ts";
import { systemClock } from "../../io/clock.ts";
import { HistoryBuffer } from "../../protocol/history/buffer.ts";
import type { AttachedGanglion } from "../attached-ganglion.ts";
import type { PlexusHost } from "../host.ts";
import type { PlexusSynapse, SenderHistory } from "../plexus-synapse.ts";
import type { HistoryRouter } from "./history-router.ts";

/** What a history needs from its sender. */
export interface HistoryOwner {
  readonly host: PlexusHost;
  readonly control: { obtain(): { readonly history: HistoryRouter } };
}

/** Gives a topic a history. Of several neurons, the one with the longest history counts. */
export function addHistory(plexus: HistoryOwner, synapse: PlexusSynapse, historyMs: number): void {
  synapse.history ??= new TopicHistory(plexus, synapse, historyMs);
  synapse.isLocal = false;
  const { buffer } = synapse.history;
  buffer.historyMs = Math.max(buffer.historyMs, historyMs);
}

class TopicHistory implements SenderHistory {
  readonly buffer: HistoryBuffer;
  readonly #plexus: HistoryOwner;
  readonly #synapse: PlexusSynapse;
  #hasReportedLimit = false;

  constructor(plexus: HistoryOwner, synapse: PlexusSynapse, historyMs: number) {
    this.#plexus = plexus;
    this.#synapse = synapse;
    this.buffer = new HistoryBuffer(historyMs);
    // Messages may have been sent without this neuron.
    if (synapse.sentCount > 0) this.buffer.expiredBelow = synapse.sequence;
  }

  get announcedMs(): number | undefined {
    return this.buffer.lastSequence < 0 ? undefined : this.buffer.historyMs;
  }

  hold(impulse: Impulse): void {
    if (impulse.staysInProcess || impulse.call !== undefined) return;
    const { origin } = this.#plexus.host;
    const isFirst = this.buffer.lastSequence < 0;
    const isForwarded = impulse.source !== undefined;
    if (impulse.label === undefined && !isForwarded) {
      this.#synapse.encode(impulse);
      impulse.label = origin.label(this.#synapse.sequence++);
    }
    const { label, key, schemaId, sentAtMs = Math.max(0, Date.now()) } = impulse;
    if (label === undefined || !origin.isOriginOf(label)) return;
    const { sequence } = label;
    if (sequence <= this.buffer.lastSequence) return;
    // A bridge numbers the messages of peers without ids, but holds them only among its own.
    if (isForwarded && isFirst) {
      this.buffer.expiredBelow = sequence + 1;
      return;
    }
    if (!isForwarded && impulse.sentAtMs === undefined) {
      const { trace, staleAfterMs, version, schemaRecord } = impulse;
      impulse.mark({ trace, sentAtMs, key, staleAfterMs, version, schemaRecord });
    }
    // Not an unclaimed message: a log may fetch it later.
    impulse.claim();
    const heldAtMs = Math.floor(systemClock.nowMs());
    const queuedMs = heldAtMs - Math.floor(impulse.heldAtMs ?? heldAtMs);
    const { bytes: payload } = impulse;
    const message = { sequence, heldAtMs, queuedMs, sentAtMs, schemaId, key, payload };
    if (this.buffer.add(message)) this.#reportLimit();
    if (isFirst) this.#plexus.control.obtain().history.serve(impulse.topic);
  }

  /** A sensor that waited for a full queue in an outage would take no readings for its history. */
  patienceAt(attached: AttachedGanglion, patience: Patience | undefined): Patience | undefined {
    const { topic } = this.#synapse;
    const { control, ganglion } = attached;
    if (!ganglion.external || control?.isOpening === true) return patience;
    const isCutOff = control?.isDisconnected === true || attached.receivers(topic) === 0;
    // A stream promises its workers every message, and they fetch no history.
    return isCutOff && !attached.confirms(topic) ? { ...patience, dropsIfFull: true } : patience;
  }

  #reportLimit(): void {
    if (this.#hasReportedLimit) return;
    this.#hasReportedLimit = true;
    const { host } = this.#plexus;
    const { topic } = this.#synapse;
    const message =
      `the history of ${topic} has reached its limit of ${this.buffer.bytesMax} bytes, so it is ` +
      "shorter than historyMs; lower historyMs, or send fewer or smaller messages";
    const ganglion = host.plexus.name;
    host.report({ kind: "option-ignored", code: "history-full", topic, ganglion, message });
  }
}
