/**
 * Scene: a ganglion under attack, honest peers ("friends") of it, and bare sockets for hostile peers.
 */
import assert from "node:assert/strict";
import { connect, type Socket } from "node:net";
import { stringCodec } from "../../../src/codec/string.ts";
import { Namespace } from "../../../src/core/namespace.ts";
import { Neuron } from "../../../src/core/neuron.ts";
import type { QueueOptions } from "../../../src/core/queue.ts";
import { PairGanglion, type StreamOptions } from "../../../src/ganglion/pair/index.ts";
import { PubSubGanglion } from "../../../src/ganglion/pubsub/index.ts";
import type { StreamAddress } from "../../../src/io/address.ts";
import { turn, until } from "../../../src/testing/until.ts";
import { type IncidentLog, incidentsOf } from "../../support/pairs.ts";
import { needs } from "../../support/platform.ts";
import { SocketFolder } from "../../support/socket-folder.ts";
import { WireListener, WirePeer } from "../../support/zmtp/endpoints.ts";
import { greeting31 } from "../../support/zmtp/recorder.ts";
import { ready } from "./frames.ts";

export const Text: Neuron<string> = new Neuron(
  "Text",
  new Namespace("dev.plexo.test"),
  stringCodec,
);

export type Kind = "pair" | "pubsub";
export type Node = PairGanglion | PubSubGanglion;
export type Options = StreamOptions & {
  readonly queue?: QueueOptions;
  readonly queueBytesTotalMax?: number;
  readonly subscribersMax?: number;
  readonly subscriptionsMax?: number;
};

const anyPort = { host: "127.0.0.1", port: 0 };
const prompt = { retryMinMs: 1, retryMaxMs: 20, lingerMs: 500 };

/** Every kind of listener. */
export const listeners: readonly (readonly [string, Kind, "tcp" | "ipc"])[] = [
  ["a pair over TCP", "pair", "tcp"],
  ["a pair at a path", "pair", "ipc"],
  ["a publisher over TCP", "pubsub", "tcp"],
  ["a publisher at a path", "pubsub", "ipc"],
];

/** Closes everything that a test has opened, in reverse order. */
export class Stage {
  readonly #opened: { close(): unknown }[] = [];

  keep<C extends { close(): unknown }>(opened: C): C {
    this.#opened.push(opened);
    return opened;
  }

  async close(): Promise<void> {
    for (const each of this.#opened.splice(0).reverse()) await each.close();
  }

  /** An unused address to listen at. */
  place(over: "tcp" | "ipc"): StreamAddress {
    if (over === "tcp") return anyPort;
    needs("Unix-domain sockets");
    const folder = new SocketFolder();
    this.keep({ close: () => folder.remove() });
    return folder.at("x.sock");
  }

  /** Opens a listener without a protocol, to which a ganglion can connect. */
  async wireListener(): Promise<{ wire: WireListener; address: StreamAddress }> {
    const wire = this.keep(new WireListener());
    return { wire, address: await wire.listen() };
  }
}

export class Scene {
  /** The ganglion that listens. */
  readonly victim: Node;
  readonly incidents: IncidentLog;
  readonly kind: Kind;
  readonly #stage: Stage;
  #sentCount = 0;

  private constructor(stage: Stage, kind: Kind, victim: Node) {
    this.#stage = stage;
    this.kind = kind;
    this.victim = stage.keep(victim);
    this.incidents = incidentsOf(victim);
  }

  static async listening(
    stage: Stage,
    kind: Kind,
    over: "tcp" | "ipc" = "tcp",
    options: Options = {},
  ): Promise<Scene> {
    const all = { ...prompt, ...options, bind: stage.place(over) };
    const victim = kind === "pair" ? new PairGanglion(all) : new PubSubGanglion(all);
    await victim.opened;
    return new Scene(stage, kind, victim);
  }

  get address(): StreamAddress {
    if (this.victim.address === undefined) throw new Error("it listens nowhere");
    return this.victim.address;
  }

  /** The socket type that a peer needs: `PAIR` or `SUB`. */
  get socketType(): string {
    return this.kind === "pair" ? "PAIR" : "SUB";
  }

  /**
   * Connects an honest plexo peer. Resolves when the victim's messages reach it.
   * @param via The address to connect to. Default: the victim's.
   */
  async friend(options: Options = {}, via: StreamAddress = this.address): Promise<Friend> {
    const friend = this.#stage.keep(new Friend(this, { ...prompt, ...options }, via));
    await friend.served();
    return friend;
  }

  /** Opens a connected socket that has sent nothing. */
  async hostile(): Promise<WirePeer> {
    const peer = await WirePeer.connect(this.address);
    this.#stage.keep({ close: () => peer.socket.destroy() });
    return peer;
  }

  /**
   * Opens a socket that has completed the handshake, and received `greeting31` and the victim's READY.
   */
  async inTraffic(readyFrame: string = ready(this.socketType)): Promise<WirePeer> {
    const peer = await this.hostile();
    peer.send(greeting31 + readyFrame);
    await receiveHandshake(peer);
    return peer;
  }

  /** Opens `count` connected sockets that send nothing. */
  async crowd(count: number): Promise<Socket[]> {
    const sockets: Socket[] = [];
    while (sockets.length < count) {
      const batch = Math.min(100, count - sockets.length);
      const come = await Promise.all(Array.from({ length: batch }, () => this.#connect()));
      // At a path, the system refuses connections while too many wait for the listener.
      sockets.push(...come.filter((socket) => !socket.destroyed));
      await turn();
    }
    return sockets;
  }

  async #connect(): Promise<Socket> {
    const socket = connect({ ...this.address, allowHalfOpen: true });
    this.#stage.keep({ close: () => socket.destroy() });
    socket.on("error", () => {}).resume();
    await new Promise<void>((resolve) => {
      socket.once("connect", resolve);
      socket.once("close", () => resolve());
    });
    return socket;
  }

  /** Returns a text that was not sent before. */
  newText(): string {
    this.#sentCount += 1;
    return `text ${this.#sentCount}`;
  }
}

export class Friend {
  readonly node: Node;
  readonly incidents: IncidentLog;
  readonly texts: string[] = [];
  readonly #scene: Scene;

  constructor(scene: Scene, options: Options, via: StreamAddress) {
    this.#scene = scene;
    this.node =
      scene.kind === "pair"
        ? new PairGanglion({ ...options, connect: via })
        : new PubSubGanglion({ ...options, peers: [via] });
    this.incidents = incidentsOf(this.node);
    this.node.react(Text, (text) => void this.texts.push(text));
  }

  /** Resolves when messages from the victim reach this friend. */
  async served(): Promise<void> {
    await until("it is connected", () => this.node.peerCount === 1);
    await this.node.react(Text, () => {}).ready;
  }

  /**
   * Expects that all messages from the victim arrive here in order, and with a pair also in the other
   * direction.
   */
  async exchange(count = 20): Promise<void> {
    const { victim, kind } = this.#scene;
    const sent = Array.from({ length: count }, () => this.#scene.newText());
    const before = this.texts.length;
    for (const text of sent) await victim.transmit(Text, text);
    await until("the friend has got all", () => this.texts.length >= before + count);
    assert.deepEqual(this.texts.slice(before), sent);
    if (kind === "pair") await this.#reply(sent);
  }

  async close(): Promise<void> {
    await this.node.close();
  }

  async #reply(texts: readonly string[]): Promise<void> {
    const arrived: string[] = [];
    const subscription = this.#scene.victim.react(Text, (text) => void arrived.push(text));
    for (const text of texts) await this.node.transmit(Text, text);
    await until("the victim has got all", () => arrived.length >= texts.length);
    assert.deepEqual(arrived, texts);
    subscription.unsubscribe();
  }
}

/** Receives the greeting and READY of the other end. */
export async function receiveHandshake(peer: WirePeer): Promise<void> {
  await peer.receive(greeting31.length / 2);
  const head = await peer.receive(2);
  await peer.receive(Number.parseInt(head.slice(2), 16));
}

/** The number of open sockets of this process. */
export function socketCount(): number {
  return process.getActiveResourcesInfo().filter((name) => /^(TCPSocket|Pipe)Wrap$/.test(name))
    .length;
}

/** Whether the other end has closed the connection. */
export function isOver(socket: Socket): boolean {
  return socket.readableEnded || socket.destroyed;
}
