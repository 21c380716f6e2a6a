import { once } from "node:events";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { createInterface } from "node:readline";
import { expect, onTestFinished, test } from "vitest";
import { NatsGanglion } from "../../../../src/brokers/nats/index.ts";
import { idTextOf } from "../../../../src/protocol/nats-headers.ts";
import { until } from "../../../../src/testing/until.ts";

/** A NATS server for one client, whose every step the test decides. */
class ScriptedServer {
  /** What it was told to do with subscriptions, and `PONG` for each answer. */
  readonly log: string[] = [];
  /** While true no PING is answered. */
  isHolding = false;
  #heldCount = 0;
  #socket: Socket | undefined;

  /** Resolves with its address. */
  async open(): Promise<string> {
    const server = createServer((socket) => {
      this.#socket = socket;
      socket.on("error", () => {});
      socket.write('INFO {"version":"2.10.0","proto":1,"headers":true,"max_payload":1048576}\r\n');
      createInterface({ input: socket }).on("line", (line) => this.#heed(line));
    });
    onTestFinished(() => void server.close());
    server.listen(0, "127.0.0.1");
    await once(server, "listening");
    return `127.0.0.1:${(server.address() as AddressInfo).port}`;
  }

  #heed(line: string): void {
    if (/^(?:SUB|UNSUB) /.test(line)) this.log.push(line);
    if (line !== "PING") return;
    this.#heldCount += 1;
    if (!this.isHolding) this.answer();
  }

  /** Answers all that it has held back, and from now on at once. */
  answer(): void {
    this.isHolding = false;
    for (; this.#heldCount > 0; this.#heldCount--) {
      this.log.push("PONG");
      this.#socket?.write("PONG\r\n");
    }
  }

  /** Brings a message of `a.B.json` by the subscriptions with these numbers; 0: it has no id. */
  bring(text: string, sequence: number, ...subscriptions: number[]): void {
    const id = { originHigh: 1, originLow: 2, sequence, hops: 0 };
    const head = sequence === 0 ? "" : `NATS/1.0\r\nPlexo-Id: ${idTextOf(id)}\r\n\r\n`;
    const lengths = `${head.length} ${head.length + text.length}`;
    for (const each of subscriptions) {
      this.#socket?.write(`HMSG a.B.json ${each} ${lengths}\r\n${head}${text}\r\n`);
    }
  }
}

test("while one subscription replaces another, each message is received once", async () => {
  const server = new ScriptedServer();
  const ganglion = new NatsGanglion({ servers: [await server.open()] });
  onTestFinished(() => ganglion.close());
  const got: string[] = [];
  const all = ganglion.reactRaw("a.>", () => {});
  await all.ready;
  await ganglion.reactRaw("a.B.json", (bytes) => void got.push(new TextDecoder().decode(bytes)))
    .ready;
  server.log.length = 0;
  server.isHolding = true;
  all.unsubscribe();
  await until("the topic is subscribed to", () => server.log.length > 0);
  // The server has looked up who wants it before that.
  server.bring("early", 1, 1);
  server.bring("both", 2, 1, 2);
  server.bring("both", 3, 2, 1);
  // They may be two, of which each came by one.
  server.bring("equal", 0, 1);
  server.bring("equal", 0, 2);
  await until("they have come", () => got.length >= 5);
  server.answer();
  await until("the pattern is given up", () => server.log.includes("UNSUB 1"));
  server.bring("late", 4, 2);
  await until("the last has come", () => got.includes("late"));
  expect(got).toEqual(["early", "both", "both", "equal", "equal", "late"]);
  expect(ganglion.stats().dropped).toEqual({});
  expect(server.log.slice(0, 3)).toEqual(["SUB a.B.json 2", "PONG", "UNSUB 1"]);
});
