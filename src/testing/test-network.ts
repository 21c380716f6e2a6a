/** An in-process network for unit tests of programs that use plexo. It needs no test runner. */

import type { Impulse } from "../core/impulse.ts";
import type { AskOptions, Question } from "../core/question.ts";
import type { Patience } from "../core/queue.ts";
import { systemClock } from "../io/clock.ts";
import { afterMicrotasks, areTimersFake, nextTask } from "../io/fake-timers.ts";
import { withLooseBrake } from "../io/retry-brake.ts";
import { checkPlexusOptions } from "../plexus/options.ts";
import { Plexus, type PlexusOptions } from "../plexus/plexus.ts";
import type { PlexusSynapse } from "../plexus/plexus-synapse.ts";
import { ClosedError } from "../util/errors.ts";
import type { Wait } from "../util/waiting/wait.ts";
import { MemoryStores } from "./memory-stores.ts";

/** The default of a NATS stream. */
const duplicateWindowMs = 120_000;

/**
 * Connects the programs of one test, without sockets. It works with real and with fake timers.
 * plexo isolates callbacks that throw; this network rethrows their errors from `settle` and
 * `close`, so that a failed assertion in a reactant (subscriber callback) fails the test.
 *
 * ```ts
 * await using network = new TestNetwork();
 * const [cellar, office] = [await network.join(), await network.join()];
 * office.react(Temperature, ({ celsius }) => assert.ok(celsius < 20));
 * await cellar.transmit(Temperature, { tank: "A", celsius: 11.4 });
 * ```
 */
export class TestNetwork implements AsyncDisposable {
  readonly #keys = new IdempotencyKeys();
  readonly #hub = new TestPlexus({ name: "test network" }, this.#keys);
  readonly #stores = new MemoryStores();
  readonly #members: Plexus[] = [];
  /** The first failure since the last one was thrown. Later ones are often its consequences. */
  #failure: { readonly cause: unknown } | undefined;
  #closing: Promise<void> | undefined;

  constructor() {
    this.#hub.on("incident", (incident) => {
      const { kind } = incident;
      if (kind === "reactant-failed" || kind === "transmit-failed") this.#failure ??= incident;
    });
  }

  /**
   * Creates the plexus of one program, connected to all others of this network. Close it to
   * simulate that the program exits. Unless it has a `store` or `ganglia` of its own, its durable values
   * stay in memory, and the next program that joins with the same `name` restores them.
   * @throws {ClosedError} (rejects) if the network is closed.
   * @throws {UsageError} (rejects) if an option is invalid.
   */
  async join(options: PlexusOptions = {}): Promise<Plexus> {
    if (this.#closing !== undefined) throw new ClosedError("the test network was closed");
    checkPlexusOptions(options);
    // A real transport may have a stream, which a local store would take precedence over.
    const needsStore = options.store === undefined && (options.ganglia ?? []).length === 0;
    const completed = needsStore ? { ...options, store: this.#stores.of(options.name) } : options;
    const plexus = new TestPlexus(completed, this.#keys);
    this.#hub.infuse(plexus);
    this.#members.push(plexus);
    await withLooseBrake(nextTask);
    return plexus;
  }

  /**
   * Resolves when the programs have done all work that needs neither a timer nor I/O. It does not
   * advance fake timers. With real timers, it may resolve early after about 5,000 failed requests
   * in a row, so that an endless retry loop cannot block it.
   * @throws (rejects) the first error that a reactant, a listener of a state or a `transmit`
   *   without `await` has produced since the last call.
   */
  async settle(): Promise<void> {
    await withLooseBrake(async () => {
      // Two tasks enclose a round of immediates, in which an ignored `transmit` reports its failure.
      await nextTask();
      await nextTask();
    });
    const failure = this.#failure;
    this.#failure = undefined;
    if (failure !== undefined) throw failure.cause;
  }

  /**
   * Closes all plexuses. With real timers, running callbacks get `lingerMs` to finish.
   * @throws (rejects) as `settle` does.
   */
  async close(): Promise<void> {
    this.#closing ??= this.#close();
    await this.#closing;
    await this.settle();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #close(): Promise<void> {
    await withLooseBrake(nextTask);
    await Promise.all(this.#members.map(closePlexus));
    await closePlexus(this.#hub);
  }
}

function closePlexus(plexus: Plexus): Promise<void> {
  if (!areTimersFake()) return plexus.close();
  // A plexus with a running callback waits for a timer, which would never fire.
  return Promise.race([plexus.close({ lingerMs: 0 }), nextTask()]);
}

/** Detects repeated messages, as a stream does. */
class IdempotencyKeys {
  /** By topic and key, the oldest first. */
  readonly #expiriesMs = new Map<string, number>();

  /** @returns False if the topic has had the key within the duplicate window. */
  add(topic: string, key: string): boolean {
    const nowMs = systemClock.nowMs();
    for (const [id, expiryMs] of this.#expiriesMs) {
      if (expiryMs > nowMs) break;
      this.#expiriesMs.delete(id);
    }
    const id = `${topic} ${key}`;
    if (this.#expiriesMs.has(id)) return false;
    this.#expiriesMs.set(id, nowMs + duplicateWindowMs);
    return true;
  }
}

class TestPlexus extends Plexus {
  readonly #keys: IdempotencyKeys;

  constructor(options: PlexusOptions, keys: IdempotencyKeys) {
    super(options);
    this.#keys = keys;
  }

  /** The network stands in for a stream, so that `confirm` and `idempotencyKey` are accepted. */
  protected override reachesStream(): boolean {
    return true;
  }

  /** Lets a handler that another program has just registered announce itself first. */
  override async ask<Asked, Answered>(
    question: Question<Asked, Answered>,
    value: NoInfer<Asked>,
    options?: AskOptions<NoInfer<Asked>, NoInfer<Answered>>,
  ): Promise<Answered> {
    await afterMicrotasks();
    return await super.ask(question, value, options);
  }

  /** Encodes each message, so that an invalid value fails as it does on a real transport. */
  protected override conduct(synapse: PlexusSynapse, impulse: Impulse, patience: Patience): Wait {
    synapse.encode(impulse);
    if (this.#isRepeat(synapse.topic, patience)) return undefined;
    return super.conduct(synapse, impulse, patience);
  }

  #isRepeat(topic: string, { idempotencyKey }: Patience): boolean {
    // A real stream decides for itself.
    if (idempotencyKey === undefined || super.reachesStream(topic)) return false;
    return !this.#keys.add(topic, idempotencyKey);
  }
}
