/** Reads every route of `plexo serve` that returns messages, and finds readings, requests and replies in them. */
import { writeFileSync } from "node:fs";
import { inflateRawSync } from "node:zlib";
import { Neuron, Question } from "plexo";
import { connect } from "plexo/client";
import { jsonCodec } from "plexo/json";
import { openRecording } from "plexo/record";
import { WebSocketGanglion } from "plexo/websocket";
import { onTestFinished } from "vitest";
import * as z from "zod";
import { quietPlexus } from "../wired.ts";
import type { startServe } from "./running-serve.ts";

type Served = Awaited<ReturnType<typeof startServe>>["reader"];
type Routes = Record<string, () => string | Promise<string>>;

const codec = jsonCodec(z.object({ amount: z.number() }));
const typeOf = (name: string, options = {}) => new Neuron(name, "shop", codec, options);
export const Login = new Question(typeOf("Login"), typeOf("Session"));
// This type carries both readings and replies.
export const Price = new Question(typeOf("GetPrice"), typeOf("Price"));
// Its reply is also a kept value, and so belongs to every reader.
export const Stock = new Question(typeOf("GetStock"), typeOf("Stock", { keep: true }));
export const questions = [Login, Price, Stock];
const types = questions.flatMap(({ asked, answered }) => [asked, answered]);
export const amounts = { reading: 717.25, request: 727.25, reply: 737.25 };
export const stock = 747.25;
export const all = ["reading", "request", "reply"] as const;
export const publishToken = "0123456789abcdef0123456789abcdef";

export const kindsIn = (text: string) => all.filter((kind) => text.includes(`${amounts[kind]}`));

/** The text of all files in an XLSX archive. */
function unzipped(zip: Buffer): string {
  const texts: string[] = [];
  const mark = "PK\x01\x02";
  for (let at = zip.indexOf(mark); at >= 0; at = zip.indexOf(mark, at + 46)) {
    const start = zip.readUInt32LE(at + 42);
    const data = zip.subarray(
      start + 30 + zip.readUInt16LE(start + 26) + zip.readUInt16LE(start + 28),
    );
    texts.push(inflateRawSync(data).toString());
  }
  return texts.join();
}

/** Each route returns the text of all that it has for all types. */
export function routesOf(
  served: Served,
  path: (name: string) => string,
  readTypes: readonly { name: string }[] = types,
) {
  const forTypes = (read: (topic: string) => Promise<string>) => async () => {
    const texts: string[] = [];
    for (const { name } of readTypes) texts.push(await read(name));
    return texts.join();
  };
  const get = async (url: string, body?: unknown) => (await served.request(url, body)).text();
  const query = (name: string, inputOf: (topic: string) => object) =>
    forTypes((topic) => get("/api", [{ name, input: inputOf(topic) }]));
  const download = async (request: Record<string, unknown>) => {
    const response = await served.request("/download", request);
    if (!response.ok) return await response.text();
    const bytes = Buffer.from(await response.arrayBuffer());
    if (request["format"] === "csv") return bytes.toString();
    if (request["format"] === "xlsx") return unzipped(bytes);
    writeFileSync(path("download.mcap"), bytes);
    const recording = await openRecording(path("download.mcap"));
    const texts: string[] = [];
    for await (const event of recording.events())
      if (event.kind === "message") texts.push(Buffer.from(event.payload).toString());
    await recording.close();
    return texts.join();
  };
  const fields = (topic: string) => [{ topic, field: "amount", name: "amount" }];
  return {
    withCalls: {
      messages: query("messages", (topic) => ({ topic, limit: 100 })),
      values: query("values", (topic) => ({ topic, limit: 100 })),
      example: query("type", (topic) => ({ topic })),
      rows: query("rows", (topic) => ({ rows: [{ topic }] })),
      plot: query("plot", (topic) => ({ topic, field: "amount", bucketCount: 1_000 })),
      csv: forTypes((topic) => download({ format: "csv", topic })),
      xlsx: forTypes((topic) => download({ format: "xlsx", topic })),
      columns: forTypes((topic) => download({ format: "csv", columns: fields(topic) })),
      lines: forTypes((topic) => download({ format: "csv", lines: fields(topic) })),
      recording: () => download({ format: "mcap" }),
    },
    others: {
      "recording of the present": () => download({ format: "mcap", spanMs: 0 }),
      overview: query("overview", () => ({ search: "", limit: 100, selected: [] })),
      tree: query("tree", () => ({ search: "" })),
      graph: query("graph", (topic) => ({ topic })),
      why: query("why", (topic) => ({ topic })),
      code: query("code", (topic) => ({ topic })),
      status: query("status", () => ({})),
      timeline: query("timeline", () => ({ bucketCount: 10 })),
      check: query("check", (topic) => ({ topic, json: "{}" })),
      state: forTypes((topic) => get(`/state/${topic}`)),
      "state of a key": forTypes((topic) => get(`/state/${topic}/key`)),
      topic: forTypes((topic) => get(`/topics/${topic}`)),
      health: () => get("/health"),
      topics: () => get("/topics"),
      metrics: () => get("/metrics"),
      openapi: () => get("/openapi.json"),
    },
  };
}

/** Returns the text that each subscription has got so far. */
export async function subscribe(served: Served) {
  const texts = { client: "", plexus: "", events: "", state: "", kept: "", plexusState: "" };
  const { socketUrl: url, token } = served;
  const client = connect(url, { token });
  client.on("incident", () => {});
  onTestFinished(() => client.close({ lingerMs: 0 }).catch(() => {}));
  const plexus = quietPlexus({ ganglia: [new WebSocketGanglion({ url, token })] });
  for (const type of types) {
    client.react(type, (value) => void (texts.client += JSON.stringify(value)));
    plexus.react(type, (value) => void (texts.plexus += JSON.stringify(value)));
  }
  // The reader's own declaration has `keep`, and that of the responder has none.
  const follower = connect(url, { token });
  follower.on("incident", () => {});
  onTestFinished(() => follower.close({ lingerMs: 0 }));
  const following = quietPlexus({ ganglia: [new WebSocketGanglion({ url, token })] });
  for (const name of ["Login", "Price"]) {
    const type = typeOf(name, { keep: true });
    const [state, plexusState] = [follower.state(type), following.state(type)];
    state.subscribe(() => void (texts.state += JSON.stringify(state.entry()?.value)));
    plexusState.subscribe(
      () => void (texts.plexusState += JSON.stringify(plexusState.entry()?.value)),
    );
    follower.react(type, (value) => void (texts.kept += JSON.stringify(value)), { kept: true });
  }
  const { body } = await served.request("/events/shop.>");
  const write = (chunk: Uint8Array) => void (texts.events += Buffer.from(chunk).toString());
  body?.pipeTo(new WritableStream({ write })).catch(() => {});
  return texts;
}

/** For each route, the kinds of message that it returns. */
export async function kindsOf(routes: Routes) {
  const kinds: Record<string, string[]> = {};
  for (const [name, read] of Object.entries(routes)) kinds[name] = kindsIn(await read());
  return kinds;
}

/** The expected result for each of the six subscriptions. */
export const onEachSubscription = (expected: unknown) => Array.from({ length: 6 }, () => expected);

export const onEachRoute = (routes: Routes, kinds: unknown) =>
  Object.fromEntries(Object.keys(routes).map((name) => [name, kinds]));
