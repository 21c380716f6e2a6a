/** Town: the programs at all places, and what each of them should know. */
import type { Random } from "plexo/testing";
import { Stopwatch } from "../../services/interop/scenes/stopwatch.ts";
import { freePort } from "../../support/free-port.ts";
import { networks, type Place, places } from "./plan.ts";
import { differenceOf, Program } from "./program.ts";

/** How often the programs are asked what they know. */
const lookMs = 50;

export class Town implements AsyncDisposable {
  readonly programs = new Map<Place, Program>();
  readonly #urls: ReadonlyMap<Place, readonly string[]>;
  readonly #random: Random;
  readonly #fault: (message: string) => void;
  #startedCount = 0;

  private constructor(
    urls: ReadonlyMap<Place, readonly string[]>,
    random: Random,
    fault: (message: string) => void,
  ) {
    this.#urls = urls;
    this.#random = random;
    this.#fault = fault;
  }

  /** @param fault Called with what a program finds wrong. */
  static async open(random: Random, fault: (message: string) => void): Promise<Town> {
    return new Town(await urlsOfAll(), random, fault);
  }

  get empty(): readonly Place[] {
    return places.filter((place) => !this.programs.has(place));
  }

  async start(place: Place): Promise<Program> {
    const name = `${place}#${++this.#startedCount}`;
    const settings = { name, urls: this.#urls.get(place) ?? [], seed: this.#random.uint32() };
    const program = new Program(settings, this.#fault);
    this.programs.set(place, program);
    await program.listening();
    return program;
  }

  async kill(place: Place): Promise<void> {
    const program = this.#remove(place);
    await program.kill();
  }

  /** Resolves when the program has ended by itself. */
  async close(place: Place): Promise<void> {
    const program = this.#remove(place);
    await program.finish();
  }

  /** Lets everybody go on, and change nothing. */
  async rest(): Promise<void> {
    const programs = [...this.programs.values()];
    for (const program of programs) if (program.isStopped) program.goOn();
    await Promise.all(programs.map((program) => program.rest()));
  }

  /**
   * Resolves when everybody knows exactly what those keep whom they can hear.
   * @returns How long it took, without the waits for a CPU, and what was still wrong if that was too long.
   */
  async settled(msMax: number): Promise<{ readonly tookMs: number; readonly wrong: string }> {
    const processIds = [...this.programs.values()].flatMap(({ processId }) => processId ?? []);
    const stopwatch = new Stopwatch(processIds);
    for (;;) {
      const tookMs = stopwatch.parallelMs();
      const wrong = await this.#wrong();
      if (wrong === "" || tookMs > msMax) return { tookMs, wrong };
      await new Promise((resolve) => setTimeout(resolve, lookMs));
    }
  }

  async #wrong(): Promise<string> {
    const shown = new Map(
      await Promise.all(
        [...this.programs]
          .filter(([, { isStopped }]) => !isStopped)
          .map(async ([place, program]) => [place, await program.show()] as const),
      ),
    );
    const wrong: string[] = [];
    for (const [place, { living }] of shown) {
      const wanted = this.#reachedBy(place).flatMap((other) => shown.get(other)?.kept ?? []);
      const difference = differenceOf(living, wanted);
      if (difference !== "") wrong.push(`${this.programs.get(place)?.name} ${difference}`);
    }
    return wrong.join("; ");
  }

  /** All places whose programs this one hears, itself included. */
  #reachedBy(start: Place): readonly Place[] {
    const reached = new Set<Place>([start]);
    for (const place of reached) {
      for (const network of Object.values(networks)) {
        const members: readonly Place[] = network.places;
        if (!members.includes(place)) continue;
        for (const other of members)
          if (this.programs.get(other)?.isStopped === false) reached.add(other);
      }
    }
    return [...reached];
  }

  isBridge(place: Place): boolean {
    return (this.#urls.get(place)?.length ?? 0) > 1;
  }

  #remove(place: Place): Program {
    const program = this.programs.get(place);
    if (program === undefined) throw new Error(`nobody is at ${place}`);
    this.programs.delete(place);
    return program;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const program of this.programs.values()) await program[Symbol.asyncDispose]();
  }
}

/** The URLs of each place, one for each of its networks. */
async function urlsOfAll(): Promise<ReadonlyMap<Place, readonly string[]>> {
  const urls = new Map<Place, string[]>(places.map((place) => [place, []]));
  for (const { transport, places: members } of Object.values(networks)) {
    const addresses = new Map<Place, string>();
    for (const place of members) addresses.set(place, `127.0.0.1:${await freePort()}`);
    const [first] = addresses.values();
    const group = `239.255.0.0/16:${await freePort()}`;
    for (const [index, place] of members.entries()) {
      const own = addresses.get(place);
      const others = [...addresses.values()].filter((address) => address !== own);
      const url = {
        pubsub: `pubsub://${own}?peers=${others.join(",")}`,
        multicast: `multicast://${group}?interface=127.0.0.1`,
        pair: `pair://${first}${index === 0 ? "?bind" : ""}`,
      }[transport];
      urls.get(place)?.push(url);
    }
  }
  return urls;
}
