/** Workload: sends each kind of request, and checks the replies and the executions. */
import { checkSame } from "../check-same.ts";
import type { RequestProgram } from "./program.ts";

const burstLength = 40;
const partCount = 20;

export class Workload {
  readonly requests: string[] = [];
  readonly #replies: string[] = [];
  /** A request of `ask` is here once, and one of `askAll` once for each responder. */
  readonly #executions: string[] = [];
  readonly #requester: RequestProgram;
  readonly #responders: readonly RequestProgram[];

  constructor(requester: RequestProgram, responders: readonly RequestProgram[]) {
    this.#requester = requester;
    this.#responders = responders;
  }

  /** All requests and replies so far, which a logger has to receive. */
  get messages(): readonly string[] {
    return [...this.requests, ...this.#replies];
  }

  async run(): Promise<void> {
    await this.#burst("first");
    await this.#errors();
    await this.#cancellation();
    await this.#streams();
    const replies = await this.#burst("second");
    const idle = this.#responders.filter(
      ({ name }) => !replies.some((each) => each.startsWith(name)),
    );
    checkSame(
      "responders without a request",
      idle.map(({ name }) => name),
      [],
    );

    // Each responder executes this request after any duplicate of an earlier one.
    const lastReplies = this.#responders.map(({ name }) => `${name}: last`);
    checkSameSet("replies to askAll", await this.#askAll("last"), lastReplies);
    this.#replies.push(...lastReplies);
    for (const each of this.#responders) await each.reported("executed", "last");
    const executed = this.#responders.flatMap(({ reports }) => reports.executed);
    checkSameSet("executions", executed, this.#executions);
  }

  async #burst(word: string): Promise<readonly string[]> {
    const requests = numbered(word, burstLength);
    const replies = await Promise.all(requests.map((request) => this.#ask(request)));
    checkSame("replies", replies.map(withoutResponder), requests);
    this.#replies.push(...replies);
    return replies;
  }

  async #errors(): Promise<void> {
    for (const request of numbered("fail", this.#responders.length)) {
      checkSame("errors", [await this.#ask(request)], [`error: refused; data: ${request}`]);
    }
  }

  /** Round-robin gives each responder one of the requests, unless one of them is stalled. */
  async #cancellation(): Promise<void> {
    const requests = numbered("hang", this.#responders.length);
    const results = Promise.all(requests.map((request) => this.#ask(request)));
    const cancel = async (request: string): Promise<void> => {
      const responder = await Promise.any(
        this.#responders.map((each) => each.reported("executed", request).then(() => each)),
      );
      await this.#requester.run({ cancel: request });
      await responder.reported("aborted", request);
    };
    const [ends] = await Promise.all([results, ...requests.map(cancel)]);
    checkSame(
      "cancelled requests",
      ends,
      requests.map(() => "cancelled"),
    );
  }

  async #streams(): Promise<void> {
    const request = `stream ${partCount}`;
    const replies = await this.#askAll(request);
    for (const { name } of this.#responders) {
      const parts = replies.filter((each) => each.startsWith(name));
      checkSame(`parts of ${name}`, parts, numbered(`${name}: ${request}, part`, partCount));
    }
    checkSame("number of parts", [replies.length], [partCount * this.#responders.length]);
    this.#replies.push(...replies);
  }

  async #ask(request: string): Promise<string> {
    this.requests.push(request);
    this.#executions.push(request);
    return String(await this.#requester.run({ ask: request }));
  }

  #askAll(request: string): Promise<readonly string[]> {
    this.requests.push(request);
    this.#executions.push(...this.#responders.map(() => request));
    return this.#requester.askAll(request);
  }
}

export function numbered(prefix: string, count: number): readonly string[] {
  return Array.from({ length: count }, (_, index) => `${prefix} ${index}`);
}

/** As `checkSame`, in any order. Duplicates count. */
export function checkSameSet(
  what: string,
  got: readonly string[],
  wanted: readonly string[],
): void {
  checkSame(what, [...got].sort(), [...wanted].sort());
}

function withoutResponder(reply: string): string {
  return reply.replace(/^responder \S+: /, "");
}
