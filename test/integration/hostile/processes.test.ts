/**
 * Tests with separate processes: peers that are killed, within a message or between messages, and a
 * listener that may open only a few files.
 */
// @module-tag long
// @module-tag node
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { connect } from "node:net";
import { dirname } from "node:path";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from "vitest";
import { PairGanglion } from "../../../src/ganglion/pair/index.ts";
import { PubSubGanglion } from "../../../src/ganglion/pubsub/index.ts";
import { until } from "../../../src/testing/until.ts";
import { BuiltPackage } from "../../support/built-package.ts";
import { incidentsOf } from "../../support/pairs.ts";
import { allNeed } from "../../support/platform.ts";
import { greeting31 } from "../../support/zmtp/recorder.ts";
import { claim, envelope, ready, subscribe } from "./frames.ts";
import { isOver, Scene, Stage, Text } from "./scene.ts";

let built: BuiltPackage;
beforeAll(() => {
  built = new BuiltPackage();
});
afterAll(() => built.remove());

let stage: Stage;
beforeEach(() => {
  stage = new Stage();
});
afterEach(() => stage.close());

class Mortal {
  readonly lines: string[] = [];
  readonly #process: ChildProcess;

  /** @param filesMax How many files the process may have open, including sockets. */
  private constructor(args: readonly string[], filesMax?: number) {
    const program = [process.execPath, fileURLToPath(new URL("mortal.js", import.meta.url))];
    const limit = filesMax === undefined ? "" : `ulimit -n ${filesMax}; `;
    const child = spawn("sh", ["-c", `${limit}exec "$@"`, "sh", ...program, ...args], {
      env: { ...process.env, PLEXO: dirname(built.file("index.js")) },
      stdio: ["ignore", "pipe", "inherit"],
    });
    createInterface(child.stdout).on("line", (line) => this.lines.push(line.trimEnd()));
    this.#process = child;
  }

  /** Resolves when the process has started. */
  static begin(...args: readonly (string | number)[]): Promise<Mortal> {
    return Mortal.beginWith(undefined, ...args);
  }

  static async beginWith(
    filesMax: number | undefined,
    ...args: readonly (string | number)[]
  ): Promise<Mortal> {
    const mortal = stage.keep(new Mortal(args.map(String), filesMax));
    await until("the process has begun", () => mortal.lines.length > 0);
    return mortal;
  }

  /** The lines it has printed since its start. */
  get told(): readonly string[] {
    return this.lines.slice(1);
  }

  /** Resolves when the process is gone, and all its output has been read. */
  async kill(): Promise<void> {
    this.#process.kill("SIGKILL");
    await once(this.#process, "close");
  }

  close(): void {
    this.#process.kill("SIGKILL");
  }
}

allNeed("a POSIX shell");

describe.each([
  ["a pair", "pair", envelope(Text.name, "last words")],
  ["a publisher", "pubsub", subscribe("a.topic")],
] as const)("%s whose peer is killed", (_, kind, message) => {
  test("within a frame reports that, and serves the next peer", async () => {
    const scene = await Scene.listening(stage, kind);
    const words = greeting31 + ready(scene.socketType) + message.slice(0, -2);
    const mortal = await Mortal.begin("say", portOf(scene), words);
    await mortal.kill();
    const { message: told } = await scene.incidents.next("connection-failed");
    const byteCount = message.length / 2;
    expect(told).toContain(`within a frame, after ${byteCount - 1} of ${byteCount} bytes`);
    await (await scene.friend()).exchange();
    expect(scene.victim.stats().dropped).toEqual({});
  });

  test("after the head of a frame reports that, too", async () => {
    const scene = await Scene.listening(stage, kind);
    const words = greeting31 + ready(scene.socketType) + claim(5_000n);
    const mortal = await Mortal.begin("say", portOf(scene), words);
    await mortal.kill();
    const { message: told } = await scene.incidents.next("connection-failed");
    expect(told).toContain("within a frame, after 9 of 5009 bytes");
    await (await scene.friend()).exchange();
  });

  test("between messages has the messages it sent, and serves the next peer", async () => {
    const scene = await Scene.listening(stage, kind);
    const words = greeting31 + ready(scene.socketType) + message;
    const mortal = await Mortal.begin("say", portOf(scene), words);
    await mortal.kill();
    await (await scene.friend()).exchange();
    expect(scene.incidents.of("connection-failed")).toEqual([]);
  });
});

test("a sender that is killed loses only its last messages, and the next sender's arrive from the start", async () => {
  const scene = await Scene.listening(stage, "pair");
  const texts: string[] = [];
  scene.victim.react(Text, (text) => void texts.push(text.trimEnd()));
  for (let life = 0; life < 3; life++) {
    texts.length = 0;
    const mortal = await Mortal.begin("send", "pair", portOf(scene), 300_000);
    await until("something has come", () => texts.length >= 5);
    await mortal.kill();
    await until("it is gone", () => scene.victim.peerCount === 0);
    expect(texts).toEqual(texts.map((_, index) => String(index)));
  }
  expect(scene.victim.stats()).toMatchObject({ dropped: {} });
});

test("when a receiver is killed, all confirmed messages have arrived, the others are counted, and the next receiver gets the following ones", async () => {
  const first = await Mortal.begin("receive", "pair", 0);
  const port = Number(first.lines[0]);
  const sender = stage.keep(
    new PairGanglion({
      connect: { host: "127.0.0.1", port },
      queue: { limit: 10_000 },
      retryMinMs: 5,
      retryMaxMs: 20,
    }),
  );
  const incidents = incidentsOf(sender);
  const sent: string[] = [];
  const send = async (): Promise<void> => {
    sent.push(String(sent.length));
    await sender.transmit(Text, String(sent.length - 1).padEnd(20_000));
  };
  await sender.ready(Text);
  while (first.told.length < 200) {
    await send();
    if (sent.length % 10 === 0) await sender.flush();
  }
  for (let count = 0; count < 300; count++) await send();
  await first.kill();
  for (let count = 0; count < 100; count++) await send();
  const second = await Mortal.begin("receive", "pair", port);
  await until("the last has come", () => second.told.at(-1) === sent.at(-1));

  const { unconfirmed = 0, ...others } = sender.stats().dropped;
  expect(others).toEqual({});
  expect(first.told).toEqual(sent.slice(0, first.told.length));
  expect(second.told).toEqual(sent.slice(-second.told.length));
  const confirmed = sent.length - second.told.length - unconfirmed;
  expect(confirmed).toBeGreaterThanOrEqual(200);
  expect(confirmed).toBeLessThanOrEqual(first.told.length);
  expect(incidents.of("dropped")).toEqual([
    expect.objectContaining({ reason: "unconfirmed", count: unconfirmed }),
  ]);
});

test("a publisher that is killed loses only its last messages, and after its restart they arrive from the start", async () => {
  const first = await Mortal.begin("send", "pubsub", 0, 300_000);
  const address = { host: "127.0.0.1", port: Number(first.lines[0]) };
  const subscriber = stage.keep(
    new PubSubGanglion({ peers: [address], retryMinMs: 5, retryMaxMs: 20 }),
  );
  incidentsOf(subscriber);
  const texts: string[] = [];
  subscriber.react(Text, (text) => void texts.push(text.trimEnd()));
  let mortal = first;
  for (let life = 0; life < 3; life++) {
    if (life > 0) mortal = await Mortal.begin("send", "pubsub", address.port, 300_000);
    await until("something has come", () => texts.length >= 5);
    await mortal.kill();
    await until("it is gone", () => subscriber.peerCount === 0);
    expect(texts).toEqual(texts.map((_, index) => String(index)));
    texts.length = 0;
  }
  expect(subscriber.stats()).toMatchObject({ dropped: {} });
});

test("when a subscriber is killed, all confirmed messages have arrived, the others are counted, and the next subscriber gets the following ones", async () => {
  const scene = await Scene.listening(stage, "pubsub", "tcp", { queue: { policy: "block" } });
  const { victim: publisher, incidents } = scene;
  const sent: string[] = [];
  const send = async (count: number): Promise<void> => {
    for (let index = 0; index < count; index++) {
      sent.push(String(sent.length));
      await publisher.transmit(Text, String(sent.length - 1).padEnd(20_000));
    }
  };
  const bystander = await scene.friend();
  const first = await Mortal.begin("receive", "pubsub", portOf(scene));
  await publisher.ready(Text, { receivers: 2 });
  for (let round = 0; round < 20; round++) {
    await send(10);
    await publisher.flush();
  }
  await send(300);
  await first.kill();
  // The last messages cannot all have been confirmed.
  await incidents.next("dropped");
  await send(100);
  const second = await Mortal.begin("receive", "pubsub", portOf(scene));
  await publisher.ready(Text, { receivers: 2 });
  await send(100);
  await publisher.flush();

  await until("the last has come", () => second.told.length >= 100);
  expect(second.told).toEqual(sent.slice(-100));
  expect(first.told).toEqual(sent.slice(0, first.told.length));
  const { unconfirmed = 0, closed = 0, ...others } = publisher.stats().dropped;
  expect(others).toEqual({});
  const confirmed = 500 - unconfirmed - closed;
  expect(confirmed).toBeGreaterThanOrEqual(200);
  expect(confirmed).toBeLessThanOrEqual(first.told.length);
  await until("the other one has all", () => bystander.texts.length === sent.length);
  expect(bystander.texts.map((text) => text.trimEnd())).toEqual(sent);
});

test("a listener whose process can open no more files serves new peers as soon as it can again", async () => {
  const listener = await Mortal.beginWith(64, "receive", "pair", 0);
  const address = { host: "127.0.0.1", port: Number(listener.lines[0]) };
  const crowd = Array.from({ length: 200 }, () => connect(address));
  for (const socket of crowd) socket.on("error", () => {}).resume();
  // The system accepts the connections beyond the limit, and Node closes them.
  await until("it lets go of some", () => crowd.some(isOver));
  const sender = stage.keep(new PairGanglion({ connect: address, retryMinMs: 5, retryMaxMs: 20 }));
  incidentsOf(sender);
  await sender.transmit(Text, "after the crowd");
  for (const socket of crowd) socket.destroy();
  await until("the text has come", () => listener.told.includes("after the crowd"));
  await sender.close();
  expect(sender.stats()).toMatchObject({ sent: 1, dropped: {} });
});

function portOf({ address }: Scene): number {
  if (address.port === undefined) throw new Error("it listens at a path");
  return address.port;
}
