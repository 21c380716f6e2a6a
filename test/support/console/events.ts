/** Monitor events for tests of the console's history and queries. Times are relative to `startMs`. */

import type { MonitorEvent } from "plexo/monitor";
import { SenderSchemas } from "../../../src/inspect/monitor/sender-schemas.ts";
import { History, type HistoryOptions } from "../../../src/server/console/history/index.ts";
import { createQueries } from "./queries.ts";

export const startMs = 1_800_000_000_000;
export const topic = "dev.cellar.Temperature.json";

/** Returns a history without a network, as for a recording, and functions that add events. */
export function openHistory(options: HistoryOptions = {}) {
  const history = new History(options);
  const senders = new SenderSchemas();
  const add = (kind: string, ms: number, fields: object) => {
    // "as": the members that a test leaves out are undefined.
    const event = { kind, timeMs: startMs + ms, ...fields } as MonitorEvent;
    if (event.kind === "type") senders.add(event);
    // As a monitor does for a message without a schema id.
    const isUndecided = event.kind === "message" && event.schemaId === undefined;
    history.add(isUndecided ? { schema: senders.schemaOf(event), ...event } : event);
  };
  return {
    history,
    queries: createQueries(history),
    /** `value` is written as JSON, unless it is bytes. */
    send: (ms: number, value: unknown, fields = {}) => {
      const payload = value instanceof Uint8Array ? value : Buffer.from(JSON.stringify(value));
      add("message", ms, { topic, payload, sender: "a", role: "message", ...fields });
    },
    describe: (ms: number, fields = {}) => add("type", ms, { topic, sender: "a", ...fields }),
    status: (ms: number, status: string, fields = {}) =>
      add("status", ms, { topic, sender: "a", status, ...fields }),
    program: (ms: number, id: string, name: string, status: string, fields = {}) =>
      add("program", ms, { id, name, host: "host", status, ...fields }),
    lose: (ms: number, count: number) => add("loss", ms, { topic, count, reason: "gap" }),
  };
}

export function jsonSchemaOf(document: object) {
  return { notation: "json-schema", text: JSON.stringify(document) };
}

export const keptByTank = { hasKeys: true, keyField: "tank", isDurable: false, keyCount: 1 };
