/**
 * PAIR with real libzmq sockets from npm's `zeromq`, over TCP and ipc, in both roles, with NULL and
 * CURVE.
 */
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { curveKeyPair, Pair, Publisher } from "zeromq";
import type { StreamAddress } from "../../../src/io/address.ts";
import type { ConnectorOptions } from "../../../src/io/connector.ts";
import type { Listener } from "../../../src/io/listener.ts";
import { PeerError } from "../../../src/util/errors.ts";
import { clientBy, libzmqCurve, serverBy } from "../../support/zmtp/curve.ts";
import type { Accepted } from "../../support/zmtp/endpoints.ts";
import { bound, connect, Ends, places } from "../../support/zmtp/ends.ts";
import { hexOf } from "../../support/zmtp/recorder.ts";

// Plexo's end identifies itself, which libzmq has to ignore.
const ours = {
  socketType: "PAIR",
  plexo: { version: "1", instanceId: "0123456789abcdef" },
} as const;

let ends: Ends;

beforeEach(() => {
  ends = new Ends();
});

afterEach(() => ends.close());

type Place = (typeof places)[number][1];
type PairOptions = NonNullable<ConstructorParameters<typeof Pair>[0]>;

function libzmqPair(options: PairOptions = {}): Pair {
  return ends.keep(new Pair({ linger: 0, ...options }));
}

function listening(
  options: Partial<ConnectorOptions> = {},
  address?: StreamAddress,
): Promise<Listener> {
  return ends.listening({ ...ours, ...options }, address);
}

function connecting(address: StreamAddress, options: Partial<ConnectorOptions> = {}): void {
  ends.connecting(address, { ...ours, ...options });
}

/** Connects a libzmq PAIR and an end of plexo. Resolves after the handshake. */
type Meeting = (
  options?: Partial<ConnectorOptions>,
  pairOptions?: PairOptions,
) => Promise<{ pair: Pair; end: Accepted }>;

/** The options of both ends for a mechanism. */
interface Safety {
  readonly ours: Partial<ConnectorOptions>;
  readonly listener: PairOptions;
  readonly connector: PairOptions;
  /** How many bytes encryption adds to a frame. */
  readonly addedByteCount: number;
}

const withNull: Safety = { ours: {}, listener: {}, connector: {}, addedByteCount: 0 };
const withCurve: Safety = {
  ours: { mechanismAt: (address) => (address === undefined ? serverBy() : clientBy()) },
  listener: libzmqCurve.server,
  connector: libzmqCurve.client,
  addedByteCount: 33,
};

function weListen(place: Place, safety = withNull): Meeting {
  return async (options, pairOptions) => {
    const { address } = await listening({ ...safety.ours, ...options }, place(ends));
    const pair = libzmqPair({ ...safety.connector, ...pairOptions });
    connect(pair, address);
    const end = await ends.next();
    expect(await end.events.take()).toBe("ready PAIR");
    return { pair, end };
  };
}

function weConnect(place: Place, safety = withNull): Meeting {
  return async (options, pairOptions) => {
    const pair = libzmqPair({ ...safety.listener, ...pairOptions });
    connecting(await bound(pair, place(ends)), { ...safety.ours, ...options });
    const end = await ends.next();
    expect(await end.events.take()).toBe("ready PAIR");
    return { pair, end };
  };
}

const safeties = [
  ["NULL", withNull],
  ["CURVE", withCurve],
] as const;

const roles = places.flatMap(([where, place]) =>
  safeties.flatMap(
    ([name, safety]) =>
      [
        [`${name} ${where}, we listen, libzmq connects`, weListen(place, safety), safety],
        [`${name} ${where}, we connect, libzmq listens`, weConnect(place, safety), safety],
      ] as const,
  ),
);

function bodyOf(byteCount: number): Uint8Array {
  return new Uint8Array(byteCount).map((_, index) => (7 * index + 3) % 256);
}

const [overTcp, atPath] = [roles.slice(0, 4), roles.slice(4)];
describe.each(overTcp)("libzmq PAIR, %s", (...role) => {
  testRole(...role);
});
describe.each(atPath)("libzmq PAIR, %s", { tags: "long" }, (...role) => {
  testRole(...role);
});

function testRole(_: string, meet: Meeting, { addedByteCount }: Safety): void {
  const lengths = [0, 1, 255, 256, 65_535, 65_536, 1_000_000];

  test("frames of all lengths arrive whole, in both directions", async () => {
    const { pair, end } = await meet();
    for (const byteCount of lengths) {
      const body = bodyOf(byteCount);
      const [, event] = await Promise.all([pair.send(body), end.events.take()]);
      expect(event === `frame ${hexOf(body)}`).toBe(true);
      end.send(body);
      const [received] = await pair.receive();
      expect(received?.equals(body)).toBe(true);
    }
  });

  test("messages of several frames keep them together", async () => {
    const { pair, end } = await meet();
    await pair.send(["one", "", bodyOf(300)]);
    expect(await end.events.take()).toBe(`frame ${hexOf(Buffer.from("one"))} more`);
    expect(await end.events.take()).toBe("frame  more");
    expect(await end.events.take()).toBe(`frame ${hexOf(bodyOf(300))}`);
    end.send(Buffer.from("one"), new Uint8Array(0), bodyOf(20_000));
    const received = await pair.receive();
    expect(received.map(hexOf)).toEqual([hexOf(Buffer.from("one")), "", hexOf(bodyOf(20_000))]);
  });

  test("a burst of messages arrives complete and in order", async () => {
    const { pair, end } = await meet();
    for (let count = 0; count < 5_000; count++) end.send(Buffer.from(String(count)));
    for (let count = 0; count < 5_000; count++) {
      expect((await pair.receive()).join()).toBe(String(count));
    }
  });

  test("its heartbeats are answered", async () => {
    const pairOptions = {
      heartbeatInterval: 30,
      heartbeatTimeout: 5_000,
      heartbeatTimeToLive: 5_000,
    };
    const { pair, end } = await meet({}, pairOptions);
    for (let count = 0; count < 3; count++) expect(await end.events.take()).toBe("ping ");
    end.send(Buffer.from("still there"));
    expect((await pair.receive()).join()).toBe("still there");
  });

  test("it answers plexo's heartbeats, with their contexts", async () => {
    const heartbeat = { intervalMs: 30, timeoutMs: 5_000, ttlMs: 5_000 };
    const { end } = await meet({ heartbeat });
    end.context = bodyOf(16);
    // The first PING may have been sent before the context was set.
    await end.events.take();
    for (let count = 0; count < 3; count++) {
      expect(await end.events.take()).toBe(`pong ${hexOf(bodyOf(16))}`);
    }
  });

  test("both ends treat the end of the other one as regular", async () => {
    // This half comes first. Otherwise plexo's connector would reconnect, and `meet` would get that
    // connection.
    const other = await meet();
    other.pair.close();
    expect(await other.end.events.take()).toBe("closed");
    const { pair, end } = await meet();
    end.send(Buffer.from("last words"));
    end.connection.end(5_000);
    expect((await pair.receive()).join()).toBe("last words");
    expect(await end.events.take()).toBe("closed");
  });

  test("a body above plexo's limit ends the connection, one at the limit does not", async () => {
    const { pair, end } = await meet({ bodyBytesMax: 1_000 });
    await pair.send(bodyOf(1_000));
    await pair.send(bodyOf(1_001));
    expect(await end.events.take()).toBe(`frame ${hexOf(bodyOf(1_000))}`);
    expect(await end.events.take()).toBe(
      `closed: message frame of ${1_001 + addedByteCount} bytes, at most ${1_000 + addedByteCount} accepted`,
    );
  });

  test("while plexo is paused libzmq has to wait, and nothing is lost", async () => {
    const { pair, end } = await meet({}, { sendHighWaterMark: 5, sendTimeout: 0 });
    end.frame = (body) => end.events.put(`${body.byteCount}`);
    end.connection.pause();
    let sent = 0;
    for (let refused = false; !refused; ) {
      refused = await pair.send(bodyOf(500_000)).then(
        () => false,
        (error: NodeJS.ErrnoException) => error.code === "EAGAIN",
      );
      if (!refused) sent++;
    }
    expect(end.events.left).toEqual([]);
    end.connection.resume();
    for (let count = 0; count < sent; count++) expect(await end.events.take()).toBe("500000");
  });
}

describe.each(places)("libzmq PAIR, %s, started anew", (_, place) => {
  test("plexo reconnects to a libzmq listener that restarts", async () => {
    const first = libzmqPair();
    const address = await bound(first, place(ends));
    connecting(address);
    const end = await ends.next();
    expect(await end.events.take()).toBe("ready PAIR");
    first.close();
    expect(await end.events.take()).toBe("closed");
    const second = libzmqPair();
    await bound(second, address);
    const again = await ends.nextInTraffic();
    again.send(Buffer.from("here I am"));
    expect((await second.receive()).join()).toBe("here I am");
  });

  test("a libzmq connector reconnects to plexo", async () => {
    const { pair, end } = await weListen(place)({}, { reconnectInterval: 20 });
    end.connection.destroy();
    const again = await ends.nextInTraffic();
    again.send(Buffer.from("here I am"));
    expect((await pair.receive()).join()).toBe("here I am");
    pair.close();
    expect(await again.events.take()).toBe("closed");
  });
});

describe("libzmq sockets that do not fit", () => {
  const curveServer = curveKeyPair();
  const curveClient = curveKeyPair();
  const servers: [string, PairOptions][] = [
    ["PLAIN", { plainServer: true }],
    ["CURVE", { curveServer: true, curveSecretKey: curveServer.secretKey }],
  ];
  const clients: [string, PairOptions][] = [
    ["PLAIN", { plainUsername: "name", plainPassword: "word" }],
    [
      "CURVE",
      {
        curveServerKey: curveServer.publicKey,
        curvePublicKey: curveClient.publicKey,
        curveSecretKey: curveClient.secretKey,
      },
    ],
  ];

  test.each(servers)(
    "a listener with %s is refused, with both mechanisms named",
    async (name, options) => {
      connecting(await bound(libzmqPair(options)));
      const end = await ends.next();
      expect(await end.events.take()).toBe(
        `closed: the peer uses security mechanism "${name}", this end "NULL"; use the same at both ends`,
      );
      expect(end.reason).toBeInstanceOf(PeerError);
    },
  );

  test.each(clients)(
    "a connector with %s is refused, with both mechanisms named",
    async (name, options) => {
      const { address } = await listening();
      connect(libzmqPair(options), address);
      const end = await ends.next();
      expect(await end.events.take()).toBe(
        `closed: the peer uses security mechanism "${name}", this end "NULL"; use the same at both ends`,
      );
      expect(end.reason).toBeInstanceOf(PeerError);
    },
  );

  test("a publisher is refused, in both roles", async () => {
    const publisher = ends.keep(new Publisher({ linger: 0 }));
    // Either READY may be read first. After one that it does not accept, libzmq sends none itself.
    const refusal =
      /^closed: the peer (has socket type PUB; PAIR accepts only PAIR|.* perhaps it accepts no PAIR peer)$/;
    connecting(await bound(publisher));
    expect(await (await ends.next()).events.take()).toMatch(refusal);
    const { address } = await listening();
    connect(publisher, address);
    expect(await (await ends.next()).events.take()).toMatch(refusal);
  });
});
