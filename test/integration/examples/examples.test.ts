import { readdirSync, readFileSync } from "node:fs";
import { describe, expect, onTestFinished, test } from "vitest";
import { Bars, Foo, Foos } from "../../../examples/foo-bar.ts";
import { freePort } from "../../support/free-port.ts";
import { needs } from "../../support/platform.ts";
import { RunningProgram } from "../../support/running-program.ts";

/** The output of the examples that run alone. */
const outputs: Readonly<Record<string, readonly string[]>> = {
  anywhere: ["tank A: 11.4 °C"],
  brewery: ["tank A has 11.4 °C", "tank B has 19.8 °C"],
  "inproc-string": ["one heard: Hello!", "another heard: Hello!", "one heard: Hello again!"],
  "inproc-json": [
    "tank A has 11.4 °C",
    "the very object that was sent: true",
    'dev.plexo.examples.Temperature.json: {"tank":"A","celsius":11.4}',
  ],
  formats: [
    "dev.brewery.Temperature.json: 53 bytes",
    "dev.brewery.Temperature.msgpack: 45 bytes",
    "dev.brewery.Temperature.cbor: 45 bytes",
    "dev.brewery.Temperature.protobuf: 26 bytes",
    "dev.brewery.Temperature.capnp: 72 bytes",
    "dev.brewery.Temperature.avro: 35 bytes",
  ],
  "simulated-network": ["apart: 5 9 5", "together: 9 9 9"],
  keys: ["the hub got, encrypted on its way: 11.4 °C"],
  "inproc-class": ["5 glasses from tank A"],
  "pair-class": ["pickle: 5 glasses from tank A", "json: 5 glasses from tank A"],
  delivery: ["80 litres in 2 casks", "a Delivery: true, a Date: true"],
  progress: [
    "pressed: 20 litres",
    "pressed: 40 litres",
    "pressed: 60 litres",
    "the press has stopped",
  ],
  epgm: ["tank A: 11.4 °C", "tank A: 11.9 °C", "tank A: 12.3 °C", "the cellar has closed"],
  threads: ["a worker has counted 80 litres"],
  axon: [
    "heard: a pils",
    "heard: a stout",
    "heard: the bill",
    "served: a pils",
    "served: a stout",
    "served: the bill",
  ],
};

/** The files of the conversation between two processes. */
const conversation = ["foo-bar", "responder", "sender"];

/** The files of the programs that share what is kept. */
const home = ["door", "hall", "panel"];

/** The files of the HTTP server and those that it asks. */
const shop = ["stock", "storehouse", "website"];

/** The files of the programs whose spans belong to one trace. */
const pub = ["kitchen", "spans", "tracing", "waiter"];

function start(name: string, ...args: readonly string[]): RunningProgram {
  const example = new RunningProgram(`examples/${name}`, args);
  onTestFinished(() => example.kill());
  return example;
}

test("every example is run here, and listed in the README of the examples", () => {
  const files = readdirSync("examples").filter((file) => file.endsWith(".ts"));
  const names = files.map((file) => file.replace(/\.ts$/, ""));
  const others = [
    ...conversation,
    ...home,
    ...pub,
    ...shop,
    "late-loggers",
    "metrics",
    "orders",
    "worker",
    "worker-pool",
    "plexo-multicast",
  ];
  expect(names.sort()).toEqual([...Object.keys(outputs), ...others].sort());
  const readme = readFileSync("examples/README.md", "utf8");
  const shown = files.filter(
    (file) => !["door.ts", "foo-bar.ts", "orders.ts", "spans.ts", "stock.ts"].includes(file),
  );
  expect(shown.filter((file) => !readme.includes(`(${file})`))).toEqual([]);
});

test.each(Object.entries(outputs))(
  "%s prints the expected lines, and ends",
  async (name, lines) => {
    const places: Readonly<Record<string, () => Promise<number | string>>> = {
      brewery: multicastUrl,
      delivery: freePort,
      "pair-class": freePort,
      keys: freePort,
      epgm: freePort,
    };
    const place = await places[name]?.();
    const example = start(name, ...(place === undefined ? [] : [`${place}`]));
    expect(await example.ended).toEqual(lines);
    expect(example.complaints).toBe("");
  },
);

test("worker-pool: no order fails or runs twice while the workers are restarted", async () => {
  const example = start("worker-pool", await multicastUrl());
  const lines = await example.ended;
  expect(lines.filter((line) => line.startsWith("restarted"))).toHaveLength(3);
  expect(lines.at(-1)).toMatch(/^([1-9]\d*) orders, \1 filled, 0 failed, 0 filled twice$/);
  expect(example.complaints).toBe("");
});

test("late-loggers: each gets what is published after it has joined", async () => {
  const example = start("late-loggers", String(await freePort()));
  const lines = await example.ended;
  const loggedBy = (name: string): string[] => lines.filter((line) => line.startsWith(name));
  expect(loggedBy("logger 1")).toEqual(["11.4", "11.9", "12.3"].map((c) => `logger 1: ${c} °C`));
  expect(loggedBy("logger 2")).toEqual(["11.9", "12.3"].map((c) => `logger 2: ${c} °C`));
  expect(loggedBy("logger 3")).toEqual(["logger 3: 12.3 °C"]);
  expect(lines).toHaveLength(6);
  expect(example.complaints).toBe("");
});

test.each(["receive", "send"])("pair-class runs as two processes, %s first", async (role) => {
  const port = `${await freePort()}`;
  const first = start("pair-class", port, role);
  if (role === "receive") await first.prints("receives on port");
  else await expect.poll(() => first.complaints).toMatch(/ECONNREFUSED/);
  const second = start("pair-class", port, role === "send" ? "receive" : "send");
  const [sender, receiver] = role === "send" ? [first, second] : [second, first];
  expect(await sender.ended).toEqual([expect.stringContaining("has sent a Pour")]);
  await receiver.prints("pickle: 5 glasses from tank A");
  await receiver.prints("json: 5 glasses from tank A");
  expect(receiver.complaints).toBe("");
});

test("plexo-multicast: both programs print the same group for a type, and another for the second type", async () => {
  needs("POSIX signals");
  const url = await multicastUrl();
  const [ann, bob] = [start("plexo-multicast", "ann", url), start("plexo-multicast", "bob", url)];
  await Promise.all([ann.prints("from bob"), bob.prints("from ann")]);
  const topics = [Foos.name, "dev.plexo.examples.Farewell.string"];
  const groupsOf = ({ lines }: RunningProgram) =>
    topics.map((topic) =>
      lines
        .findLast((line) => line.startsWith(topic))
        ?.split(" ")
        .at(-1),
    );
  const group = expect.stringMatching(/^239\.255\.\d+\.\d+$/);
  await expect.poll(() => groupsOf(ann)).toEqual([group, group]);
  await expect.poll(() => groupsOf(bob).join() === groupsOf(ann).join()).toBe(true);
  expect(new Set(groupsOf(ann)).size).toBe(2);
  bob.kill("SIGINT");
  await ann.prints("bob has left");
});

test("plexo-multicast: the programs find each other in any order, and again after a crash", async () => {
  needs("POSIX signals");
  const url = await multicastUrl();
  const first = start("plexo-multicast", "first", url);
  await first.prints("first speaks");
  const second = start("plexo-multicast", "second", url);
  await Promise.all([first.prints("from second"), second.prints("from first")]);
  second.kill();
  await expect(second.ended).rejects.toThrow("SIGKILL");
  const third = start("plexo-multicast", "third", url);
  await Promise.all([first.prints("from third"), third.prints("from first")]);
  for (const each of [first, third]) each.kill("SIGINT");
  await Promise.all([first.ended, third.ended]);
  // The first reports the crash if the restart has taken some seconds.
  expect(first.complaints).toMatch(/^(?:.*has fallen silent.*\n.*--trace-warnings.*\n)?$/);
  expect(third.complaints).toBe("");
});

test("a panel that is started later shows how the doors are, each change, and what is outdated", async () => {
  needs("POSIX signals");
  const place = `127.0.0.1:${await freePort()}`;
  const hall = start("hall", `pubsub://${place}`);
  await hall.prints("front: open");
  const panel = start("panel", `pubsub://?peers=${place}`);
  await panel.prints("cellar: ");
  await panel.prints("back: unknown");
  hall.kill("SIGINT");
  await hall.ended;
  expect(hall.complaints).toBe("");
  await panel.prints("when last heard of");
  panel.kill("SIGINT");
  const [first, ...lines] = await panel.ended;
  expect(first).toMatch(/^[23] doors$/);
  expect(lines).toContain("back: closed");
});

test("metrics: a browser or Prometheus gets the counters", async () => {
  const port = await freePort();
  const example = start("metrics", `${port}`);
  const url = `http://127.0.0.1:${port}/metrics`;
  await example.prints(url);
  const response = await fetch(url);
  expect(response.headers.get("Content-Type")).toMatch(/^application\/openmetrics-text;/);
  expect(await response.text()).toMatch(
    /^plexo_topic_reactant_calls_total\{topic="dev.brewery.Temperature.json"\} [1-9]/m,
  );
  expect(example.complaints).toBe("");
});

test("a web server asks the storehouse, and tells what it says", async () => {
  needs("POSIX signals");
  const [port, url] = [await freePort(), await multicastUrl()];
  const storehouse = start("storehouse", url);
  await storehouse.prints("answering");
  const website = start("website", `${port}`, url);
  await website.prints(`http://127.0.0.1:${port}`);
  const get = async (tank: string): Promise<unknown> => {
    const response = await fetch(`http://127.0.0.1:${port}/tanks/${tank}`);
    return [response.status, await response.json()];
  };
  // The status is 503 until the website has found the storehouse, and while that is stalled.
  await expect.poll(() => get("A")).toEqual([200, { bottles: 120 }]);
  const message = "there is no such tank";
  await expect.poll(() => get("Z")).toEqual([404, { message, tanks: ["A", "B"] }]);
  storehouse.kill();
  await expect.poll(() => get("A")).toMatchObject([503, {}]);
  website.kill("SIGTERM");
  await website.ended;
});

async function multicastUrl(): Promise<string> {
  return `multicast://239.255.0.0/16:${await freePort()}?interface=127.0.0.1`;
}

test("Foos and Bars are the same as in the Python original's examples", () => {
  const { entries } = JSON.parse(readFileSync("test/golden/pickle-codec.json", "utf8")) as {
    entries: readonly { name: string; hex: string; expected: { type: string } }[];
  };
  expect([Foos, Bars].map(({ name }) => name)).toEqual([
    "dev.plexo.test.Foo.pickle",
    "dev.plexo.test.Bar.pickle",
  ]);
  const foos = entries.filter(({ name }) => name.startsWith("pickle/foo/protocol"));
  expect(foos.length).toBeGreaterThan(0);
  for (const { hex, expected } of foos) {
    const { type: _, ...fields } = expected;
    const foo = Foos.codec.decode(Buffer.from(hex, "hex"));
    expect(foo).toBeInstanceOf(Foo);
    expect(foo).toMatchObject(fields);
  }
});

/** The URLs of the sender and of the responder. */
type Urls = readonly [string, string];

async function pairUrls(): Promise<Urls> {
  const url = `pair://127.0.0.1:${await freePort()}`;
  return [url, `${url}?bind`];
}

async function pubSubUrls(): Promise<Urls> {
  const one = `127.0.0.1:${await freePort()}`;
  const other = `127.0.0.1:${await freePort()}`;
  return [`pubsub://${one}?peers=${other}`, `pubsub://${other}?peers=${one}`];
}

async function multicastUrls(): Promise<Urls> {
  const url = await multicastUrl();
  return Promise.resolve([url, url]);
}

// An end that connects before the other one listens reports that. The responder of a pair does not
// connect. Of the two orders, a brief run has the `usual` one.
describe.each([
  {
    transport: "a pair",
    usual: "sender",
    makeUrls: pairUrls,
    lonelyResponder: /^$/,
    lonelySender: /ECONNREFUSED/,
  },
  {
    transport: "pub/sub",
    usual: "responder",
    makeUrls: pubSubUrls,
    lonelyResponder: /ECONNREFUSED/,
    lonelySender: /ECONNREFUSED/,
  },
  {
    transport: "multicast",
    usual: "sender",
    makeUrls: multicastUrls,
    lonelyResponder: /^$/,
    // On a busy machine the responder takes longer to start than the sender waits in silence.
    lonelySender: /^$|nobody reacts to/,
  },
])("sender and responder over $transport", ({ usual, makeUrls, lonelyResponder, lonelySender }) => {
  const tagsOf = (first: string) => ({ tags: first === usual ? [] : ["long"] });
  // With pub/sub, each program also connects to the other, which may not be bound yet, or have ended.
  const ofSecond = makeUrls === pubSubUrls ? /^$|ECONNREFUSED/ : /^$/;

  test("the responder first: every Foo is answered by a Bar", tagsOf("responder"), async () => {
    const [ofSender, ofResponder] = await makeUrls();
    const responder = start("responder", ofResponder);
    await responder.prints("waiting for Foos");
    await expect.poll(() => responder.complaints).toMatch(lonelyResponder);
    const sender = start("sender", ofSender);
    await expectConversation(sender, responder);
    expect(responder.complaints).toMatch(lonelyResponder);
    expect(sender.complaints).toMatch(ofSecond);
  });

  test("the sender first: every Foo is answered by a Bar, too", tagsOf("sender"), async () => {
    const [ofSender, ofResponder] = await makeUrls();
    const sender = start("sender", ofSender);
    await sender.prints("sending Foos");
    await expect.poll(() => sender.complaints).toMatch(lonelySender);
    const responder = start("responder", ofResponder);
    await expectConversation(sender, responder);
    expect(sender.complaints).toMatch(lonelySender);
    expect(responder.complaints).toMatch(ofSecond);
  });
});

async function expectConversation(
  sender: RunningProgram,
  responder: RunningProgram,
): Promise<void> {
  const numbers = [1, 2, 3];
  expect((await sender.ended).slice(1)).toEqual(
    numbers.map((number) => `Foo ${number} was answered by responder`),
  );
  for (const number of numbers) await responder.prints(`got Foo ${number} from sender: hello`);
}

test.each([
  { transport: "a pair", makeUrls: pairUrls },
  { transport: "pub/sub", makeUrls: pubSubUrls },
])("waiter and kitchen over $transport: their spans belong to one trace", async ({ makeUrls }) => {
  const [ofWaiter, ofKitchen] = await makeUrls();
  const kitchen = start("kitchen", ofKitchen);
  const waiter = start("waiter", ofWaiter);
  const [sent = ""] = await waiter.ended;
  const { trace, span } =
    /^order: trace (?<trace>\w{32}), span (?<span>\w{16}), parent none$/.exec(sent)?.groups ?? {};
  const [dish, cooked, handled = ""] = await kitchen.ended;
  expect(dish).toBe("cooking fish and chips");
  const hookSpan = /span (\w{16})/.exec(handled)?.[1];
  expect(handled).toContain(`: trace ${trace}, span ${hookSpan}, parent ${span}`);
  expect(cooked).toMatch(new RegExp(`^cook: trace ${trace}, span \\w{16}, parent ${hookSpan}$`));
});
