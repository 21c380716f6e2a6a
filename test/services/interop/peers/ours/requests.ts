/**
 * A requester, responder, logger or bridge: `requests.js NAME NETWORK...`, with networks as for
 * `plexus.js`. Requests are Foos and replies are Bars. The first word of a request selects its handler.
 * Commands run concurrently, and each ends with a line `done` that has its id and its result.
 */
import { once } from "node:events";
import { setTimeout as passed } from "node:timers/promises";
import { AnswerError, NoAnswerError, openGanglion, Plexus, Question, stringCodec } from "plexo";
import { commandsOf, say, sayIncidents } from "./exchange.ts";
import { stringForm } from "./forms.ts";

export type RequestCommand =
  | { readonly become: "responder" | "logger" | "bridge" }
  /** Wait until a type has so many subscribers. */
  | { readonly ready: "foo" | "bar"; readonly receivers: number }
  /** Wait until so many responders have replied. Nobody reports these requests or their replies. */
  | { readonly discover: number }
  | { readonly ask: string }
  | { readonly askAll: string }
  /** Abort the request with this text. */
  | { readonly cancel: string };

/** Longer than the harness waits, so that no timeout ends a request or aborts its handler. */
const timeoutMs = 600_000;
const probeTimeoutMs = 5_000;

const [name, ...networks] = process.argv.slice(2);
const form = stringForm();
const question = new Question(form.foo, form.bar, { failure: stringCodec });
const aborters = new Map<string, AbortController>();
// "as": the harness writes the URLs, and openGanglion checks them.
const ganglia = networks.map((text) => openGanglion((JSON.parse(text) as { url: string }).url));
await using plexus = new Plexus({ ganglia: await Promise.all(ganglia) });
sayIncidents(plexus);
for await (const { id, ...command } of commandsOf<RequestCommand & { readonly id: number }>()) {
  void run(command).then((result) => say("done", { id, result }));
}

async function run(command: RequestCommand): Promise<unknown> {
  if ("become" in command) return await become(command.become);
  if ("ready" in command)
    return await plexus.ready(form[command.ready], { receivers: command.receivers });
  if ("discover" in command) return await discover(command.discover);
  if ("cancel" in command) return aborters.get(command.cancel)?.abort("cancelled");
  if ("askAll" in command) return await askAll(command.askAll).catch((error) => [textOf(error)]);
  const aborter = new AbortController();
  aborters.set(command.ask, aborter);
  const options = { signal: aborter.signal, timeoutMs };
  return await plexus.ask(question, command.ask, options).catch(textOf);
}

async function become(role: "responder" | "logger" | "bridge"): Promise<void> {
  if (role === "responder") return await plexus.answer(question, handle).ready;
  for (const type of [form.foo, form.bar]) {
    if (role === "bridge") await plexus.adapt(type);
    else await plexus.react(type, log).ready;
  }
}

function log(text: string): void {
  if (!text.endsWith("probe")) say("logged", { text });
}

/**
 * On a broker, `ask` waits only briefly for an offer, which a busy machine may exceed. It then sends a
 * native request, which fails or times out.
 */
async function discover(responders: number): Promise<void> {
  const replies = new Set<string>();
  while (replies.size < responders) {
    const reply = await plexus.ask(question, "probe", { timeoutMs: probeTimeoutMs }).catch(textOf);
    if (reply.endsWith(": probe") && !replies.has(reply)) replies.add(reply);
    else await passed(20);
  }
}

async function askAll(request: string): Promise<readonly string[]> {
  const replies: string[] = [];
  for await (const { value, error } of plexus.askAll(question, request, { timeoutMs })) {
    replies.push(value ?? textOf(error));
  }
  return replies;
}

function textOf(error: unknown): string {
  if (question.failedWith(error)) return `error: ${error.message}; data: ${error.data}`;
  return error instanceof NoAnswerError ? `no reply: ${error.reason}` : String(error);
}

function handle(text: string, { signal }: { readonly signal: AbortSignal }) {
  if (text !== "probe") say("executed", { text });
  const reply = `${name}: ${text}`;
  const [kind, number] = text.split(" ");
  switch (kind) {
    case "fail":
      throw new AnswerError("refused", { data: text });
    case "stream":
      return stream(reply, Number(number));
    case "slow":
      return passed(300, reply);
    case "hang":
      return once(signal, "abort").then(() => {
        say("aborted", { text });
        throw signal.reason;
      });
    default:
      return reply;
  }
}

async function* stream(reply: string, count: number): AsyncGenerator<string> {
  for (let part = 0; part < count; part++) yield await Promise.resolve(`${reply}, part ${part}`);
}
