/** Scene: the programs of one test that runs concurrently with others. */
import * as current from "plexo";
import { jsonCodec } from "plexo/json";
import { topic } from "./network.ts";

/** Concurrent tests need the `onTestFinished` of their context. */
export class Scene {
  readonly #stops = [];
  readonly #api;

  /** @param api The entry points `plexo` and `plexo/json` of the release that the programs use. */
  constructor({ onTestFinished }, api = { ...current, jsonCodec }) {
    this.#api = api;
    onTestFinished(async () => {
      for (const stop of this.#stops.toReversed()) await stop();
    });
  }

  neuron(name, schema) {
    const { Neuron, Namespace, jsonCodec: codec } = this.#api;
    return new Neuron(name, new Namespace("dev.brewery"), codec(schema));
  }

  question() {
    return new this.#api.Question(this.neuron("Temperature"), this.neuron("Level"));
  }

  /** @param ganglia Each a URL, or a URL with options. */
  async open(name, ganglia, options = {}) {
    const { Plexus, openGanglion } = this.#api;
    const opened = await Promise.all(ganglia.map((each) => openGanglion(...[each].flat())));
    await Promise.all(opened.map((each) => (each.name.includes(":0") ? each.opened : undefined)));
    const plexus = new Plexus({ name, ganglia: opened, ...options });
    plexus.on("incident", () => {});
    this.atEnd(() => plexus.close({ lingerMs: 0 }));
    const addresses = opened.flatMap(({ address }) => (address ? `127.0.0.1:${address.port}` : []));
    return {
      plexus,
      ganglia: opened,
      address: addresses[0],
      url: `pubsub://?peers=${addresses[0]}`,
    };
  }

  /** Calls `action` twenty times a second, ignoring its failures. Returns what stops that. */
  repeat(action) {
    const timer = setInterval(
      () =>
        Promise.resolve()
          .then(action)
          .catch(() => {}),
      50,
    );
    const stop = () => clearInterval(timer);
    this.atEnd(stop);
    return stop;
  }

  atEnd(stop) {
    this.#stops.push(stop);
  }

  /** `cellar` sends steadily to `office`. A test changes `send` and `react` to plant a failure. */
  async line({ sender = {}, reactant = {}, schema } = {}) {
    const cellar = await this.open("cellar", [[anyPort, sender]]);
    const office = await this.open("office", [cellar.url]);
    const Temperature = this.neuron("Temperature", schema);
    const line = {
      cellar,
      office,
      Temperature,
      urls: [cellar.url],
      send: () => cellar.plexus.transmit(Temperature, 11),
      react: () => {},
      subscription: office.plexus.react(Temperature, () => line.react(), reactant),
      stop: this.repeat(() => line.send()),
    };
    await cellar.plexus.ready(topic);
    return line;
  }

  /** `till` sends requests steadily to `store`. A test changes `handle` to plant a failure. */
  async shop(options = {}, timeoutMs = 60_000) {
    const store = await this.open("store", [`pair://127.0.0.1:0?bind`]);
    const url = `pair://${store.address}`;
    const till = await this.open("till", [url]);
    const question = this.question();
    const shop = {
      store,
      till,
      question,
      timeoutMs,
      urls: [url],
      handle: () => 1,
      subscription: store.plexus.answer(question, (...args) => shop.handle(...args), options),
      stop: this.repeat(() => till.plexus.ask(question, 0, { timeoutMs: shop.timeoutMs })),
    };
    return shop;
  }
}

export const anyPort = "pubsub://127.0.0.1:0";

export const never = () => new Promise(() => {});

export function fail() {
  throw new Error("no paper");
}

/** Findings as "state cause: text". */
export function linesOfFindings(findings) {
  return findings.map(({ state, cause, text }) => `${state} ${cause}: ${text}`);
}
