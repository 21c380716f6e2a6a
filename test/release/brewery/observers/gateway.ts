/** Uses the HTTP gateway as a script would: it reads state and events, posts values and makes requests. */
import { setTimeout as sleep } from "node:timers/promises";
import type { StateEntry } from "plexo";
import { typeOfTopic } from "../history.ts";
import type { Program } from "../program.ts";
import { bubbleTopic, gravityTopic, itemOf, keptTopics } from "./topics.ts";
import { type Entry, poll, View } from "./view.ts";

type GatewayEntry = StateEntry<object> & { units: { value?: string } };
/** The members of all events. */
type EventData = GatewayEntry & { count: number; reason: string };

const askTimeoutMs = 2_500;

/** The script's switch. At rest, it posts nothing and makes no request. */
export const script = { isResting: false };

export async function useGateway(program: Program): Promise<void> {
  const client = new Client(program);
  const views = keptTopics.map((topic) => new View(program, topic, "/state"));
  await Promise.all([
    poll(program, () => Promise.all(views.map((view) => client.readState(view)))),
    ...keptTopics.map((topic) => client.followState(new View(program, topic, "/events"))),
    client.followMessages(bubbleTopic),
    client.repeat(2_000, () => void client.ask()),
    client.repeat(1_500, () => client.post(bubbleTopic)),
    client.repeat(3_000, () => client.post(gravityTopic, "°P")),
  ]);
}

class Client {
  readonly #program: Program;
  readonly #origin: string;
  readonly #headers: Record<string, string>;
  #serialCount = 0;

  constructor(program: Program) {
    const [, origin, token] =
      /(http:\/\/[\d.:]+)(?:\/#token=(\S+)| and)/.exec(program.output) ?? [];
    this.#program = program;
    this.#origin = origin;
    this.#headers = { authorization: `Bearer ${token}` };
  }

  async repeat(periodMs: number, act: () => unknown): Promise<void> {
    for (; !this.#program.hasEnded; await sleep(periodMs)) if (!script.isResting) await act();
  }

  async readState(view: View): Promise<void> {
    const { entries = [] } = (await this.#fetch(`/state/${view.topic}`)
      .then((response) => response.json())
      .catch(() => ({}))) as { entries?: GatewayEntry[] };
    view.showOnly(entries.map((entry) => entryOf(view.topic, entry)));
  }

  followState(view: View): Promise<void> {
    return this.#follow(view.topic, (event, data) => {
      if (event === "entry") view.show(entryOf(view.topic, data));
      if (event === "withdrawn" || event === "unreadable") view.remove(data.key);
      if (event === "end") view.showOnly([]);
    });
  }

  followMessages(topic: string): Promise<void> {
    const { run, history } = this.#program;
    const type = typeOfTopic(topic);
    history.add("subscribes", run, { type });
    return this.#follow(topic, (event, { value, units, count, reason }) => {
      if (event === "message") history.add("received", run, itemOf(topic, value, units.value));
      if (event === "loss")
        history.add("incident", run, { message: reason, lostCount: count, type });
    });
  }

  async post(topic: string, unit?: string): Promise<void> {
    const { run, history } = this.#program;
    const message = this.#nextMessage();
    const { serial } = message;
    const errorMs = history.all("clockSet").findLast((each) => each.run === run)?.errorMs ?? 0;
    history.add("sent", run, { ...itemOf(topic, message, unit), clockMs: Date.now() + errorMs });
    const response = await this.#fetch(`/topics/${topic}`, message).catch(() => undefined);
    const text = await response?.text().catch(() => "");
    // After these, the value may or may not have been sent.
    if (response === undefined || response.status === 502 || response.status === 504) {
      history.add("incident", run, {
        message: `${serial}: ${text ?? "no response"}`,
        lostCount: 0,
      });
      return;
    }
    const error = response.status === 202 ? undefined : `${response.status} ${text}`;
    history.add("settled", run, { serial, error });
  }

  async ask(): Promise<void> {
    const { run, history } = this.#program;
    const message = this.#nextMessage();
    const { serial } = message;
    history.add("asked", run, { type: "Dose", serial, timeoutMs: askTimeoutMs });
    const reply = (await this.#fetch(
      `/ask/dev.brewery.Dose.json?timeout=${askTimeoutMs}ms`,
      message,
    )
      .then((response) => response.json())
      .catch(() => ({ reason: "gone" }))) as { reason?: string; serial?: string };
    const reason = reply.reason === "unknown-topic" ? "nobody" : reply.reason;
    const outcome = reason ?? (reply.serial === serial ? "replied" : "wrong-reply");
    history.add("ended", run, { serial, outcome });
  }

  #nextMessage(): { tank: string; serial: string; value: number } {
    const count = ++this.#serialCount;
    return { tank: "H", serial: `${this.#program.run.name}/${count}`, value: 1 + (count % 20) };
  }

  #fetch(path: string, posted?: object): Promise<Response> {
    const request = posted && { method: "POST", body: JSON.stringify(posted) };
    return fetch(this.#origin + path, { headers: this.#headers, ...request });
  }

  /** Passes on each event, and `end` when a stream has ended or was refused. It then opens another. */
  async #follow(topic: string, handle: (event: string, data: EventData) => void): Promise<void> {
    for (; !this.#program.hasEnded; await sleep(500)) {
      for await (const text of this.#eventsOf(topic)) {
        const [, event, json] = /^event: (.*)\ndata: (.*)$/m.exec(text) ?? [];
        if (event !== undefined) handle(event, JSON.parse(json) as EventData);
      }
      handle("end", {} as EventData);
    }
  }

  async *#eventsOf(topic: string): AsyncIterable<string> {
    try {
      const { body } = await this.#fetch(`/events/${topic}`);
      let rest = "";
      for await (const chunk of body?.pipeThrough(new TextDecoderStream()) ?? []) {
        const texts = (rest + chunk).split("\n\n");
        rest = texts.pop() ?? "";
        yield* texts;
      }
    } catch {
      // The connection has broken, as when the gateway is killed.
    }
  }
}

function entryOf(
  topic: string,
  { key, value, units, isStale, stale, senderName }: GatewayEntry,
): Entry {
  const item = itemOf(topic, value, units.value);
  return { ...item, key, isFresh: !isStale, senderName, why: stale?.reason };
}
