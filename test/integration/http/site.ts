/** A program, and an HTTP gateway in another plexus. */
import { once } from "node:events";
import { type IncomingMessage, request } from "node:http";
import { createInterface } from "node:readline";
import { type Ganglion, Namespace, Neuron, openGanglion, Plexus, Question } from "plexo";
import { serveHttp } from "plexo/http";
import { jsonCodec } from "plexo/json";
import { expect, onTestFinished } from "vitest";
import * as z from "zod";

export const brewery = new Namespace("dev.brewery");
export const reading = (unit = "°C") =>
  z.object({ tank: z.string(), degrees: z.number().meta({ unit }), isOn: z.boolean().optional() });
export const Temperature = new Neuron("Temperature", brewery, jsonCodec(reading()), {
  keep: "tank",
});
export const Bubble = new Neuron("Bubble", brewery, jsonCodec(z.object({ count: z.int() })));
export const Pour = new Question(
  new Neuron("Pour", brewery, jsonCodec(z.object({ litres: z.number() }))),
  new Neuron("Poured", brewery, jsonCodec(z.object({ left: z.number() }))),
);

export function plexusOf(name: string, ganglia: Ganglion[] = [], options = {}) {
  const plexus = new Plexus({ name, ganglia, lingerMs: 0, ...options });
  const incidents: string[] = [];
  plexus.on("incident", ({ message }) => void incidents.push(message));
  onTestFinished(() => plexus.close());
  return Object.assign(plexus, { reports: incidents });
}

export async function openSite(options = {}, query = "") {
  const hub = await openGanglion("ws://127.0.0.1:0?bind");
  const plexus = plexusOf("gateway", [hub]);
  await plexus.adapt(">");
  const server = await serveHttp(plexus, `http://127.0.0.1:0?bind${query}`, options);
  onTestFinished(() => server.close());
  const join = async (name: string, more = {}) =>
    plexusOf(name, [(await openGanglion(hub.url)) as Ganglion], more);
  const addGateway = async () => {
    const other = await join("second gateway");
    await other.adapt(">");
    const second = await serveHttp(other, "http://127.0.0.1:0?bind");
    onTestFinished(() => second.close());
    return clientOf(second.url);
  };
  return { plexus, join, addGateway, program: await join("cellar"), ...clientOf(server.url) };
}

export function clientOf(url: string) {
  /** Unlike `fetch`, it sends any header. */
  const open = async (
    path: string,
    { body, method = body === undefined ? "GET" : "POST", ...options } = {},
  ) => {
    const text: unknown =
      typeof body === "object" && !Buffer.isBuffer(body) ? JSON.stringify(body) : body;
    const sent = request(url + path, { method, agent: false, ...options }).end(text);
    const [response] = (await once(sent, "response")) as [IncomingMessage];
    return response.on("error", () => {});
  };
  const call = async (path: string, options = {}) => {
    const response = await open(path, options);
    const text = Buffer.concat((await response.toArray()) as Buffer[]).toString();
    const json: unknown = response.headers["content-type"]?.includes("json")
      ? JSON.parse(text)
      : undefined;
    return { status: response.statusCode, headers: response.headers, text, json };
  };
  const events = async (topic: string, options = {}) => {
    const response = await open(`/events/${topic}`, options);
    onTestFinished(() => void response.destroy());
    const all: [string, unknown?][] = [];
    let name = "";
    createInterface(response)
      .on("error", () => {})
      .on("line", (line) => {
        if (line.startsWith("event: ")) name = line.slice(7);
        if (line.startsWith("data: ") && name !== "ping")
          all.push([name, JSON.parse(line.slice(6))]);
      });
    return all;
  };
  /** The gateway itself waits only briefly for the description of a new type. */
  const untilListed = async (...topics: string[]) => {
    for (const topic of topics)
      await expect.poll(async () => (await call("/topics")).text).toContain(topic);
  };
  return { url, open, call, events, untilListed };
}
