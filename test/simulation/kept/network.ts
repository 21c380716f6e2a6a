/** Networks that the simulated programs share, with delays, losses and cuts. */
import type { Channel } from "../../../src/protocol/kept/channel.ts";
import type { KeptMessage } from "../../../src/protocol/kept/control-messages.ts";
import type { Program } from "./program.ts";
import type { World } from "./world.ts";

/**
 * - `tcp`: everybody is connected with everybody; nothing is lost or overtaken while connected.
 * - `multicast`: all hear what is said; messages can be lost, and overtake each other.
 * - `blind`: the same, and nobody knows who is there, as on NATS.
 */
export type NetworkKind = "tcp" | "multicast" | "blind";

/** A message in the usual way. */
export interface Message {
  readonly sender: string;
  readonly sequence: number;
  readonly key: string;
  readonly value: number;
  readonly version: number | undefined;
  /** Who has had it, and passes it over when it comes again. */
  readonly reached: Set<Program>;
}

/** What a program sends by a network. */
export type Packet =
  | { readonly kind: "message"; readonly message: Message }
  | { readonly kind: "talk"; readonly talk: KeptMessage; readonly from: string };

/** A program learns so late that another is silent. */
const silenceMsMax = 5_000;
/** A new peer is known so soon. */
const noticeMsMax = 20;
const openingMsMax = 600;

export class Port implements Channel {
  readonly network: Network;
  readonly program: Program;
  /** Whom this program takes for connected. */
  readonly known = new Set<string>();
  isOpening = false;
  isCut = false;
  /** When the last packet to each program arrives, so that none overtakes it. */
  readonly lastMs = new Map<Port, number>();
  /** What has come while nothing is read. */
  #unread: Packet[] | undefined;

  constructor(network: Network, program: Program) {
    this.network = network;
    this.program = program;
  }

  get name(): string {
    return this.program.id;
  }

  get peers(): ReadonlySet<string> | undefined {
    return this.network.kind === "blind" ? undefined : this.known;
  }

  get isShared(): boolean {
    return this.network.kind !== "tcp";
  }

  get isBroadcastOnly(): boolean {
    return this.network.kind === "multicast";
  }

  get isDirected(): boolean {
    return this.network.kind === "blind";
  }

  get isPaused(): boolean {
    return this.#unread !== undefined;
  }

  carries(): boolean {
    return true;
  }

  /** Reads nothing until `release`. */
  hold(): void {
    this.#unread ??= [];
  }

  release(): void {
    const unread = this.#unread ?? [];
    this.#unread = undefined;
    for (const packet of unread) this.program.arrive(packet, this);
  }

  arrive(packet: Packet): void {
    if (this.#unread !== undefined) this.#unread.push(packet);
    else this.program.arrive(packet, this);
  }
}

export class Network {
  readonly kind: NetworkKind;
  readonly ports = new Set<Port>();
  readonly #portsByName = new Map<string, Port>();
  /** The share of packets that are lost, unless this is TCP. */
  loss = 0;
  readonly #world: World;
  readonly #leftMs: number[] = [];

  constructor(kind: NetworkKind, world: World) {
    this.kind = kind;
    this.#world = world;
  }

  join(program: Program): Port {
    const port = new Port(this, program);
    this.ports.add(port);
    this.#portsByName.set(port.name, port);
    this.#tell(port, true, false);
    port.isOpening = true;
    // Whoever can know its peers has found them by then.
    const openingMs = this.#world.random.between(noticeMsMax, openingMsMax);
    this.#world.after(openingMs, () => {
      port.isOpening = false;
      program.peersChanged();
    });
    return port;
  }

  /** How many have left within this time. Who has missed that still tells them something. */
  leftWithin(timeMs: number): number {
    return this.#leftMs.filter((each) => each > this.#world.nowMs - timeMs).length;
  }

  leave(port: Port, isSudden: boolean): void {
    this.#leftMs.push(this.#world.nowMs);
    this.ports.delete(port);
    this.#portsByName.delete(port.name);
    this.#tell(port, false, isSudden);
  }

  cut(port: Port): void {
    if (port.isCut) return;
    port.isCut = true;
    this.#tell(port, false, true);
    // It learns it, too, after a while.
    this.#world.after(this.#world.random.between(0, silenceMsMax), () => {
      if (!port.isCut) return;
      port.known.clear();
      port.program.peersChanged();
    });
  }

  mend(port: Port): void {
    if (!port.isCut) return;
    port.isCut = false;
    this.#tell(port, true, false);
  }

  /** @param peer The only one who gets it; undefined for all. */
  send(packet: Packet, from: Port, peer: string | undefined): void {
    if (from.isCut || (from.isOpening && this.kind === "blind")) return;
    if (peer === undefined) for (const to of this.ports) this.#sendTo(to, packet, from);
    else {
      const to = this.#portsByName.get(peer);
      if (to !== undefined) this.#sendTo(to, packet, from);
    }
  }

  #sendTo(to: Port, packet: Packet, from: Port): void {
    if (to === from || to.isCut) return;
    // It would be passed over.
    if (packet.kind === "message" && packet.message.reached.has(to.program)) return;
    const { random, nowMs } = this.#world;
    if (this.kind !== "tcp") {
      if (!random.chance(this.loss))
        this.#world.deliver(packet, to, nowMs + random.between(0.1, 20));
      return;
    }
    if (!from.known.has(to.name)) return;
    const atMs = Math.max(nowMs + random.between(0.1, 5), from.lastMs.get(to) ?? 0);
    from.lastMs.set(to, atMs);
    this.#world.deliver(packet, to, atMs);
  }

  /** The others learn of a change sooner or later: of a new peer soon, of a silent one after its time-out. */
  #tell(port: Port, isThere: boolean, isSudden: boolean): void {
    const { random } = this.#world;
    for (const other of this.ports) {
      if (other === port || other.isCut) continue;
      const delayMs = random.between(0, isSudden ? silenceMsMax : noticeMsMax);
      this.#world.after(delayMs, () => {
        this.#learn(other, port, isThere);
        if (isThere) this.#learn(port, other, true);
      });
    }
  }

  #learn(port: Port, other: Port, isThere: boolean): void {
    const isTrue = isThere === (this.ports.has(other) && !other.isCut && !port.isCut);
    if (!isTrue || port.known.has(other.name) === isThere) return;
    if (isThere) port.known.add(other.name);
    else port.known.delete(other.name);
    port.program.peersChanged();
  }
}
