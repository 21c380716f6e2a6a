/**
 * "plexo/mqtt": MqttGanglion, which connects programs and devices through an MQTT broker.
 *
 * The parts of a topic are the levels of an MQTT topic, and a message is the bare payload, so the
 * peer can be any MQTT client. User properties carry the message id and other metadata. Routes and
 * discovery translate the topics that devices have chosen for themselves.
 */

import type { SubscribeState } from "../../core/ganglion.ts";
import type { Impulse } from "../../core/impulse.ts";
import { dropIncident, failureIncident } from "../../core/incident.ts";
import { closeWithin, handlersEndMs } from "../../core/linger.ts";
import type { Requests } from "../../core/native-requests.ts";
import type { Neuron } from "../../core/neuron.ts";
import type { Patience } from "../../core/queue.ts";
import type { Talk } from "../../core/talk.ts";
import { isPattern, type TopicPattern } from "../../core/topic.ts";
import { BrokerGuard } from "../../ganglion/pauses/broker-guard.ts";
import { TransportGanglion } from "../../ganglion/transport.ts";
import { Outbox } from "../../ganglion/wire/outbox.ts";
import { checkOptions } from "../../util/checks/options.ts";
import { checkCount } from "../../util/checks/ranges.ts";
import { ClosedError, type PlexoError, TransportError, UsageError } from "../../util/errors.ts";
import { because } from "../../util/text/failure-reason.ts";
import { joinWaits, type Wait } from "../../util/waiting/wait.ts";
import { BrokeredControl } from "../shared/control-carrier.ts";
import type { DirectOwner } from "../shared/direct/direct-requests.ts";
import { GroupMember } from "../shared/group-member.ts";
import { BrokerInterest } from "../shared/interest.ts";
import { type Arrival, schemaBytesMaxOf } from "../shared/marks.ts";
import { OutgoingTraces } from "../shared/outgoing-traces.ts";
import { Refusals } from "../shared/refusals.ts";
import { BrokeredSynapse } from "../shared/synapse.ts";
import { DeviceAdapters } from "./adapters.ts";
import { controlMediumOf, MqttCalls } from "./carriers.ts";
import { linkOptionsOf } from "./client-options.ts";
import { versionError } from "./connect-error.ts";
import type { MqttConnection } from "./connection.ts";
import { MqttLink } from "./link.ts";
import { LinkBroker } from "./link-broker.ts";
import { checkable, hasLogin, type MqttOptions, mqttOptionTable } from "./options.ts";
import { isNotAuthorized } from "./publish-permissions.ts";
import { MqttReceiver } from "./receiver.ts";
import { MqttRequests } from "./requests.ts";
import { MqttSender } from "./sender.ts";
import { type MqttSynapse, MqttTopicState } from "./topic-state.ts";
import { isTopicName, MqttTopics, topicErrorOf } from "./topics.ts";
import { Wills } from "./wills.ts";

export * from "../../devices/discovery/fail-safe.ts";
export { Fallback } from "../../devices/discovery/fallback-types.ts";
export * from "../../devices/discovery/types.ts";
export * from "../../devices/routes/index.ts";
export type { MqttConnectionOptions, MqttOptions, MqttTlsOptions } from "./options.ts";

const queueBytesMaxDefault = 64 * 1024 * 1024;

/**
 * The MQTT transport: a client of an MQTT broker. It connects automatically. `opened` resolves when
 * it is connected, and rejects if the broker refuses the credentials, or if it cannot be reached and
 * `waitForServer` is not set.
 */
export class MqttGanglion extends TransportGanglion<MqttSynapse> {
  /** @internal For its synapses. */
  readonly backlogBytesMax: number;
  /** @internal */
  readonly interest: BrokerInterest;
  readonly #address: string;
  readonly #member: GroupMember | undefined;
  readonly #refusals = new Refusals();
  readonly #pauses: BrokerGuard;
  readonly #topics: MqttTopics;
  readonly #link: MqttLink;
  readonly #broker: LinkBroker;
  readonly #adapters: DeviceAdapters;
  readonly #outbox: Outbox<MqttSynapse>;
  readonly #traces: OutgoingTraces;
  readonly #sender: MqttSender;
  readonly #receiver: MqttReceiver;
  readonly #requests: MqttRequests;
  readonly #control: BrokeredControl;
  readonly #calls: MqttCalls;
  readonly #wills: Wills;
  /** True after the first connection, or the first failed attempt. */
  #hasAttempted = false;
  /** True if the broker supports only MQTT 3.1.1. */
  #isForDevicesOnly = false;
  /** True once `close` has waited for commands. The plexus and the ganglion both call `drain`. */
  #hasDrained = false;

  /** @throws {UsageError} if an option is invalid. */
  constructor(options: MqttOptions = {}) {
    checkOptions("MqttGanglion", checkable(options), mqttOptionTable);
    const linkOptions = linkOptionsOf(options);
    super(options, `${options.tls === undefined ? "mqtt" : "mqtts"}://${linkOptions.address}`);
    const { group, qos = 0, queueBytesMax = queueBytesMaxDefault } = options;
    checkDelivery(group, qos);
    this.backlogBytesMax = checkCount("queueBytesMax", queueBytesMax);
    const schemaBytesMax = schemaBytesMaxOf(options);
    this.#address = linkOptions.address;
    const member = (this.#member = group === undefined ? undefined : new GroupMember(group));
    const topics = (this.#topics = new MqttTopics(options.prefix));
    this.#adapters = new DeviceAdapters(options, () => this.#stateChanged());
    this.#outbox = new Outbox(`send queue of ${this.name}`, options.queue, queueBytesMax);
    const traces = (this.#traces = new OutgoingTraces(options.traceContext, (what, cause) => {
      this.report(failureIncident("connection-failed", what, cause));
    }));
    const link = (this.#link = new MqttLink(linkOptions, {
      check: (connection) => this.#check(connection),
      optionalWill: () => this.#wills.of(this.#control.name),
      connected: () => this.#connected(),
      disconnected: (count) => this.#disconnected(count),
      writable: () => {
        this.#broker.flush();
        this.#outbox.flush();
      },
      report: (incident) => {
        this.report(incident);
        if (!this.#hasAttempted) this.#attemptFinished();
      },
    }));
    this.#pauses = new BrokerGuard(this.#link, options.heartbeatMs, () => this.readinessChanged());
    this.#broker = new LinkBroker(link, (incident) => this.report(incident), this.otherCounters);
    this.#receiver = this.#makeReceiver(qos);
    this.interest = new BrokerInterest({
      relevant: this.relevantTopics,
      subscribe: (target, wanted) => this.#subscribe(target, wanted),
      subscribeAnnounced: (topic) => this.#subscribe(topic, true),
      refusalOf: (target) => this.#receiver.refusalOf(target),
    });
    const malformed = (topic: string, cause: PlexoError): void =>
      this.droppedElsewhere("malformed", topic, cause);
    this.#requests = new MqttRequests(
      link,
      topics,
      (topic) => this.#receiver.hearAll(topic),
      (topic) => this.#calls.join(topic),
      malformed,
    );
    const isReading = (impulse: Impulse): boolean => this.#adapters.hasRead(impulse);
    const isAside = (impulse: Impulse): boolean => this.#adapters.isAside(impulse);
    const requests = this.#requests;
    const refused = (synapse: MqttSynapse, cause: unknown): void => {
      this.#refusals.add(synapse.topic, cause);
      if (isNotAuthorized(cause)) this.#control.messageRefused(synapse.topic);
      synapse.dropped("refused", 1, cause);
    };
    this.#sender = new MqttSender({
      link,
      traces,
      requests,
      qos,
      isReading,
      isAside,
      member,
      refused,
      schemaBytesMax,
    });
    const medium = controlMediumOf(link, topics, (subject, cause) => {
      if (this.#calls.direct?.channel.denied(subject) !== true)
        this.#control.denied(subject, cause);
    });
    // Pass the topic: permission to publish on one topic does not extend to others.
    const heard = (message: Uint8Array, peer: string, topic: string): unknown => {
      if (this.#calls.direct?.takesControl(message, peer, topic) === true) return undefined;
      return this.junction?.heard?.(message, this, peer, topic);
    };
    this.#control = new BrokeredControl(medium, {
      isOpening: () => !this.#hasAttempted || (!this.#adapters.isReady && medium.isConnected),
      isLoading: () => !this.#adapters.isReady && link.isOnFirstConnection,
      plexusId: () => this.junction?.nodeId,
      received: heard,
      malformed,
      tooLong: (topic, cause) => this.report({ topic, ...dropIncident("unsendable", 1, cause) }),
      report: (incident) => this.report(incident),
      sent: () => this.#sent(undefined),
      publishDenied: (topic, what) => this.junction?.senderFor?.(this).publishDenied(topic, what),
      patternRefused: () => this.interest.notePatternRefused(),
      hasLogin: hasLogin(options),
      store: undefined,
    });
    this.#calls = new MqttCalls({
      host: this.carrierHost,
      link: medium,
      subscriptions: link.subscriptions,
      control: this.#control,
      outbox: this.#outbox,
      topics,
      traces,
      schemaBytesMax,
      hasStream: false,
      hasGroup: member !== undefined,
      directOwner: this.#makeDirectOwner(options),
      frameReceived: heard,
      publish: (synapse, impulse, marks) => this.#sender.publish(synapse, impulse, marks),
    });
    this.#control.calls = this.#calls;
    this.#wills = new Wills(topics.wills, link.subscriptions);
    this.#control.watchPeers = (lost) => this.#wills.watch(lost);
    this.opening.begin(this.#open());
  }

  #makeReceiver(qos: 0 | 1): MqttReceiver {
    return new MqttReceiver({
      link: this.#link,
      topics: this.#topics,
      member: this.#member,
      qos,
      hasDevices: this.#adapters.isUsed,
      synapseFor: (topic) => this.#synapseFor(topic),
      takesWithoutId: (topic) => {
        if (!this.interest.wantsAll) return true;
        if (this.synapses.receptorCount(topic) > 0) return true;
        if (this.junction?.asksFor?.(topic) !== false) return true;
        this.otherCounters.countDropped("unclaimed", 1);
        return false;
      },
      report: (incident) => this.report(incident),
      admitsReading: (topic) => this.#adapters.admitsReading(topic),
      called: (topic, bytes, notes) => this.#calls.receive(topic, bytes, notes),
      refused: (topic, cause) => {
        if (isPattern(topic)) this.interest.notePatternRefused();
        const what = "a subscription failed";
        this.report({
          topic,
          ...failureIncident("connection-failed", what, cause, "broker-refused"),
        });
      },
    });
  }

  #makeDirectOwner(options: MqttOptions): DirectOwner | undefined {
    // A user who is denied a topic may be allowed its direct subjects, so a login must ask for them.
    if (hasLogin(options) && options.protectedState !== true) return undefined;
    // Direct requests have QoS 0, and could overtake the messages before them.
    if (options.qos === 1) return undefined;
    return {
      plexusId: () => this.junction?.nodeId,
      synapseOf: (topic) => this.synapses.find(topic),
      canUnsubscribe: (topic) =>
        options.group === undefined &&
        this.#link.connection?.hasSharedSubscriptions === true &&
        this.#link.connection.hasSubscriptionIds &&
        this.isNamedAround(topic) &&
        this.junction?.hasOneReactant?.(topic) === true,
      setSubscribed: (topic, isSubscribed) => {
        this.interestChanged(topic, isSubscribed);
        if (!isSubscribed) return;
        // The last messages of the suspended subscription may still arrive, and no loss follows them.
        void this.#link.subscriptions
          .settled()
          .then(() => this.synapses.find(topic)?.wire.forgetSenders());
      },
      malformed: (topic, cause) => this.droppedElsewhere("malformed", topic, cause),
    };
  }

  // The connection.

  /** @internal Why the last attempt to connect has failed; undefined while connected. */
  get connectError(): Error | undefined {
    return this.#link.connectError;
  }

  async #open(): Promise<void> {
    try {
      await this.#adapters.load();
      await this.#link.open();
    } catch (cause) {
      // "as": only errors are thrown here.
      this.#outbox.close(cause as Error);
      this.#attemptFinished();
      throw cause;
    }
  }

  #check(connection: MqttConnection | "3.1.1"): PlexoError | undefined {
    if (connection === "3.1.1")
      return this.#adapters.isUsed ? undefined : versionError(this.#address);
    if (this.#member === undefined || connection.hasSharedSubscriptions) return undefined;
    return new TransportError(
      `the MQTT broker at ${this.#address} has no shared subscriptions; leave out the group`,
      { details: { isRefused: true } },
    );
  }

  #connected(): void {
    this.#pauses.connected();
    const isForDevicesOnly = this.#link.connection?.isVersion5 === false;
    if (isForDevicesOnly !== this.#isForDevicesOnly) {
      this.#isForDevicesOnly = isForDevicesOnly;
      this.junction?.changed(this);
      if (isForDevicesOnly)
        this.report({
          kind: "peer-refused",
          code: "old-version",
          message: versionError(this.#address).message,
        });
    }
    this.#control.connected();
    this.#outbox.connect(this.#sender);
    this.#broker.connectionChanged();
    this.#attemptFinished();
  }

  #attemptFinished(): void {
    this.#hasAttempted = true;
    this.#stateChanged();
  }

  #stateChanged(): void {
    this.readinessChanged();
    if (!this.isClosing) this.junction?.talkersChanged?.(this);
  }

  #disconnected(unconfirmedCount: number): void {
    this.#outbox.connect(undefined);
    this.#control.disconnected();
    this.#calls.direct?.channel.disconnected();
    this.#broker.connectionChanged();
    this.#stateChanged();
    const count = unconfirmedCount + this.#sender.takeUnconfirmedCount();
    this.#pauses.disconnected(this.#address, count);
    if (count === 0) return;
    this.otherCounters.countDropped("unconfirmed", count);
    const why = `the connection to the MQTT broker at ${this.#address} ended; messages sent before may not have arrived`;
    this.report(dropIncident("unconfirmed", count, new TransportError(why)));
  }

  // Sending.

  protected override makeWireSynapse(topic: string, neuron: Neuron | undefined): MqttSynapse {
    const name = this.#topics.of(topic);
    return new BrokeredSynapse(topic, neuron, this, name, new MqttTopicState(topic, name));
  }

  protected override checkCapable(topic: string): void {
    super.checkCapable(topic);
    const error = topicErrorOf(topic);
    if (error !== undefined) throw error;
  }

  protected override get sends(): boolean {
    return !this.#isForDevicesOnly;
  }

  protected override checkSends(): void {
    super.checkSends();
    if (this.#isForDevicesOnly) throw versionError(this.#address);
  }

  protected override checkSize(synapse: MqttSynapse, byteCount: number): void {
    const error = this.#sender.sizeErrorFor(synapse, byteCount);
    if (error !== undefined) throw error;
  }

  /** @internal A command that an adapter sends to the device must not reach another program's adapter too. */
  override transduce(impulse: Impulse, patience?: Patience): Wait {
    return this.#adapters.takes(impulse) ? undefined : super.transduce(impulse, patience);
  }

  /** @internal */
  protected override hasBufferedBytes(): boolean {
    return this.#link.connection?.hasBufferedBytes === true;
  }

  protected override offer(
    synapse: MqttSynapse,
    impulse: Impulse,
    patience: Patience | undefined,
  ): Wait {
    if (synapse.wire.isCommand && !this.#sender.admitCommand(synapse, impulse)) return undefined;
    this.#traces.capture(impulse);
    this.#refusals.transmittedCount += 1;
    if (synapse.neuron?.isKept !== true) this.#pauses.offered(impulse);
    this.#control.messageOffered(synapse.topic, impulse);
    const isJob = this.#member !== undefined && this.#isShared(impulse);
    const paced = isJob ? this.#member?.offered(synapse, impulse, patience) : undefined;
    return joinWaits(this.#outbox.offer(synapse, impulse, patience), paced);
  }

  /** A reading is for the handlers of the member that has read it, and an ungrouped topic for all. */
  #isShared(impulse: Impulse): boolean {
    return !this.#adapters.hasRead(impulse) && !this.#receiver.isUngrouped(impulse.topic);
  }

  /**
   * Resolves when the broker has received all earlier messages.
   * @throws {TransportError} (rejects) if a message has been refused or lost since the last
   *   flush, or the connection breaks meanwhile, or cannot be made.
   * @throws {ClosedError} (rejects) if the ganglion is closed first.
   */
  protected override flushed(signal: AbortSignal | undefined, since?: number): Promise<void> {
    return this.#pauses.flush(() => this.#refusals.check(() => this.#sent(signal), since), since);
  }

  async #sent(signal: AbortSignal | undefined): Promise<void> {
    this.opening.check();
    await Promise.all([this.#outbox.passed(signal), this.#adapters.idle()]);
    await this.#broker.passed(signal);
    try {
      await this.#link.connection?.flushed();
    } catch (cause) {
      if (this.isClosing)
        throw new ClosedError(
          "the ganglion was closed before the broker had confirmed all messages",
        );
      throw new TransportError(because(`the connection of ${this.name} broke`, cause), { cause });
    }
  }

  // The plexus.

  protected override get plexusTalk(): Talk {
    return this.#control;
  }

  protected override get requests(): Requests | undefined {
    return this.#requests;
  }

  /** @internal */
  protected override joined(): void {
    const sender = this.#adapters.isUsed ? this.junction?.senderFor?.(this) : undefined;
    if (sender === undefined) return;
    this.#adapters.start(
      {
        broker: this.#broker,
        sender,
        dropped: (reason, cause) => {
          this.otherCounters.countDropped(reason, 1);
          if (cause !== undefined) this.report(dropIncident(reason, 1, cause));
        },
        report: (incident) => this.report(incident),
      },
      this.#link,
      this.#topics,
    );
  }

  protected override junctionChanged(): void {
    super.junctionChanged();
    if (this.junction !== undefined) return;
    this.#adapters.stop();
    this.#control.leave();
    this.#wills.watch(undefined);
  }

  // Receiving.

  /** @internal */
  protected override get subscribeState(): SubscribeState | undefined {
    return this.#member && ((topic) => this.#receiver.subscribeState(topic));
  }

  protected override junctionWants(target: TopicPattern, wanted: boolean, forStates = false): void {
    // Subscriptions are reference-counted, so a suspended one must be resumed before it ends.
    this.#calls.direct?.replicaOf(target)?.subscribe();
    if (forStates) this.#control.bridged.reads(target);
    super.junctionWants(target, wanted, forStates);
  }

  protected override interestChanged(target: TopicPattern, wanted: boolean): void {
    this.interest.change(target, wanted);
  }

  #subscribe(target: TopicPattern, wanted: boolean): void {
    if (!wanted) {
      this.#receiver.unwant(target);
      return;
    }
    for (const synapse of this.synapses.matching(target)) synapse.wire.forgetSenders();
    this.#control.bridged.reads(target);
    this.#receiver.want(target);
  }

  /** @throws {PlexoError} (rejects) if the broker refuses the subscription, or MQTT cannot express it. */
  protected override async inEffect(target: TopicPattern): Promise<void> {
    let connection: MqttConnection | undefined;
    do {
      await this.untilReady(() => {
        this.opening.check();
        return this.isClosing || (this.#link.connection !== undefined && this.#adapters.isReady);
      });
      connection = this.#link.connection;
      await this.#link.subscriptions.settled();
      // If the connection has broken, the next one sends all subscriptions again.
    } while (!this.isClosing && (connection === undefined || connection !== this.#link.connection));
    const refusal = this.interest.refusalOf(target);
    if (refusal !== undefined) throw refusal;
  }

  #synapseFor(topic: string | undefined): MqttSynapse | undefined {
    const synapse = topic === undefined ? "malformed" : this.synapseForArrival(topic);
    if (typeof synapse === "object") return synapse;
    // No incident: a pattern also matches the topics of other clients, which may have any name.
    if (synapse === "malformed") this.otherCounters.countDropped(synapse, 1);
    else this.droppedElsewhere(synapse, topic);
    return undefined;
  }

  /** @internal For its synapses. */
  deliver(synapse: MqttSynapse, arrival: Arrival): Wait {
    if (this.#calls.direct?.admits(synapse.topic, arrival) === false) return undefined;
    return this.arrivedAt(synapse, arrival.bytes, arrival.label, arrival.notes);
  }

  // Readiness and lifecycle.

  /** A broker does not report its subscribers. */
  protected override receivers(): undefined {
    return undefined;
  }

  protected override isReady(topic: string, receivers: number | undefined): boolean {
    this.opening.check();
    if (receivers === undefined)
      return !this.#pauses.isProbing && this.#link.connection !== undefined;
    throw new UsageError(
      `${this.name} cannot count the receivers of ${topic}; MQTT does not report them`,
      {
        details: { topic, receivers },
      },
    );
  }

  /** @internal */
  hasDeviceKey(topic: string, key: string): boolean {
    return this.#adapters.reports(topic, key);
  }

  /** @internal */
  protected override drain(endsMs: number): Wait {
    const jobs = this.#member?.drain(
      handlersEndMs(endsMs),
      () => this.#outbox.passed(),
      () => this.#receiver.leaveGroup(),
    );
    return joinWaits(jobs, this.#drainCommands(endsMs));
  }

  /** Discovery needs an open plexus to start, and commands may be waiting for that. */
  #drainCommands(endsMs: number): Wait {
    const idle = this.#hasDrained ? undefined : this.#adapters.drain();
    if (idle === undefined) return undefined;
    return closeWithin(endsMs, async (lingerOver) => {
      await Promise.race([idle, lingerOver]);
      this.#hasDrained = true;
    });
  }

  protected override async shut(endsMs: number): Promise<void> {
    this.#adapters.stop();
    await this.linger(endsMs, async (lingerOver) => {
      // A ganglion without a connection waits for one only if it has messages to send.
      await Promise.race([Promise.all([this.#outbox.empty(), this.#broker.passed()]), lingerOver]);
      this.#outbox.close(new ClosedError("the ganglion was closed while the message waited"));
      await this.#link.close(lingerOver);
      await Promise.all([...this.synapses.values()].map((synapse) => synapse.close(lingerOver)));
    });
  }

  override ref(): void {
    this.#outbox.ref();
    this.#link.hold(true);
  }

  override unref(): void {
    this.#outbox.unref();
    this.#link.hold(false);
  }
}

/** @throws {UsageError} */
function checkDelivery(group: string | undefined, qos: number): void {
  if (qos !== 0 && qos !== 1) throw new UsageError(`qos must be 0 or 1, but is ${qos}`);
  if (group === undefined || (isTopicName(group) && !group.includes("/"))) return;
  throw new UsageError(`group ${JSON.stringify(group)} must be a name without /, + or #`, {
    details: { group },
  });
}
