/** Every route of `plexo serve` that returns messages, with each kind of token. */
import { readFileSync, writeFileSync } from "node:fs";
import { inflateRawSync } from "node:zlib";
import { Neuron, Question } from "plexo";
import { connect } from "plexo/client";
import { jsonCodec } from "plexo/json";
import { openRecording } from "plexo/record";
import { WebSocketGanglion } from "plexo/websocket";
import { expect, onTestFinished, test } from "vitest";
import * as z from "zod";
import { makeFolder, startServe } from "../../support/console/running-serve.ts";
import { freePort } from "../../support/free-port.ts";
import { quietPlexus } from "../../support/wired.ts";

const codec = jsonCodec(z.object({ amount: z.number() }));
const typeOf = (name, options = {}) => new Neuron(name, "shop", codec, options);
const Login = new Question(typeOf("Login"), typeOf("Session"));
// This type carries both readings and replies.
const Price = new Question(typeOf("GetPrice"), typeOf("Price"));
// Its reply is also a kept value, and so belongs to every reader.
const Stock = new Question(typeOf("GetStock"), typeOf("Stock", { keep: true }));
const questions = [Login, Price, Stock];
const types = questions.flatMap(({ asked, answered }) => [asked, answered]);
const amounts = { reading: 717.25, request: 727.25, reply: 737.25 };
const stock = 747.25;
const all = Object.keys(amounts);
const publishToken = "0123456789abcdef0123456789abcdef";

const kindsIn = (text: string) => all.filter((kind) => text.includes(`${amounts[kind]}`));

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
function routesOf(served, path) {
  const forTypes = (read) => async () => {
    const texts: string[] = [];
    for (const { name } of types) texts.push(await read(name));
    return texts.join();
  };
  const get = async (url, body?) => (await served.request(url, body)).text();
  const query = (name, inputOf) =>
    forTypes((topic) => get("/api", [{ name, input: inputOf(topic) }]));
  const download = async (request) => {
    const response = await served.request("/download", request);
    if (!response.ok) return await response.text();
    const bytes = Buffer.from(await response.arrayBuffer());
    if (request.format === "csv") return bytes.toString();
    if (request.format === "xlsx") return unzipped(bytes);
    writeFileSync(path("download.mcap"), bytes);
    const recording = await openRecording(path("download.mcap"));
    const texts: string[] = [];
    for await (const event of recording.events())
      if (event.kind === "message") texts.push(Buffer.from(event.payload).toString());
    await recording.close();
    return texts.join();
  };
  const fields = (topic) => [{ topic, field: "amount", name: "amount" }];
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
      state: () => get(`/state/${Stock.answered.name}`),
      topics: () => get("/topics"),
      metrics: () => get("/metrics"),
      openapi: () => get("/openapi.json"),
    },
  };
}

/** Returns the text that each subscription has got so far. */
async function subscribe(served) {
  const texts = { client: "", plexus: "", events: "", state: "" };
  const { socketUrl: url, token } = served;
  const client = connect(url, { token });
  client.on("incident", () => {});
  onTestFinished(() => client.close({ lingerMs: 0 }));
  const plexus = quietPlexus({ ganglia: [new WebSocketGanglion({ url, token })] });
  for (const type of types) {
    client.react(type, (value) => void (texts.client += JSON.stringify(value)));
    plexus.react(type, (value) => void (texts.plexus += JSON.stringify(value)));
  }
  // The reader's own declaration has `keep`, and that of the responder has none.
  const follower = connect(url, { token });
  follower.on("incident", () => {});
  onTestFinished(() => follower.close({ lingerMs: 0 }));
  const state = follower.state(typeOf("Price", { keep: true }));
  state.subscribe(() => void (texts.state += JSON.stringify(state.get())));
  const { body } = await served.request("/events/shop.>");
  const write = (chunk) => void (texts.events += Buffer.from(chunk).toString());
  body.pipeTo(new WritableStream({ write })).catch(() => {});
  return texts;
}

test.each(["the live history", "the log", "the log of an earlier run"])(
  "from %s, only the full token gets requests and replies",
  { timeout: 120_000 },
  async (source) => {
    const path = makeFolder();
    writeFileSync(path("publish"), `${Price.answered.name} ${publishToken}\n`, { mode: 0o600 });
    const start = async () =>
      startServe([
        `pair://127.0.0.1:${await freePort()}?bind`,
        ...["--token-file", path("admin"), "--read-token-file", path("read")],
        ...["--publish-token-file", path("publish")],
        ...(source === "the live history" ? [] : ["--log", path("log.mcap"), "--max-size", "1GB"]),
      ]);
    let served = await start();
    const holders = () => [served, served.reader, served.as(publishToken), served.as("wrong")];
    const subscriptions = await Promise.all(holders().map(subscribe));
    const token = readFileSync(path("admin"), "utf8").trim();
    const [backend, frontend] = ["backend", "frontend"].map((name) =>
      quietPlexus({ name, ganglia: [new WebSocketGanglion({ url: served.socketUrl, token })] }),
    );
    for (const question of [Login, Price])
      await backend.answer(question, () => ({ amount: amounts.reply })).ready;
    await backend.answer(Stock, () => ({ amount: stock })).ready;
    const received = () => subscriptions.map((texts) => Object.values(texts).map(kindsIn));
    await expect
      .poll(async () => {
        for (const { answered } of [Price, Stock])
          await backend.transmit(answered, { amount: amounts.reading });
        for (const question of questions) await frontend.ask(question, { amount: amounts.request });
        return received();
      })
      .toEqual([
        [all, all, all, ["reading"]],
        [["reading"], ["reading"], ["reading"], ["reading"]],
        [[], [], [], []],
        [[], [], [], []],
      ]);
    await expect
      .poll(async () => {
        await frontend.ask(Stock, { amount: amounts.request });
        return await served.reader.call("values", { topic: Stock.answered.name, limit: 1 });
      })
      .toMatchObject({ entries: [{ content: { json: expect.stringContaining(`${stock}`) } }] });
    if (source === "the log of an earlier run") {
      await served.stop();
      served = await start();
    }

    const [full, reader, ...refused] = holders().map((each) => routesOf(each, path));
    const kindsOf = async (routes) => {
      const kinds: Record<string, string[]> = {};
      for (const name of Object.keys(routes)) kinds[name] = kindsIn(await routes[name]());
      return kinds;
    };
    const each = (routes, kinds) =>
      Object.fromEntries(Object.keys(routes).map((name) => [name, kinds]));
    const withReplies = each(full.withCalls, expect.arrayContaining(["reply"]));
    await expect.poll(() => kindsOf(full.withCalls), { timeout: 30_000 }).toEqual(withReplies);
    expect(await kindsOf(reader.withCalls)).toEqual(each(reader.withCalls, ["reading"]));
    const withoutCalls = expect.toBeOneOf([[], ["reading"]]);
    expect(await kindsOf(reader.others)).toEqual(each(reader.others, withoutCalls));
    for (const { withCalls, others } of refused) {
      const routes = { ...withCalls, ...others };
      expect(await kindsOf(routes)).toEqual(each(routes, []));
    }
  },
);
