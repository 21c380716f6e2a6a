/** Networks on loopback for the request/reply tests, and what these tests share. */
import { once } from "node:events";
import { createServer } from "node:net";
import {
  type Ganglion,
  Namespace,
  Neuron,
  NoAnswerError,
  openGanglion,
  type Plexus,
  type PlexusOptions,
  Question,
  type RequestStats,
} from "plexo";
import { CustomGanglion } from "plexo/custom";
import { jsonCodec } from "plexo/json";
import { until } from "../../../src/testing/until.ts";
import { freePort } from "../free-port.ts";
import { openPlexus } from "../joined.ts";
import { oneCurve } from "../one-curve.ts";

export const shop: Namespace = new Namespace("dev.shop");
export const Charge: Neuron = new Neuron("Charge", shop, jsonCodec());
export const Receipt: Neuron = new Neuron("Receipt", shop, jsonCodec());
export const Pay: Question = new Question(Charge, Receipt);

/** A timeout that only a bug reaches, also on a loaded machine. */
export const patient = { timeoutMs: 30_000 } as const;

export const transports = ["pair", "pub/sub", "multicast", "custom"] as const;
/** The transports that join more than two peers. */
export const sharedTransports = ["pub/sub", "multicast", "custom"] as const;
export type Transport = (typeof transports)[number] | "pair with CURVE" | "pub/sub with CURVE";

/** Opens the ganglion in one slot of a network. A slot can be used again after its ganglion closes. */
export type Network = (slot: number) => Promise<Ganglion>;

export async function createNetwork(transport: Transport, size = 2): Promise<Network> {
  if (transport === "custom") return new Bus().open;
  if (transport === "multicast") {
    const url = `multicast://239.255.0.0/16:${await freePort()}?interface=127.0.0.1`;
    return () => openGanglion(url);
  }
  const security = transport.endsWith("CURVE") ? { curve: await oneCurve() } : {};
  const options = { retryMinMs: 10, retryMaxMs: 100, ...security };
  const addresses = await freeAddresses(size);
  return (slot) => {
    const peers = addresses.filter((_, index) => index !== slot).join(",");
    const url = transport.startsWith("pair")
      ? `pair://${addresses[0]}${slot === 0 ? "?bind" : ""}`
      : `pubsub://${addresses[slot]}?peers=${peers}`;
    return openGanglion(url, options);
  };
}

/** A medium for custom ganglia that passes each message to all others. */
export class Bus {
  /** Every message that was sent. */
  readonly log: Uint8Array[] = [];
  readonly #members = new Set<CustomGanglion>();
  #held: (() => void)[] | undefined;

  readonly open = (): Promise<Ganglion> => {
    const ganglion: CustomGanglion = new CustomGanglion({
      send: (message) => this.#send(ganglion, message),
      close: () => void this.#members.delete(ganglion),
    });
    this.#members.add(ganglion);
    return Promise.resolve(ganglion);
  };

  /** Delays all messages until `release`. */
  hold(): void {
    this.#held = [];
  }

  release(): void {
    for (const deliver of this.#held ?? []) setImmediate(deliver);
    this.#held = undefined;
  }

  #send(sender: CustomGanglion, message: Uint8Array): void {
    this.log.push(message);
    const deliver = (): void => {
      for (const member of this.#members) if (member !== sender) void member.receive(message);
    };
    if (this.#held === undefined) setImmediate(deliver);
    else this.#held.push(deliver);
  }
}

export async function freeAddresses(count: number): Promise<string[]> {
  const addresses = new Set<string>();
  while (addresses.size < count) {
    const port = await freePort();
    const server = createServer().listen(port, "127.0.0.1");
    try {
      await once(server, "listening");
    } catch {
      continue;
    }
    await once(server.close(), "close");
    addresses.add(`127.0.0.1:${port}`);
  }
  return [...addresses];
}

/** A plexus that does not print its incidents. */
export function quietPlexus(ganglia: readonly Ganglion[], options: PlexusOptions = {}): Plexus {
  const plexus = openPlexus({ ganglia, ...options });
  plexus.on("incident", () => {});
  return plexus;
}

/** Opens `count` plexuses in a new network. */
export async function openPlexuses(
  transport: Transport,
  count = 2,
  options: PlexusOptions = {},
): Promise<Plexus[]> {
  const open = await createNetwork(transport, count);
  const ganglia = await Promise.all(range(count).map(open));
  return ganglia.map((ganglion) => quietPlexus([ganglion], options));
}

export async function openBridge(ganglia: readonly Ganglion[]): Promise<Plexus> {
  const bridge = quietPlexus(ganglia);
  await bridge.adapt("dev.shop.>");
  return bridge;
}

interface Chain {
  readonly requester: Plexus;
  readonly responder: Plexus;
  readonly bridges: readonly Plexus[];
  readonly startBridge: (index: number) => Promise<Plexus>;
}

/** A requester and a responder, with a bridge between each two transports, as in "pair + custom". */
export async function openChain(names: string): Promise<Chain> {
  const chain = names.split(" + ") as Transport[];
  const networks = await Promise.all(chain.map((transport) => createNetwork(transport)));
  const requester = quietPlexus([await networks[0](0)]);
  const startBridge = async (index: number) =>
    openBridge([await networks[index](1), await networks[index + 1](0)]);
  const bridges = await Promise.all(range(chain.length - 1).map(startBridge));
  const responder = quietPlexus([await networks.at(-1)(1)]);
  return { requester, responder, bridges, startBridge };
}

/** Sends `"probe"` requests until `count` responders reply. Handlers must reply to these at once. */
export async function discover(requester: Plexus, count = 1, question = Pay): Promise<void> {
  const endsMs = Date.now() + patient.timeoutMs;
  // A probe that is sent before its responder is known may get no reply.
  for (let timeoutMs = 1_000; ; timeoutMs += 100) {
    const replies = await collect(requester.askAll(question, "probe", { timeoutMs })).catch(
      (error) => {
        if (error instanceof NoAnswerError) return [];
        throw error;
      },
    );
    const senders = new Set(replies.flatMap(({ sender, error }) => (error ? [] : sender)));
    if (senders.size === count) return;
    if (Date.now() > endsMs) throw new Error(`${senders.size} of ${count} responders have replied`);
    await new Promise((resolve) => setTimeout(resolve, 20));
  }
}

/** Wraps a handler so that it does not see the requests of `discover`. */
export function probed<Rest extends unknown[]>(
  handler: (request: never, ...rest: Rest) => unknown,
): (request: unknown, ...rest: Rest) => unknown {
  return (request, ...rest) => (request === "probe" ? request : handler(request as never, ...rest));
}

export async function collect<T>(values: AsyncIterable<T>): Promise<T[]> {
  const all: T[] = [];
  for await (const value of values) all.push(value);
  return all;
}

export function range(count: number): number[] {
  return Array.from({ length: count }, (_, index) => index);
}

export function statsOf(plexus: Plexus): RequestStats {
  const stats = plexus.stats().requests?.[Charge.name];
  if (stats === undefined) throw new Error(`${plexus.name} has no counts of ${Charge.name}`);
  return stats;
}

/** Resolves with a count once it is above 0 and has not changed for 100 ms. */
export async function plateauOf(count: () => number): Promise<number> {
  await until("the count is above 0", () => count() > 0);
  for (let last = 0; ; ) {
    if (count() === last) return last;
    last = count();
    await new Promise((resolve) => setTimeout(resolve, 100));
  }
}

/** Blocks the event loop, as a breakpoint does. */
export function block(timeMs: number): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, timeMs);
}
