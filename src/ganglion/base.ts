/**
 * The public methods that all ganglia share: `react`, `transmit`, `ready`, `close` and the others.
 */

import type {
  AdaptOptions,
  CloseOptions,
  FlushOptions,
  Ganglion,
  ReadyOptions,
  TransmitArguments,
  TransmitOptions,
} from "../core/ganglion.ts";
import { Impulse } from "../core/impulse.ts";
import { failureIncident, type IncidentListener } from "../core/incident.ts";
import { checkNeuron, Neuron, topicOf } from "../core/neuron.ts";
import type { Patience } from "../core/queue.ts";
import type { RawReactant, Reactant, ReactOptions } from "../core/reactant.ts";
import { Receptor } from "../core/receptor.ts";
import { Counters, type Counts, type Stats, totalOf } from "../core/stats.ts";
import type { Subscription } from "../core/subscription.ts";
import type { Synapse } from "../core/synapse.ts";
import { checkPattern, checkTopic, isPattern, type TopicPattern } from "../core/topic.ts";
import { systemClock } from "../io/clock.ts";
import { checkOptions } from "../util/checks/options.ts";
import { checkCount } from "../util/checks/ranges.ts";
import { UsageError } from "../util/errors.ts";
import { unlessAborted } from "../util/waiting/abort.ts";
import { TrackedRejection } from "../util/waiting/tracked-rejection.ts";
import type { Wait } from "../util/waiting/wait.ts";
import {
  adaptOptionTable,
  checkClose,
  checkListener,
  checkPayload,
  checkReactant,
  checkTarget,
  checkUndefined,
  flushOptionTable,
  patienceOf,
  readyOptionTable,
} from "./argument-checks.ts";
import { GanglionCore } from "./core.ts";
import type { GanglionOptions } from "./options.ts";
import { checkReachable } from "./readiness.ts";
import { RejectionWatcher } from "./rejection-watcher.ts";
import { Subscriptions } from "./subscriptions.ts";

// Returned for nearly all messages: creating a promise costs more than an in-process delivery.
const done: Promise<void> = Promise.resolve();

/** How long `ready` waits before it reports the reason as an incident. */
const readyWarningMs = 3_000;

export abstract class GanglionBase<S extends Synapse> extends GanglionCore<S> implements Ganglion {
  readonly #patience: Patience = { timeoutMs: this.sendTimeoutMs };
  readonly #subscriptions: Subscriptions<S>;
  readonly #rejections = new RejectionWatcher<S | undefined>((...failed) =>
    this.#reportFailure(...failed),
  );
  #closing: Promise<void> | undefined;

  constructor(options: GanglionOptions, name: string) {
    super(options, name);
    this.#subscriptions = new Subscriptions(this.synapses, {
      interestChanged: (target, wanted) => this.interestChanged(target, wanted),
      inEffect: (target) => this.inEffect(target),
      changed: (target) => this.readinessChanged(isPattern(target) ? undefined : target),
    });
  }

  /** The topics and patterns that local reactants subscribe to. */
  protected get interests(): Iterable<TopicPattern> {
    return this.#subscriptions.targets;
  }

  react<T>(
    neuron: Neuron<T>,
    reactant: Reactant<NoInfer<T>>,
    options: ReactOptions = {},
  ): Subscription {
    checkNeuron(neuron, "react");
    checkReactant("react", reactant, options);
    if (options.kept) return this.reactKept(neuron, reactant, options);
    return this.addReceptor(neuron, new Receptor(neuron, reactant, options), options.signal);
  }

  /** Connects a receptor to the messages of a neuron. */
  protected addReceptor(
    neuron: Neuron,
    receptor: Receptor,
    signal: AbortSignal | undefined,
  ): Subscription {
    return this.#subscriptions.add(this.obtainSynapse(neuron.name, neuron), receptor, signal);
  }

  /** Implements `react` with the option `kept`. */
  protected reactKept<T>(
    neuron: Neuron<T>,
    _reactant: Reactant<T>,
    _options: ReactOptions,
  ): Subscription {
    throw new UsageError(
      `${this.name} cannot deliver kept values of ${neuron.name} without a plexus; join it to a Plexus, and react there`,
      { details: { ganglion: this.name, topic: neuron.name } },
    );
  }

  reactRaw(
    target: Neuron | TopicPattern,
    reactant: RawReactant,
    options: ReactOptions = {},
  ): Subscription {
    const topic = topicOf(target, "the target given to reactRaw");
    checkTarget("reactRaw", topic);
    checkReactant("reactRaw", reactant, options);
    return this.subscribeReceptor(
      target,
      new Receptor(undefined, reactant, options),
      options.signal,
    );
  }

  /** @internal Connects a receptor to the messages of a neuron, a topic or a pattern. */
  subscribeReceptor(
    target: Neuron | TopicPattern,
    receptor: Receptor,
    signal?: AbortSignal,
  ): Subscription {
    if (typeof target !== "string") return this.addReceptor(target, receptor, signal);
    if (!isPattern(target)) {
      return this.#subscriptions.add(this.obtainSynapse(target, undefined), receptor, signal);
    }
    this.checkOpen();
    checkPattern(target);
    return this.#subscriptions.addPattern(target, receptor, signal);
  }

  transmit<First extends object>(
    neuronOrInstance: First,
    ...rest: TransmitArguments<First>
  ): Promise<void>;
  transmit(first: object, second?: unknown, third?: TransmitOptions): Promise<void> {
    const known = this.synapseOf(first);
    if (known !== undefined && second !== undefined && third === undefined) {
      return this.launch(known, Impulse.ofValue(first as Neuron, second), this.#patience);
    }
    return this.transmitSlowPath(first, second, third);
  }

  // `private` instead of `#` for speed; CONTRIBUTING.md says why.
  // A separate method, so that the engine can inline the fast path.
  private transmitSlowPath(first: object, second: unknown, third?: TransmitOptions): Promise<void> {
    if (this.isClosing) return this.failed(undefined, this.closedError());
    const isNeuron = first instanceof Neuron;
    // With an instance, the options are the second argument.
    const options = isNeuron ? third : (second as TransmitOptions | undefined);
    try {
      if (isNeuron && second === undefined) checkUndefined(first);
      const neuron = isNeuron ? first : this.synapses.neuronOfInstance(first);
      const synapse = this.obtainSynapse(neuron.name, neuron);
      const impulse = Impulse.ofValue(neuron, isNeuron ? second : first);
      return this.launch(synapse, impulse, patienceOf("transmit", options, this.#patience));
    } catch (cause) {
      return this.failed(undefined, cause);
    }
  }

  transmitRaw(
    target: Neuron | string,
    bytes: Uint8Array,
    options?: TransmitOptions,
  ): Promise<void> {
    try {
      checkPayload(bytes);
      const synapse = this.#synapseToSend(target);
      const impulse = Impulse.ofBytes(synapse.neuron ?? synapse.topic, bytes);
      return this.launch(synapse, impulse, patienceOf("transmitRaw", options, this.#patience));
    } catch (cause) {
      return this.failed(undefined, cause);
    }
  }

  #synapseToSend(target: Neuron | string): S {
    if (typeof target === "string") {
      this.checkOpen();
      const synapse = this.synapses.find(target);
      if (synapse !== undefined) return synapse;
      checkTopic(target);
      this.checkCapable(target);
      return this.obtainPassing(target, undefined);
    }
    const known = this.synapseOf(target);
    if (known !== undefined) return known;
    return this.obtainSynapse(topicOf(target, "the target given to transmitRaw"), target);
  }

  async adapt(target: Neuron | TopicPattern, options: AdaptOptions = {}): Promise<void> {
    const topic = topicOf(target, "the target given to adapt");
    checkTarget("adapt", topic);
    checkOptions("adapt", options, adaptOptionTable);
    options.signal?.throwIfAborted();
    if (isPattern(topic)) {
      this.checkOpen();
      checkPattern(topic);
      this.adaptPattern(topic);
      return;
    }
    this.keepTopic(this.obtainSynapse(topic, typeof target === "string" ? undefined : target));
  }

  async ready(target: Neuron | string, options: ReadyOptions = {}): Promise<void> {
    const topic = topicOf(target, "the target given to ready");
    checkOptions("ready", options, readyOptionTable);
    this.checkOpen();
    checkTopic(topic);
    this.checkCapable(topic);
    const { receivers, watchers: countsWatchers = false, signal } = options;
    if (receivers !== undefined) checkCount("receivers", receivers, 0);
    const isReady = (): boolean => {
      this.checkOpen();
      if (receivers !== undefined) {
        const receiversMax = this.receiversMax(topic);
        checkReachable({ topic, receivers, receiversMax, ganglion: this.name });
      }
      if (receivers === undefined || countsWatchers) return this.isReady(topic, receivers);
      return this.isReady(topic, receivers + this.watchers(topic));
    };
    const warning = systemClock.startTimer(readyWarningMs, () => this.tellNobodyListens(topic));
    warning.unref();
    try {
      await this.untilReady(isReady, signal, topic);
    } finally {
      warning.cancel();
    }
    // A program that also subscribes to the topic expects to receive peers' messages from now on.
    if (this.synapses.receptorCount(topic) === 0) return;
    await unlessAborted(this.inEffect(topic), signal);
    this.checkOpen();
  }

  async flush(options: FlushOptions = {}): Promise<void> {
    checkOptions("flush", options, flushOptionTable);
    options.signal?.throwIfAborted();
    await unlessAborted(this.flushed(options.signal), options.signal);
  }

  stats(): Stats {
    const topics = [...this.synapses.values()].map((synapse) => {
      return [synapse.topic, synapse.snapshot()] as const;
    });
    return totalOf(Object.fromEntries(topics), this.otherCounters.snapshot());
  }

  /** The counts of one topic. The cost does not depend on the number of topics. */
  statsOf(target: Neuron | string): Counts {
    const topic = topicOf(target, "the target given to statsOf");
    checkTopic(topic);
    return this.synapses.find(topic)?.snapshot() ?? new Counters().snapshot();
  }

  on(event: "incident", listener: IncidentListener): Subscription {
    checkListener(event, listener);
    return this.incidents.subscribe(listener);
  }

  close(options: CloseOptions = {}): Promise<void> {
    checkClose(options);
    this.#closing ??= this.#close(options);
    return this.#closing;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  private launch(synapse: S, impulse: Impulse, patience: Patience): Promise<void> {
    let wait: Wait;
    try {
      wait = this.conduct(synapse, impulse, patience);
    } catch (cause) {
      return this.failed(synapse, cause);
    }
    return wait === undefined ? done : this.waited(wait, synapse);
  }

  // A separate method, so that the engine can inline the fast path.
  private waited(wait: Promise<void>, synapse: S): Promise<void> {
    // The queue that drops the message reports the drop; this only suppresses the unhandled
    // rejection.
    if (wait instanceof TrackedRejection) this.#rejections.watch(wait, synapse);
    else wait.catch(() => {});
    return wait;
  }

  /**
   * Returns a rejected promise. If the caller ignores it, the failure is reported as an incident.
   */
  private failed(synapse: S | undefined, cause: unknown): Promise<void> {
    const rejection = new TrackedRejection(cause);
    this.#rejections.watch(rejection, synapse);
    return rejection;
  }

  #reportFailure(cause: unknown, synapse: S | undefined): void {
    if (synapse !== undefined) {
      synapse.transmitFailed(cause);
      return;
    }
    const incident = failureIncident("transmit-failed", "a message was not sent", cause);
    this.report({ ganglion: this.name, ...incident });
  }

  async #close(options: CloseOptions): Promise<void> {
    const endsMs = systemClock.nowMs() + (options.lingerMs ?? this.lingerMs);
    const draining = this.drain(endsMs);
    if (draining !== undefined) await draining;
    this.isClosing = true;
    this.synapses.forgetNeurons();
    // The code below may call `close` again. Yield first, so that `#closing` is set by then.
    await Promise.resolve();
    this.readinessChanged();
    try {
      await this.shut(endsMs, options);
    } finally {
      await this.#subscriptions.settle(endsMs);
      this.#subscriptions.end();
      this.#rejections.check();
      this.incidents.end();
      this.junction?.left(this);
      this.junction = undefined;
    }
  }
}
