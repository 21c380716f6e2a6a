/** What becomes of connections to a server that says nothing, or breaks them, at a bad moment. */
import { once } from "node:events";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { linkOptionsOf } from "../../../../src/brokers/nats/client-options.ts";
import { NatsGanglion } from "../../../../src/brokers/nats/index.ts";
import { NatsLink } from "../../../../src/brokers/nats/link.ts";
import { loadNats } from "../../../../src/brokers/nats/load-library.ts";
import { until } from "../../../../src/testing/until.ts";

/** A server that greets so many connections, and has nothing to say to those that come later. */
class FallingSilentServer {
  readonly sockets: Socket[] = [];
  readonly #greetedMax: number;
  /** What is done with what a client says. */
  readonly #heard: (said: string, socket: Socket) => void;

  constructor(greetedMax: number, heard = answerPing) {
    this.#greetedMax = greetedMax;
    this.#heard = heard;
  }

  /** Resolves with its address. */
  async open(): Promise<string> {
    const server = createServer((socket) => {
      this.sockets.push(socket);
      socket.on("error", () => {});
      socket.on("data", (data) => this.#heard(data.toString(), socket));
      if (this.sockets.length > this.#greetedMax) return;
      socket.write('INFO {"version":"2.10.0","proto":1,"headers":true,"max_payload":1048576}\r\n');
    });
    onTestFinished(() => {
      for (const socket of this.sockets) socket.destroy();
      server.close();
    });
    server.listen(0, "127.0.0.1");
    await once(server, "listening");
    return `127.0.0.1:${(server.address() as AddressInfo).port}`;
  }

  get openCount(): number {
    return this.sockets.filter((socket) => !socket.closed).length;
  }
}

function answerPing(said: string, socket: Socket): void {
  if (said.includes("PING")) socket.write("PONG\r\n");
}

/** Resolves when no more than `max` of its connections are open. */
async function expectOpen(server: FallingSilentServer, max: number): Promise<void> {
  await until(`${max} at most are open`, () => server.openCount <= max);
}

test("closing a link while it opens leaves no socket", async () => {
  const server = new FallingSilentServer(0);
  const ganglion = new NatsGanglion({ servers: [await server.open()] });
  const opened = ganglion.opened.catch((cause: Error) => cause.message);
  await until("it connects", () => server.sockets.length === 1);
  await ganglion.close();
  expect(await opened).toBe("closed before it was open");
  await expectOpen(server, 0);
});

test("closing a link while it reconnects leaves no socket", async () => {
  const server = new FallingSilentServer(1);
  const ganglion = new NatsGanglion({ servers: [await server.open()], retryMinMs: 1 });
  ganglion.on("incident", () => {});
  await ganglion.opened;
  server.sockets[0]?.destroy();
  await until("it connects again", () => server.sockets.length === 2);
  await ganglion.close();
  await expectOpen(server, 0);
});

test("what a flush has confirmed is not counted when the connection breaks", async () => {
  const server = new FallingSilentServer(1);
  const ganglion = new NatsGanglion({ servers: [await server.open()] });
  onTestFinished(() => ganglion.close());
  const lost = new Promise<void>((resolve) => {
    ganglion.on("incident", ({ kind }) => {
      if (kind === "connection-lost") resolve();
    });
  });
  await ganglion.transmitRaw("dev.brewery.Note.json", new Uint8Array(3));
  await ganglion.flush();
  server.sockets[0]?.destroy();
  await lost;
  expect(ganglion.stats().dropped).toEqual({});
});

test("a failed attempt leaves no socket behind", async () => {
  const server = new FallingSilentServer(0);
  const ganglion = new NatsGanglion({
    servers: [await server.open()],
    waitForServer: true,
    connectTimeoutMs: 10,
    retryMinMs: 1,
    retryMaxMs: 1,
  });
  ganglion.on("incident", () => {});
  onTestFinished(() => ganglion.close());
  await until("it tries again", () => server.sockets.length >= 3);
  await expectOpen(server, 1);
});

test("a server that resets connections when TLS begins is tried again", async () => {
  let count = 0;
  const server = createServer((socket) => {
    count += 1;
    socket.on("error", () => {});
    // So many turns of the event loop later. After some, the client reads its certificates.
    let turnCount = count % 8;
    const reset = (): void => {
      if (turnCount-- === 0) socket.resetAndDestroy();
      else setImmediate(reset);
    };
    socket.write('INFO {"version":"2.10.0","proto":1,"tls_required":true}\r\n', reset);
  });
  onTestFinished(() => void server.close());
  server.listen(0, "127.0.0.1");
  await once(server, "listening");
  const ganglion = new NatsGanglion({
    servers: [`127.0.0.1:${(server.address() as AddressInfo).port}`],
    tls: { caFile: "package.json" },
    waitForServer: true,
    retryMinMs: 1,
    retryMaxMs: 1,
  });
  ganglion.on("incident", () => {});
  onTestFinished(() => ganglion.close());
  await until("it has tried often", () => count >= 40);
  expect(ganglion.server).toBeUndefined();
});

test("a closing link ignores that its connection breaks and is renewed", async () => {
  const server = new FallingSilentServer(Number.POSITIVE_INFINITY, (said, socket) => {
    if (said.includes("UNSUB")) socket.destroy();
    else answerPing(said, socket);
  });
  const ganglion = new NatsGanglion({ servers: [await server.open()], retryMinMs: 1 });
  ganglion.on("incident", () => {});
  await ganglion.opened;
  await ganglion.reactRaw("dev.brewery.Note.json", () => {}).ready;
  await ganglion.close();
  await expectOpen(server, 0);
  expect(server.sockets).toHaveLength(2);
});

test("a link that closes while a server accepts it ends when the server has done so", async () => {
  let asking: Socket | undefined;
  const server = new FallingSilentServer(1, (said, socket) => {
    if (said.includes("PING")) asking = socket;
  });
  const unexpected = (): never => expect.unreachable();
  const link = new NatsLink(linkOptionsOf({ servers: [await server.open()] }, "late"), {
    connected: unexpected,
    disconnected: unexpected,
    writable: unexpected,
    refused: unexpected,
    failed: unexpected,
  });
  const opening = link.open(loadNats());
  await until("it has said who it is", () => asking !== undefined);
  await link.close(Promise.resolve());
  asking?.write("PONG\r\n");
  // Else it rejects, but only when the client library has lost patience.
  await opening;
  await expectOpen(server, 0);
});
