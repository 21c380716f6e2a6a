/** Continues the trace in a request's W3C headers. It costs nothing until a client sends one. */
import { AsyncLocalStorage } from "node:async_hooks";
import type { IncomingHttpHeaders } from "node:http";
import { type TraceContext, traceContextOf } from "../../core/trace-context.ts";
import type { Plexus } from "../../plexus/plexus.ts";

interface Scope {
  trace: TraceContext | undefined;
}

const scopes = new AsyncLocalStorage<Scope>();

export function inClientTrace<T>(
  plexus: Plexus,
  headers: IncomingHttpHeaders,
  send: () => Promise<T>,
): Promise<T> {
  const trace = traceContextOf(headers["traceparent"], headers["tracestate"], headers["baggage"]);
  if (trace === undefined) return send();
  plexus.setDefaultTraceContext(() => scopes.getStore()?.trace);
  const scope: Scope = { trace };
  // Timers that start during the request inherit its scope.
  return scopes.run(scope, send).finally(() => (scope.trace = undefined));
}
