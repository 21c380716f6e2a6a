/** Scene: the programs of one test that runs concurrently with others. */
import type { AnswerOptions, Ganglion, PlexusOptions, QuestionCall, ReactOptions } from "plexo";
import * as plexo from "plexo";
import { jsonCodec } from "plexo/json";
import type { Finding } from "plexo/network";
import type { TestContext } from "vitest";
import type * as z from "zod";
import { topic } from "./network.ts";

export const anyPort = "pubsub://127.0.0.1:0";

type Way = string | readonly [url: string, options: plexo.OpenOptions];
type Bound = Ganglion & { readonly address?: { readonly port: number } };

export class Scene {
  readonly #stops: (() => unknown)[] = [];

  /** @param context Concurrent tests need the `onTestFinished` of their own context. */
  constructor(context: TestContext) {
    context.onTestFinished(async () => {
      for (const stop of this.#stops.toReversed()) await stop();
    });
  }

  neuron(name: string, schema?: z.ZodType): plexo.Neuron {
    const codec = schema ? jsonCodec(schema) : jsonCodec();
    return new plexo.Neuron(name, new plexo.Namespace("dev.brewery"), codec);
  }

  async open(name: string, ways: readonly Way[], options: PlexusOptions = {}) {
    const { Plexus, openGanglion } = plexo;
    const ganglia: Bound[] = await Promise.all(
      ways.map((way) => (typeof way === "string" ? openGanglion(way) : openGanglion(...way))),
    );
    const plexus = new Plexus({ name, ganglia, ...options });
    plexus.on("incident", () => {});
    this.atEnd(() => plexus.close({ lingerMs: 0 }));
    const address = `127.0.0.1:${ganglia.find((each) => each.address)?.address?.port}`;
    return { plexus, ganglia, address, url: `pubsub://?peers=${address}` };
  }

  /** Calls `action` twenty times a second, ignoring its failures. Returns what stops that. */
  repeat(action: () => unknown): () => void {
    const call = async (): Promise<unknown> => await action();
    const timer = setInterval(() => void call().catch(() => {}), 50);
    const stop = (): void => clearInterval(timer);
    this.atEnd(stop);
    return stop;
  }

  atEnd(stop: () => unknown): void {
    this.#stops.push(stop);
  }

  /** `cellar` sends steadily to `office`. A test changes `send` and `react` to plant a failure. */
  async line(options: { sender?: plexo.OpenOptions; reactant?: ReactOptions } = {}) {
    const cellar = await this.open("cellar", [[anyPort, options.sender ?? {}]]);
    const office = await this.open("office", [cellar.url]);
    const Temperature = this.neuron("Temperature");
    const line = {
      send: (): unknown => cellar.plexus.transmit(Temperature, 11),
      react: (): unknown => undefined,
    };
    const subscription = office.plexus.react(Temperature, () => line.react(), options.reactant);
    const stop = this.repeat(() => line.send());
    await cellar.plexus.ready(topic);
    const urls = [cellar.url];
    return Object.assign(line, { cellar, office, Temperature, urls, subscription, stop });
  }

  /** `till` sends requests steadily to `store`. A test changes `handle` to plant a failure. */
  async shop(options: AnswerOptions = {}) {
    const store = await this.open("store", ["pair://127.0.0.1:0?bind"]);
    const url = `pair://${store.address}`;
    const till = await this.open("till", [url]);
    const question = new plexo.Question(this.neuron("Temperature"), this.neuron("Level"));
    const shop = {
      timeoutMs: 60_000,
      handle: (_value: unknown, _call: QuestionCall): unknown => 1,
    };
    const subscription = store.plexus.answer(question, (...args) => shop.handle(...args), options);
    this.repeat(() => till.plexus.ask(question, 0, { timeoutMs: shop.timeoutMs }));
    return Object.assign(shop, { urls: [url], subscription });
  }
}

export const never = (): Promise<never> => new Promise(() => {});

export function fail(): never {
  throw new Error("no paper");
}

/** Findings as "state cause: text". */
export function linesOfFindings(findings: readonly Finding[]): string[] {
  return findings.map(({ state, cause, text }) => `${state} ${cause}: ${text}`);
}

/** The same, followed by "(evidence) → remedy". */
export function detailsOf(findings: readonly Finding[]): string[] {
  return linesOfFindings(findings).map((line, index) => {
    return `${line} (${findings[index]?.evidence}) → ${findings[index]?.remedy}`;
  });
}
