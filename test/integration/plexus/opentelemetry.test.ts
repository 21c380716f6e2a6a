/** The manual's tracing recipe, with the OpenTelemetry SDK and real sockets. */
import {
  context,
  propagation,
  ROOT_CONTEXT,
  SpanKind,
  SpanStatusCode,
  trace,
} from "@opentelemetry/api";
import {
  InMemorySpanExporter,
  NodeTracerProvider,
  SimpleSpanProcessor,
} from "@opentelemetry/sdk-trace-node";
import { Neuron } from "plexo";
import { jsonCodec } from "plexo/json";
import { expect, onTestFinished, test } from "vitest";
import { aroundHandler, traceContext } from "../../../examples/tracing.ts";
import { Charge, openPlexuses, Pay, patient, shop } from "../../support/requests/network.ts";

const Order = new Neuron("Order", shop, jsonCodec());

async function startServices() {
  const exporter = new InMemorySpanExporter();
  new NodeTracerProvider({ spanProcessors: [new SimpleSpanProcessor(exporter)] }).register();
  onTestFinished(() => {
    for (const api of [trace, context, propagation]) api.disable();
  });
  const [front, back] = await openPlexuses("pair", 2, { traceContext, aroundHandler });
  await front.ready(Order);
  const spanOf = (name) => exporter.getFinishedSpans().find((span) => span.name === name);
  return { front, back, spanOf };
}

const contextOf = (value) =>
  propagation.setBaggage(ROOT_CONTEXT, propagation.createBaggage({ tenant: { value } }));
const activeTenant = () => propagation.getActiveBaggage()?.getEntry("tenant")?.value ?? null;

test("a message and its handler's request form one trace, with the sender's baggage", async () => {
  const { front, back, spanOf } = await startServices();
  const tenants = [];
  await front.answer(Pay, activeTenant).ready;
  await back.react(Order, async () => tenants.push(await back.ask(Pay, 7, patient))).ready;
  const root = trace.getTracer("test").startSpan("checkout");
  await context.with(trace.setSpan(contextOf("Köln, 7"), root), () => front.transmit(Order, 1));
  await expect.poll(() => spanOf(Order.name)).toBeDefined();
  const { traceId, spanId } = root.spanContext();
  const [order, charge] = [spanOf(Order.name), spanOf(Charge.name)];
  expect(order.parentSpanContext).toMatchObject({ traceId, spanId });
  expect(charge.parentSpanContext).toMatchObject({ traceId, spanId: order.spanContext().spanId });
  expect([order.kind, charge.kind]).toEqual([SpanKind.CONSUMER, SpanKind.SERVER]);
  expect(tenants).toEqual(["Köln, 7"]);
});

test("each queued message has its own baggage, also outside a span", async () => {
  const { front, back } = await startServices();
  const tenants = [];
  await back.react(Order, () => tenants.push(activeTenant())).ready;
  for (const each of [contextOf("a"), ROOT_CONTEXT, contextOf("b")]) {
    void context.with(each, () => front.transmit(Order, 1));
  }
  await expect.poll(() => tenants).toEqual(["a", null, "b"]);
});

test("a reply stream stays in its span, which records a late failure", async () => {
  const { front, back, spanOf } = await startServices();
  await back.answer(Pay, async function* () {
    yield 1;
    throw Pay.error(`no credit for ${activeTenant()}`);
  }).ready;
  const reply = context.with(contextOf("a"), () => front.ask(Pay, 7, patient));
  await expect(reply).rejects.toThrow("no credit for a");
  await expect.poll(() => spanOf(Charge.name)?.status.code).toBe(SpanStatusCode.ERROR);
});
