import { openGanglion } from "plexo";
import { expect, test } from "vitest";
import { freePort } from "../../support/free-port.ts";
import { Charge, Pay, patient, quietPlexus } from "../../support/requests/network.ts";

const traceparent = `00-${"ab".repeat(16)}-${"cd".repeat(8)}-01`;
const fitting = { traceparent, baggage: "tenant=".padEnd(4_000, "7") };
const baggage = "tenant=".padEnd(8_192, "7");

test.each([
  ["with baggage that fits", fitting, fitting],
  ["without longer baggage", { traceparent, baggage }, { traceparent }],
  ["without longer baggage that has no span", { baggage }, undefined],
])("a message crosses a WebSocket %s", async (_, sent, expected) => {
  const url = `ws://127.0.0.1:${await freePort()}`;
  const server = quietPlexus([await openGanglion(`${url}?bind`)]);
  const client = quietPlexus([await openGanglion(url)], { traceContext: () => sent });
  const incidents = [];
  client.on("incident", ({ topic, message }) => incidents.push({ topic, message }));
  const traces = [];
  const subscription = server.react(Charge, (_value, { trace }) => traces.push(trace));
  await client.ready(Charge);
  await client.transmit(Charge, 7);
  await client.transmit(Charge, 8);
  await expect.poll(() => traces).toEqual([expected, expected]);
  const omission = {
    topic: Charge.name,
    message: expect.stringMatching(/without its baggage.*4096/),
  };
  expect(incidents).toEqual(sent === fitting ? [] : [omission]);
  subscription.unsubscribe();

  server.answer(Pay, (_request, { trace }) => trace.baggage);
  expect(await client.ask(Pay, 7, patient)).toBe(sent.baggage);
});
