/** Who gets the one seat, and when: links over real sockets, and a clock that the tests move. */
import { setImmediate as nextTurn } from "node:timers/promises";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { PairLink } from "../../../../src/ganglion/pair/link.ts";
import { PeerSlot } from "../../../../src/ganglion/pair/peer-slot.ts";
import type { Connection } from "../../../../src/io/connection.ts";
import { type Listener, listen } from "../../../../src/io/listener.ts";
import { TopicNumbering } from "../../../../src/protocol/compact/topic.ts";
import { encodeCommand } from "../../../../src/protocol/zmtp/command.ts";
import { encodeMetadata } from "../../../../src/protocol/zmtp/metadata.ts";
import { until } from "../../../../src/testing/until.ts";
import type { Wait } from "../../../../src/util/waiting/wait.ts";
import { WirePeer } from "../../../support/zmtp/endpoints.ts";
import { Mailbox } from "../../../support/zmtp/mailbox.ts";
import { ManualClock } from "../../../support/zmtp/manual-clock.ts";
import { greeting31, hexOf, readyPair, textHex } from "../../../support/zmtp/recorder.ts";

const ping = "04070450494e470000";
const pong = "040504504f4e47";
/** A message that is no envelope; here it is enough that it is none. */
const message = "000155";
const taken = "this pair has a peer already, and can have only one";

let clock: ManualClock;
let listener: Listener;
let peers: WirePeer[];
let linkCount: number;
/** What the seat tells its owner, one line each. */
let lines: Mailbox<string>;
let knocks: Mailbox<PairLink>;
let messages: Mailbox<string>;

beforeEach(async () => {
  clock = new ManualClock();
  peers = [];
  linkCount = 0;
  lines = new Mailbox();
  knocks = new Mailbox();
  messages = new Mailbox();
  const seat = new PeerSlot(
    {
      activated: ({ remote }) => lines.put(`${remote} sits`),
      vacated: () => lines.put("nobody sits"),
      replaced: ({ remote }) => lines.put(`${remote} is replaced`),
      refused: ({ remote }, why) => lines.put(`${remote} is refused: ${why}`),
    },
    10_000,
    clock,
  );
  const accept = (connection: Connection): PairLink => {
    linkCount += 1;
    const link: PairLink = new PairLink(connection, {
      admissionRequested: () => {
        seat.request(link);
        knocks.put(link);
      },
      ready: () => seat.activate(link),
      writable: () => {},
      arrived: (): Wait => undefined,
      arrivedCompact: (): Wait => undefined,
      numberTopic: () => new TopicNumbering().add(Uint8Array.of(97), undefined),
      malformed: () => messages.put("message"),
      closed: () => {
        seat.remove(link);
        linkCount -= 1;
      },
    });
    return link;
  };
  const options = { socketType: "PAIR", admission: "by owner" } as const;
  const anyPort = { host: "127.0.0.1", port: 0 };
  listener = await listen(anyPort, options, { accept, failed: () => {} }, clock);
});

afterEach(async () => {
  void listener.close();
  for (const peer of peers) peer.socket.destroy();
  await until("all links are gone", () => linkCount === 0);
  await until("no timer is left", () => clock.timerCount === 0);
});

/** A bare socket that has sent its greeting, and then `ready`; all of it has been looked at. */
async function newcomer(ready = "", greeting = greeting31): Promise<WirePeer> {
  const peer = await WirePeer.connect(listener.address);
  peers.push(peer);
  peer.send(greeting);
  await peer.receive(greeting31.length / 2);
  await knocks.take();
  if (ready !== "") {
    peer.send(ready);
    await knocks.take();
  }
  return peer;
}

/** The first, which is let in at once. */
async function holder(greeting = greeting31): Promise<WirePeer> {
  const peer = await newcomer("", greeting);
  await receiveReady(peer);
  return peer;
}

/** The first, with its handshake done. */
async function sitter(ready = readyPair, greeting = greeting31): Promise<WirePeer> {
  const peer = await holder(greeting);
  peer.send(ready);
  expect(await told()).toEqual([`${nameOf(peer)} sits`]);
  return peer;
}

async function receiveReady(peer: WirePeer): Promise<void> {
  expect(await peer.receive(readyPair.length / 2)).toBe(readyPair);
}

/** What the seat tells next, so many lines. */
async function told(count = 1): Promise<string[]> {
  const next: string[] = [];
  while (next.length < count) next.push(await lines.take());
  return next;
}

/** The seat tells nothing, and nothing is sent to `peer`. */
async function nothingHappensTo(peer: WirePeer): Promise<void> {
  for (let turn = 0; turn < 5; turn++) await nextTurn();
  expect([lines.left, peer.rest]).toEqual([[], ""]);
}

function nameOf(peer: WirePeer): string {
  return `127.0.0.1:${peer.socket.localPort}`;
}

function readyOf(instanceId: string): string {
  return hexOf(encodeCommand("READY", encodeMetadata("PAIR", { version: "1", instanceId })));
}

describe("while the seat is free", () => {
  test("READY is sent to a peer that has not sent its own, and may wait for it", async () => {
    const peer = await holder();
    await nothingHappensTo(peer);
    peer.send(readyPair);
    expect(await told()).toEqual([`${nameOf(peer)} sits`]);
  });

  test("the first peer let in holds it, and others are refused when its handshake is over", async () => {
    const early = await holder();
    const late = await newcomer(readyPair);
    await nothingHappensTo(late);
    early.send(readyPair);
    expect(await told(2)).toEqual([
      `${nameOf(early)} sits`,
      `${nameOf(late)} is refused: ${taken}`,
    ]);
    await late.ended;
    expect(late.rest).toBe("");
  });
});

describe("the peer that has the seat", () => {
  test("is sent a PING, and keeps the seat by its answer: the newcomer is refused at once", async () => {
    const alive = await sitter();
    const surplus = await newcomer(readyPair + message);
    expect(await alive.receive(ping.length / 2)).toBe(ping);
    await nothingHappensTo(surplus);
    alive.send(pong);
    expect(await told()).toEqual([`${nameOf(surplus)} is refused: ${taken}`]);
    await surplus.ended;
    expect([surplus.rest, messages.left]).toEqual(["", []]);
  });

  test("is asked only once for any number of newcomers, and its answer refuses them all", async () => {
    const alive = await sitter();
    const surplus: WirePeer[] = [];
    for (let count = 0; count < 5; count++) surplus.push(await newcomer(readyPair));
    expect(await alive.receive(ping.length / 2)).toBe(ping);
    await nothingHappensTo(alive);
    alive.send(pong);
    expect(await told(5)).toEqual(surplus.map((peer) => `${nameOf(peer)} is refused: ${taken}`));
    const next = await newcomer(readyPair);
    expect(await alive.receive(ping.length / 2)).toBe(ping);
    alive.send(pong);
    expect(await told()).toEqual([`${nameOf(next)} is refused: ${taken}`]);
  });

  test("loses it after ten seconds of silence, and messages of the newcomer are not lost", async () => {
    const mute = await sitter();
    const next = await newcomer(readyPair + message);
    clock.advance(9_999);
    await nothingHappensTo(next);
    clock.advance(1);
    expect(await told(3)).toEqual([
      "nobody sits",
      `${nameOf(mute)} is replaced`,
      `${nameOf(next)} sits`,
    ]);
    await mute.ended;
    await receiveReady(next);
    expect(await messages.take()).toBe("message");
  });

  test("does not lose it to a passive peer, however long it is silent", async () => {
    await sitter();
    const identity = { version: "1", instanceId: "0123456789abcdef", watches: "messages" } as const;
    const tool = await newcomer(hexOf(encodeCommand("READY", encodeMetadata("PAIR", identity))));
    const name = nameOf(tool);
    clock.advance(10_000);
    expect(await told()).toEqual([`${name} is refused: ${taken}`]);
  });

  test("keeps it by sending anything, even part of a message", async () => {
    const busy = await sitter();
    const surplus = await newcomer(readyPair);
    await busy.receive(ping.length / 2);
    clock.advance(8_500);
    await nothingHappensTo(surplus);
    busy.send(message.slice(0, 4));
    await nothingHappensTo(surplus);
    clock.advance(1_000);
    expect(await told()).toEqual([`${nameOf(surplus)} is refused: ${taken}`]);
  });

  test("keeps it if something has arrived in time, even if it was not read yet", async () => {
    const busy = await sitter();
    const surplus = await newcomer(readyPair);
    await new Promise<void>((resolve) => {
      // In the loop's turn to timers, which comes before the one to what has arrived.
      setTimeout(() => {
        busy.send(message);
        clock.advance(10_000);
        resolve();
      });
    });
    expect(await told()).toEqual([`${nameOf(surplus)} is refused: ${taken}`]);
  });

  test("loses it after that time even if no newcomer waits so long", async () => {
    const mute = await sitter();
    const impatient = await newcomer(readyPair);
    clock.advance(9_000);
    impatient.socket.destroy();
    await until("it is gone", () => linkCount === 1);
    const next = await newcomer(readyPair);
    clock.advance(1_000);
    expect(await told(3)).toEqual([
      "nobody sits",
      `${nameOf(mute)} is replaced`,
      `${nameOf(next)} sits`,
    ]);
  });

  test("RFC 23 has no PING: a peer of that revision is not asked, and keeps it", async () => {
    const old = await sitter(readyPair, greeting31.replace("7f0301", "7f0300"));
    const surplus = await newcomer(readyPair);
    expect(await told()).toEqual([`${nameOf(surplus)} is refused: ${taken}`]);
    await nothingHappensTo(old);
  });

  test("leaves it to the newcomer when it is gone", async () => {
    const leaving = await sitter();
    const next = await newcomer(readyPair);
    leaving.socket.destroy();
    expect(await told(2)).toEqual(["nobody sits", `${nameOf(next)} sits`]);
    await receiveReady(next);
  });

  test("is replaced at once by the same plexo peer on a new connection, alive or not", async () => {
    const before = await sitter(readyOf("plexus.pair"));
    const anew = await newcomer();
    before.send(message);
    expect(await messages.take()).toBe("message");
    anew.send(readyOf("another.pair"));
    expect(await told(3)).toEqual([
      "nobody sits",
      `${nameOf(before)} is replaced`,
      `${nameOf(anew)} sits`,
    ]);
    await before.ended;
  });

  test("is not replaced by a different plexo peer, which is told why", async () => {
    const before = await sitter(readyOf("plexus.pair"));
    const other = await newcomer(readyOf("plexus.other"));
    before.send(pong);
    expect(await told()).toEqual([`${nameOf(other)} is refused: ${taken}`]);
    await other.ended;
    expect(other.rest).toContain(textHex("ERROR") + "33" + textHex(taken.replaceAll(" ", "_")));
  });
});

describe("a newcomer that waits for READY", () => {
  test("gets it if the peer in the seat is silent, and then has the seat", async () => {
    const mute = await sitter();
    const waiting = await newcomer();
    clock.advance(10_000);
    expect(await told(2)).toEqual(["nobody sits", `${nameOf(mute)} is replaced`]);
    await receiveReady(waiting);
    waiting.send(readyPair);
    expect(await told()).toEqual([`${nameOf(waiting)} sits`]);
  });

  test("is refused after a second if that peer is alive", async () => {
    const alive = await sitter();
    const waiting = await newcomer();
    alive.send(pong);
    await nothingHappensTo(waiting);
    clock.advance(999);
    await nothingHappensTo(waiting);
    clock.advance(1);
    expect(await told()).toEqual([`${nameOf(waiting)} is refused: ${taken}`]);
  });

  test("comes after a newcomer whose READY has arrived, even if it was there earlier", async () => {
    const mute = await sitter();
    const waiting = await newcomer();
    const complete = await newcomer(readyPair);
    mute.socket.destroy();
    expect(await told(2)).toEqual(["nobody sits", `${nameOf(complete)} sits`]);
    await nothingHappensTo(waiting);
    clock.advance(1_000);
    expect(await told()).toEqual([`${nameOf(waiting)} is refused: ${taken}`]);
  });
});

describe("a peer that was let in, but does not complete its handshake", () => {
  const slow = "its handshake was not over after 1000 ms, while another peer waited";

  test("gives way after a second to a peer whose READY has arrived", async () => {
    const first = await holder();
    clock.advance(400);
    const mute = await newcomer();
    const complete = await newcomer(readyPair);
    clock.advance(599);
    await nothingHappensTo(complete);
    clock.advance(1);
    expect(await told(2)).toEqual([
      `${nameOf(first)} is refused: ${slow}`,
      `${nameOf(complete)} sits`,
    ]);
    await first.ended;
    clock.advance(1_000);
    expect(await told()).toEqual([`${nameOf(mute)} is refused: ${taken}`]);
  });

  test("gives way at once if it already had its second", async () => {
    const first = await holder();
    clock.advance(1_000);
    const next = await newcomer(readyPair);
    expect(await told(2)).toEqual([`${nameOf(first)} is refused: ${slow}`, `${nameOf(next)} sits`]);
  });

  test("also has its second if others were waiting before it was let in", async () => {
    const mute = await sitter();
    const first = await newcomer();
    const second = await newcomer();
    clock.advance(10_000);
    expect(await told(2)).toEqual(["nobody sits", `${nameOf(mute)} is replaced`]);
    await receiveReady(first);
    clock.advance(999);
    second.send(readyPair);
    await knocks.take();
    await nothingHappensTo(second);
    clock.advance(1);
    expect(await told(2)).toEqual([
      `${nameOf(first)} is refused: ${slow}`,
      `${nameOf(second)} sits`,
    ]);
  });

  test("does not give way to a peer that has not sent READY either", async () => {
    const first = await holder();
    const other = await newcomer();
    clock.advance(29_999);
    await nothingHappensTo(other);
    expect(first.socket.readableEnded).toBe(false);
  });

  test("gives way when its time is over, or it is gone", async () => {
    const first = await holder();
    clock.advance(1);
    const second = await newcomer();
    clock.advance(1);
    const third = await newcomer();
    clock.advance(29_998);
    await first.ended;
    await receiveReady(second);
    second.socket.destroy();
    await receiveReady(third);
    expect(lines.left).toEqual([]);
  });
});
