import { Neuron } from "plexo";
import { jsonCodec } from "plexo/json";
import { describe, expect, test } from "vitest";
import {
  Charge,
  createNetwork,
  discover,
  openBridge,
  Pay,
  patient,
  quietPlexus,
  shop,
  transports,
} from "../support/requests/network.ts";
import { useSimulatedHost } from "../support/simulated/host.ts";

useSimulatedHost();

const Door = new Neuron("Door", shop, jsonCodec(), { keep: true });
const traceparent = `00-${"ab".repeat(16)}-${"cd".repeat(8)}-01`;
const longest = "tenant=".padEnd(8_192, "7");

function nextTrace(plexus, neuron, options = {}) {
  return new Promise((resolve) => plexus.react(neuron, (_, { trace }) => resolve(trace), options));
}

describe.each(transports)("over %s and a bridge", (transport) => {
  test.each([
    ["the longest baggage", { traceparent, baggage: longest }],
    ["baggage without a span", { baggage: "tenant=7" }],
  ])("%s arrives with a request, a snapshot and a message", async (_, trace) => {
    const [near, far] = [await createNetwork(transport), await createNetwork("pair")];
    const sender = quietPlexus([await near(0)], { traceContext: () => trace });
    await openBridge([await near(1), await far(0)]);
    const receiver = quietPlexus([await far(1)]);
    const expected = { traceparent: "", ...trace };
    receiver.answer(Pay, (_request, call) => call.trace ?? null);
    await discover(sender);
    await sender.transmit(Door, "open");
    expect(await sender.ask(Pay, 7, patient)).toEqual(expected);
    expect(await nextTrace(receiver, Door, { kept: true })).toEqual(expected);
    const live = nextTrace(receiver, Door);
    await sender.transmit(Door, "shut");
    expect(await live).toEqual(expected);
  });
});

test.each([
  ["is too long", { traceparent }, `${longest}7`],
  ["does not fit beside tracestate", { traceparent, tracestate: "a=b" }, longest],
  ["would start another header", { traceparent }, "a=1\r\nNats-Msg-Id: 1"],
  ["is not ASCII", { traceparent }, "city=Köln"],
  ["is not a string", { traceparent }, { tenant: 7 }],
])("baggage that %s is omitted and reported", async (_, trace, baggage) => {
  const plexus = quietPlexus([], { traceContext: () => ({ ...trace, baggage }) });
  const incident = new Promise((resolve) => plexus.on("incident", resolve));
  const arrival = nextTrace(plexus, Charge);
  await plexus.transmit(Charge, 7);
  expect(await arrival).toEqual(trace);
  expect((await incident).message).toMatch(/without its baggage.*8192 bytes/);
});
