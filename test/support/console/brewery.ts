/** A program for the console to observe and to command, and the checks that every transport passes. */
import { AnswerError, Namespace, Neuron, type Plexus, Question } from "plexo";
import { jsonCodec } from "plexo/json";
import { expect } from "vitest";
import * as z from "zod";
import type { RunningConsole } from "./running-console.ts";

export const namespace = new Namespace("dev.brewery");
export const valve = new Neuron(
  "Valve",
  namespace,
  jsonCodec(z.object({ percent: z.number().max(100) })),
);
export const ping = new Neuron("Ping", namespace, jsonCodec(z.number()));
const pong = new Neuron("Pong", namespace, jsonCodec(z.number()));
export const level = new Neuron("Level", namespace, jsonCodec(z.number()), { keep: true });

export async function startBrewery(plexus: Plexus) {
  const valves: unknown[] = [];
  const pings: number[] = [];
  plexus.react(valve, (value) => void valves.push(value));
  plexus.answer(new Question(ping, pong), (value) => {
    pings.push(value);
    if (value < 0) throw new AnswerError("too low");
    return value + 1;
  });
  await plexus.transmit(level, 7);
  return {
    valves,
    pings,
    /** Resolves when the console shows the kept value, and knows how to send and to ask. */
    async seenBy({ call }: RunningConsole): Promise<void> {
      const values = () => call("values", { topic: level.name, limit: 1 });
      await expect.poll(values).toMatchObject({ entries: [{ content: { json: "7" } }] });
      await expect
        .poll(async () => (await call("type", { topic: valve.name }))?.formSchema ?? "")
        .toContain("percent");
      await expect
        .poll(() => call("type", { topic: ping.name }))
        .toMatchObject({ answerTopic: pong.name });
    },
  };
}

/** The console sees the program, and a message and a request each reach it once. */
export async function expectFullUse(server: RunningConsole, plexus: Plexus): Promise<void> {
  const brewery = await startBrewery(plexus);
  await brewery.seenBy(server);
  await server.call("send", { topic: valve.name, json: '{"percent":40}' });
  const asked = await server.call("ask", { topic: ping.name, json: "1" });
  expect(asked).toMatchObject({ reply: { kind: "json", json: "2" } });
  await expect.poll(() => brewery.valves).toEqual([{ percent: 40 }]);
  expect(brewery.pings).toEqual([1]);
  const status = await server.call("status", {});
  expect(status.troubles).toEqual([]);
  expect(status.readOnlyReason).toBeUndefined();
}

export async function troublesOf({ call }: RunningConsole): Promise<readonly string[]> {
  return (await call("status", {})).troubles;
}
