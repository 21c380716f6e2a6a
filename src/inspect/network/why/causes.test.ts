// @module-tag long
/** Plants a fault between two programs, and checks that `plexo why` names it, and nothing else. */
import { Buffer } from "node:buffer";
import { appendFileSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DurationSchema } from "@bufbuild/protobuf/wkt";
import { Neuron, openGanglion } from "plexo";
import { jsonCodec } from "plexo/json";
import { msgpackCodec } from "plexo/msgpack";
import { protobufCodec } from "plexo/protobuf";
import { expect, onTestFinished, test } from "vitest";
import * as z from "zod";
import { TestShell } from "../../../../test/support/cli/shell.ts";
import { freePort } from "../../../../test/support/free-port.ts";
import { openPlexus } from "../../../../test/support/joined.ts";
import { useSimulatedHost } from "../../../../test/support/simulated/host.ts";
import {
  brewery,
  faultsOf,
  findingsOf,
  keepSending,
  openMember,
  openPublisher,
  Temperature,
  topic,
} from "../../../../test/support/why/network.ts";

useSimulatedHost();

test("it arrives", async () => {
  const { plexus: cellar, url } = await openPublisher("cellar");
  const office = await openMember("office", url);
  office.react(Temperature, () => {});
  await cellar.ready(Temperature);
  keepSending(cellar);
  await expect
    .poll(() => findingsOf(topic, url))
    .toEqual([
      {
        cause: "arrives",
        state: "ok",
        text: `office gets ${topic} from cellar`,
        evidence: expect.stringMatching(
          /^its reactants were called \d+ times in the last [\d.]+ s$/,
        ),
      },
    ]);
});

test("nobody sends", async () => {
  const { url } = await openPublisher("cellar");
  (await openMember("office", url)).react(Temperature, () => {});
  const [finding, ...others] = await findingsOf(topic, url);
  expect(finding).toMatchObject({
    cause: "nobody-sends",
    text: `None of the programs found has sent ${topic}`,
    evidence: expect.stringMatching(/^office listens to it; programs found: cellar, office$/),
  });
  expect(others).toMatchObject([{ cause: "elsewhere", state: "unseen" }]);
});

test("nobody listens, and a sender waits for somebody", async () => {
  const { plexus: cellar, url } = await openPublisher("cellar");
  await openMember("office", url);
  cellar.ready(Temperature).catch(() => {});
  await expect
    .poll(() => faultsOf(topic, url))
    .toEqual([`nobody-listens: None of the programs found listens to ${topic}`]);
  await cellar.transmit(Temperature, 11);
  expect(await faultsOf(topic, url)).toHaveLength(1);
});

test.each([
  ["codec", new Neuron("Temperature", brewery, msgpackCodec()), "other-codec", "msgpack and json"],
  [
    "letter",
    new Neuron("Temprature", brewery, jsonCodec()),
    "other-name",
    "Temprature and Temperature",
  ],
  ["case", new Neuron("temperature", brewery, jsonCodec()), "other-name", "capital letters"],
])("the two ends differ in a %s", async (_, Other, cause, difference) => {
  const { plexus: cellar, url } = await openPublisher("cellar");
  const office = await openMember("office", url);
  office.react(Other, () => {});
  await cellar.transmit(Temperature, 11);
  const text = `cellar sends ${topic}, and office listens to ${Other.name}`;
  for (const wanted of [topic, Other.name]) {
    const [finding, ...others] = await findingsOf(wanted, url);
    expect(finding).toMatchObject({ cause, state: "wrong", text });
    expect(others).toEqual([]);
    expect(finding?.evidence).toContain(wanted === topic ? difference : "they differ in");
  }
});

test("their schemas do not fit", async () => {
  const { plexus: cellar, url } = await openPublisher("cellar");
  const office = await openMember("office", url);
  const [Sent, Wanted] = [z.object({ celsius: z.string() }), z.object({ celsius: z.number() })].map(
    (schema) => new Neuron("Temperature", brewery, jsonCodec(schema)),
  );
  office.react(Wanted, () => {});
  await cellar.ready(topic);
  await cellar.transmit(Sent, { celsius: "11" });
  const [finding] = await findingsOf(topic, url);
  expect(finding).toMatchObject({
    cause: "schema",
    text: "office cannot read what cellar sends: their schemas differ at /celsius",
  });
});

test("schemas in different notations are not compared", async () => {
  const { plexus: cellar, url } = await openPublisher("cellar");
  const Wanted = new Neuron("Temperature", brewery, jsonCodec(z.number()), { mismatch: "refuse" });
  const schema = protobufCodec(DurationSchema).schema;
  const Sent = new Neuron("Temperature", brewery, { ...jsonCodec(), schema });
  (await openMember("office", url)).react(Wanted, () => {});
  await cellar.ready(topic);
  await cellar.transmit(Sent, 11);
  const causes = async () => (await findingsOf(topic, url)).map(({ cause }) => cause);
  await expect.poll(causes).toContain("idle");
});

test("what arrives cannot be decoded", async () => {
  const { plexus: cellar, url } = await openPublisher("cellar");
  (await openMember("office", url)).react(Temperature, () => {});
  await cellar.ready(topic);
  await cellar.transmitRaw(topic, Buffer.from("{"));
  expect(await faultsOf(topic, url)).toEqual([
    `undecodable: office gets messages of ${topic}, and cannot decode them`,
  ]);
});

test("a reactant throws", async () => {
  const { plexus: cellar, url } = await openPublisher("cellar");
  (await openMember("office", url)).react(Temperature, () => {
    throw new Error("no paper");
  });
  await cellar.ready(topic);
  await cellar.transmit(Temperature, 11);
  const [finding] = await findingsOf(topic, url);
  expect(finding).toMatchObject({
    cause: "reactant-fails",
    // What a reactant throws is told to nobody else.
    evidence: expect.stringMatching(/^once, the last time (just now|\d+ s ago)$/),
  });
});

test("a reactant hangs, and its queue is full", async () => {
  const { plexus: cellar, url } = await openPublisher("cellar");
  const queue = { limit: 1, policy: "drop-newest" } as const;
  const office = await openMember("office", url);
  office.react(Temperature, () => new Promise(() => {}), { queue });
  await cellar.ready(topic);
  for (const each of [1, 2]) await cellar.transmit(Temperature, each);
  await cellar.flush();
  expect(await faultsOf(topic, url)).toEqual([
    "reactant-busy: The reactant of office is busy, and 1 message waits",
  ]);
  await cellar.transmit(Temperature, 3);
  await cellar.flush();
  const [finding] = await findingsOf(topic, url);
  expect(finding).toMatchObject({ cause: "queue", state: "wrong" });
  expect(finding?.text).toMatch(/^The reactant of office is too slow/);
});

const smallQueue = { queue: { limit: 1, policy: "drop-newest" } } as const;

test("a full queue to somebody else is no trouble of those who get the messages", async () => {
  const { plexus: cellar, url } = await openPublisher("cellar");
  cellar.infuse(await openGanglion("pair://127.0.0.1:0?bind", smallQueue));
  (await openMember("office", url)).react(Temperature, () => {});
  await cellar.ready(topic, { receivers: 1 });
  for (const each of [1, 2, 3]) await cellar.transmit(Temperature, each);
  keepSending(cellar);
  await expect
    .poll(() => findingsOf(topic, url))
    .toMatchObject([{ cause: "arrives", state: "ok" }]);
});

test("the queue to a slow peer is full", { tags: "long" }, async () => {
  const { plexus: cellar, url } = await openPublisher("cellar");
  const way = await openGanglion("pair://127.0.0.1:0?bind", { ...smallQueue, lingerMs: 0 });
  cellar.infuse(way);
  await way.opened;
  const office = await openMember("office", way.name.replace("?bind", ""));
  const slowly = () => new Promise((resolve) => setTimeout(resolve, 200));
  office.react(Temperature, slowly, { queue: { limit: 1 } });
  await cellar.ready(topic, { receivers: 1 });
  const long = "x".repeat(2_000_000);
  for (let count = 0; count < 24; count += 1) await cellar.transmit(Temperature, long);
  const [finding] = await findingsOf(topic, url);
  expect(finding).toMatchObject({
    cause: "queue",
    evidence: expect.stringMatching(/the send queue of pair:\/\/127\.0\.0\.1:\d+\?bind is full/),
  });
});

test("a few messages that fail are a note beside those that arrive", async () => {
  const { plexus: cellar, url } = await openPublisher("cellar");
  (await openMember("office", url)).react(Temperature, () => {});
  await cellar.ready(topic);
  keepSending(cellar);
  await cellar.transmitRaw(topic, Buffer.from("{"));
  await expect
    .poll(() => findingsOf(topic, url))
    .toMatchObject([
      { cause: "undecodable", state: "note" },
      { cause: "arrives", state: "ok" },
    ]);
});

test("a look takes no message that waits for the other end of a pair", async () => {
  const way = `pair://127.0.0.1:${await freePort()}`;
  const cellar = await openMember("cellar", `${way}?bind`);
  await cellar.transmit(Temperature, 11);
  const [finding] = await findingsOf(topic, way);
  expect(finding).toMatchObject({
    cause: "nobody-listens",
    evidence: expect.stringMatching(/cellar sends it/),
  });
  const office = await openMember("office", way);
  const heard = new Promise((resolve) => office.react(Temperature, resolve));
  expect(await heard).toBe(11);
});

test("a value could not be sent", async () => {
  const { plexus: cellar, url } = await openPublisher("cellar");
  (await openMember("office", url)).react(Temperature, () => {});
  await cellar.ready(topic);
  void cellar.transmit(Temperature, 11n);
  await expect
    .poll(() => faultsOf(topic, url))
    .toEqual([`not-sent: cellar could not send ${topic}`]);
});

test("a filter stands between them", async () => {
  const {
    plexus: cellar,
    address,
    url,
  } = await openPublisher("cellar", { ignored: [Temperature] });
  const { plexus: office, url: officeUrl } = await openPublisher("office");
  office.infuse(await openGanglion(url));
  office.react(Temperature, () => {});
  const way = await openGanglion("pubsub://127.0.0.1:0");
  cellar.infuse(way);
  await cellar.transmit(Temperature, 11);
  // Of what a filter keeps out nothing is told there.
  const [nobody, filter] = await findingsOf(topic, url);
  expect(nobody).toMatchObject({ cause: "nobody-sends" });
  expect(filter).toMatchObject({
    cause: "filter",
    state: "unseen",
    text: `cellar has filters on pubsub://${address}, and does not say what they exclude`,
  });
  const [finding] = await findingsOf(topic, officeUrl, `pubsub://?peers=${way.name.slice(9)}`);
  expect(finding).toMatchObject({
    cause: "filter",
    state: "wrong",
    evidence: `of pubsub://${address}`,
  });
});

test("the receiver does not name the sender's address", async () => {
  const { plexus: cellar, address, url } = await openPublisher("cellar");
  const { url: atticUrl } = await openPublisher("attic");
  (await openMember("office", atticUrl)).react(Temperature, () => {});
  await cellar.transmit(Temperature, 11);
  const [finding, ...others] = await findingsOf(topic, url, atticUrl);
  expect(finding).toMatchObject({
    cause: "connection",
    text: "office receives nothing from cellar: they are not connected",
    remedy: `name the sender's address in the receiver's URL: peers=${address}`,
  });
  expect(others).toEqual([]);
});

test("a program between two networks does not know the type", async () => {
  const { plexus: cellar, url } = await openPublisher("cellar");
  const way = `pair://127.0.0.1:${await freePort()}`;
  const hall = await openMember("hall", url, `${way}?bind`);
  const office = await openMember("office", way);
  office.react(Temperature, () => {});
  await cellar.transmit(Temperature, 11);
  const [finding] = await findingsOf(topic, url);
  expect(finding).toMatchObject({
    cause: "bridge",
    text: `office receives nothing from cellar: hall is between them, but does not forward ${topic}`,
  });
  await hall.adapt("dev.>");
  await cellar.ready(topic);
  keepSending(cellar);
  await expect.poll(() => findingsOf(topic, url)).toMatchObject([{ state: "ok" }]);
});

test("nobody listens at the address, or something else", async () => {
  const [nobody] = await findingsOf(topic, `pair://127.0.0.1:${await freePort()}`);
  expect(nobody).toMatchObject({
    cause: "connection",
    state: "wrong",
    text: expect.stringMatching(/ECONNREFUSED/),
  });
  const { address } = await openPublisher("cellar");
  const [other] = await findingsOf(topic, `pair://${address}?bind`);
  expect(other).toMatchObject({ cause: "connection", text: expect.stringMatching(/PUB|PAIR/) });
});

test("a look sees both ends of a pair, from the URL of either, and disturbs neither", async () => {
  const way = `pair://127.0.0.1:${await freePort()}`;
  const cellar = await openMember("cellar", `${way}?bind`);
  const office = await openMember("office", way);
  const heard: unknown[] = [];
  office.react(Temperature, (value) => heard.push(value));
  await cellar.ready(topic);
  let sentCount = 0;
  const timer = setInterval(() => void cellar.transmit(Temperature, sentCount++), 50);
  onTestFinished(() => clearInterval(timer));
  for (const url of [way, `${way}?bind`]) {
    const text = `office gets ${topic} from cellar`;
    await expect.poll(() => findingsOf(topic, url)).toMatchObject([{ cause: "arrives", text }]);
  }
  clearInterval(timer);
  await expect.poll(() => heard).toEqual(Array.from({ length: sentCount }, (_, index) => index));
});

test("a receiver with a slip in its name is found beside a good one", async () => {
  const { plexus: cellar, url } = await openPublisher("cellar");
  (await openMember("office", url)).react(Temperature, () => {});
  const Slip = new Neuron("Temprature", brewery, jsonCodec());
  (await openMember("logs", url)).react(Slip, () => {});
  await cellar.ready(topic);
  keepSending(cellar);
  const text = `logs listens to ${Slip.name}, which nobody sends`;
  await expect
    .poll(() => findingsOf(topic, url))
    .toMatchObject([{ cause: "other-name", state: "note", text }, { cause: "arrives" }]);
  const findings = await findingsOf(Slip.name, url);
  expect(findings.map(({ cause }) => cause)).toEqual(["other-name"]);
  expect(findings[0]).toMatchObject({
    state: "wrong",
    text: `cellar sends ${topic}, and logs listens to ${Slip.name}`,
  });
});

test("a sender waits for more receivers than there are", async () => {
  const { plexus: cellar, url } = await openPublisher("cellar");
  (await openMember("office", url)).react(Temperature, () => {});
  await cellar.ready(topic);
  cellar.ready(topic, { receivers: 2 }).catch(() => {});
  await expect
    .poll(() => faultsOf(topic, url))
    .toEqual([`nobody-listens: cellar waits for 2 receivers of ${topic}, and has 1`]);
});

test("a sender that only listens is named", async () => {
  const { url } = await openPublisher("hall");
  const cellar = await openMember("cellar", url);
  await cellar.transmit(Temperature, 11);
  const [finding] = await findingsOf(topic, url);
  expect(finding).toMatchObject({
    cause: "not-sent",
    text: `cellar has ${topic} to send, but can only listen`,
  });
});

test("who hides is not taken for nobody", async () => {
  const { plexus: cellar, url } = await openPublisher("cellar");
  const ganglia = [await openGanglion(url)];
  const hidden = openPlexus({ ganglia, visibility: "hidden" });
  hidden.on("incident", () => {});
  hidden.react(Temperature, () => {});
  await cellar.ready(topic);
  await cellar.transmit(Temperature, 11);
  const findings = await findingsOf(topic, url);
  expect(findings.map(({ state }) => state)).not.toContain("wrong");
  expect(findings[0]).toMatchObject({
    cause: "no-answer",
    text: `An unidentified program receives ${topic} from cellar`,
  });
});

test("a program with one transport passes nothing on", async () => {
  const { plexus: cellar, address } = await openPublisher("cellar");
  const peer = { host: "127.0.0.1", port: Number(address.split(":")[1]) };
  const { plexus: hall, url } = await openPublisher("hall", { peers: [peer] });
  (await openMember("office", url)).react(Temperature, () => {});
  hall.react(Temperature, () => {});
  await cellar.ready(topic);
  await cellar.transmit(Temperature, 11);
  const [finding] = await findingsOf(topic, url);
  expect(finding).toMatchObject({
    cause: "bridge",
    text: expect.stringMatching(/hall is between them with only one transport/),
  });
});

test("a key is unknown", async () => {
  const folder = mkdtempSync(join(tmpdir(), "plexo-why-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const files = [join(folder, "cellar"), join(folder, "office")];
  const [cellarKey] = await Promise.all(
    files.map(async (file) => (await new TestShell().run("keygen", file)).stdout.trim()),
  );
  appendFileSync(files[1] ?? "", `server ${cellarKey}\n`);
  const way = `pair://127.0.0.1:${await freePort()}`;
  await openMember("cellar", `${way}?bind&curve=${files[0]}`);
  const [finding] = await findingsOf(topic, `${way}?curve=${files[1]}`);
  expect(finding).toMatchObject({ cause: "connection", state: "wrong" });
  expect(finding?.text).toMatch(/key/);
});

test("on multicast, the other has another port, or another key", { tags: "long" }, async () => {
  const port = await freePort();
  const url = (given: number) => `multicast://239.255.0.0/16:${given}?interface=127.0.0.1`;
  const cellar = await openMember("cellar", url(port));
  (await openMember("office", url(port + 1))).react(Temperature, () => {});
  await cellar.transmit(Temperature, 11);
  const findings = await findingsOf(topic, url(port));
  expect(findings).toMatchObject([
    { cause: "nobody-listens", state: "wrong" },
    {
      cause: "elsewhere",
      state: "unseen",
      text: expect.stringMatching(/another URL, port or key/),
    },
  ]);
  const { keyFile } = await groupKey();
  const [other] = await findingsOf(topic, `${url(port)}&key=${keyFile}`);
  expect(other).toMatchObject({
    cause: "connection",
    text: expect.stringMatching(/not encrypted/),
  });
});

async function groupKey() {
  const folder = mkdtempSync(join(tmpdir(), "plexo-why-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const keyFile = join(folder, "key");
  writeFileSync(keyFile, "07".repeat(32), { mode: 0o600 });
  return { keyFile };
}

test("a malformed topic and a pattern are refused", async () => {
  for (const wrong of ["dev..Temperature", "dev.>"]) {
    const { exitCode, stderr } = await new TestShell().run("why", wrong);
    expect(exitCode).toBe(2);
    expect(stderr).toContain(wrong);
  }
});
