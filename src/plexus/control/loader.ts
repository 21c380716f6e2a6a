/**
 * Loads the code for control messages on demand, so that a program that never needs it does not pay
 * for it. Control messages that arrive earlier wait until it is loaded.
 */

import type { Ganglion, Junction } from "../../core/ganglion.ts";
import { dropIncident, failureIncident } from "../../core/incident.ts";
import type { Talk } from "../../core/talk.ts";
import { background, nextRealTask, systemClock } from "../../io/clock.ts";
import { ClosedError } from "../../util/errors.ts";
import { makeLatch } from "../../util/waiting/latch.ts";
import type { Wait } from "../../util/waiting/wait.ts";
import type { PlexusHost } from "../host.ts";
import type { PlexusSynapse } from "../plexus-synapse.ts";
import type { sendCloseNotices } from "./close-notice.ts";
import { NestedControl } from "./nested-control.ts";
import type { ControlRouter } from "./router.ts";

/** The longest time for which a closing sender waits for observers. */
const observersMsMax = 1_000;
/** An observer reacts within this time, apart from the delay of the network. */
const replyMs = 30;
const stepMs = 5;
/** The limits for the messages that wait for the code. Further ones are dropped, and reported. */
const earlyCountMax = 10_000;
const earlyBytesMax = 64 * 2 ** 20;

/** The types that observers may want to know. */
interface SentTypes {
  readonly sent: readonly PlexusSynapse[];
  readonly hasNewSchema: (synapse: PlexusSynapse) => boolean;
  readonly hasRecentSchema: (synapse: PlexusSynapse) => boolean;
}

/** What the loader needs from the lazily loaded module. */
interface LoadedModule {
  readonly sendCloseNotices: typeof sendCloseNotices;
}

/** What the loader needs from the services that it starts. */
interface LoadedServices {
  readonly router: ControlRouter;
  readonly isObserved: boolean;
  receive(
    message: Uint8Array,
    from: Ganglion | undefined,
    peer: string | undefined,
    topic?: string,
  ): Wait;
}

export class ControlLoader<Module extends LoadedModule, Services extends LoadedServices> {
  /** Undefined until the code is loaded. */
  services: Services | undefined;
  readonly #host: PlexusHost;
  /** How many transports have a server that stores values. */
  #storeCount = 0;
  readonly #importModule: () => Promise<Module>;
  readonly #createServices: (module: Module) => Services;
  #loading: Promise<Services> | undefined;
  /** Each passes on a control message that has arrived before the code was loaded. */
  readonly #early = new Set<(services: Services) => void>();
  #earlyBytes = 0;
  /** Carries control messages to the parent plexus, if there is one. */
  #parent: Talk | undefined;

  constructor(
    host: PlexusHost,
    importModule: () => Promise<Module>,
    createServices: (module: Module) => Services,
  ) {
    this.#host = host;
    this.#importModule = importModule;
    this.#createServices = createServices;
  }

  /** @throws {ClosedError} (rejects) if the plexus closes meanwhile. */
  load(): Promise<Services> {
    this.#loading ??= this.#importModule().then((module) => {
      this.#host.checkOpen();
      return this.#start(module);
    });
    return this.#loading;
  }

  /** Runs an action once the code is loaded, unless the plexus closes meanwhile. */
  async whenLoaded(action: (services: Services) => void): Promise<void> {
    try {
      action(await this.load());
    } catch (cause) {
      if (!(cause instanceof ClosedError)) this.#reportFailure(cause);
    }
  }

  /**
   * Loads the code now if snapshot requests can arrive only after it has joined a multicast group,
   * subscribed, or announced its topics to a server. Otherwise the first request loads it.
   * @param isPublisher True if the plexus has sent kept values.
   */
  loadIfNeeded(isPublisher: boolean): void {
    if (this.#loading !== undefined) return;
    const carriers = this.#carriers;
    // Only bridges and publishers get such requests.
    const getsRequests = carriers.length > 1 || isPublisher;
    const mustAttend = carriers.some(({ isShared, serve }) => isShared || serve !== undefined);
    if (getsRequests && mustAttend) void this.whenLoaded(() => {});
  }

  #start(module: Module): Services {
    if (this.services !== undefined) return this.services;
    this.services = this.#createServices(module);
    this.gangliaChanged();
    return this.services;
  }

  /** A bundle may lack the module. A request from a peer must not crash the program then. */
  #reportFailure(cause: unknown): void {
    const incident = failureIncident("reactant-failed", "kept values do not work here", cause);
    this.#host.report({ ganglion: this.#host.plexus.name, ...incident });
  }

  /**
   * Handles an incoming control message or call frame. A closing plexus still forwards control
   * messages, which may be the close notices of others.
   * @param from Undefined for the parent plexus.
   */
  receive(
    message: Uint8Array,
    from: Ganglion | undefined,
    peer: string | undefined,
    topic?: string,
  ): Wait {
    if (this.services !== undefined) return this.services.receive(message, from, peer, topic);
    // A copy, because the transport may reuse its buffer.
    const copy = message.slice();
    this.#holdUntilLoaded(
      copy.length,
      (services) => void services.receive(copy, from, peer, topic),
    );
    return undefined;
  }

  #holdUntilLoaded(byteCount: number, action: (services: Services) => void): void {
    if (this.#early.size >= earlyCountMax || this.#earlyBytes >= earlyBytesMax) {
      const cause = new Error("too many requests and control messages arrived during startup");
      const incident = dropIncident("queue-full", 1, cause);
      this.#host.report({ ganglion: this.#host.plexus.name, ...incident });
      return;
    }
    const remove = (): boolean => {
      const wasWaiting = this.#early.delete(deliver);
      if (wasWaiting) this.#earlyBytes -= byteCount;
      return wasWaiting;
    };
    const deliver = (services: Services): void => {
      if (remove()) action(services);
    };
    this.#early.add(deliver);
    this.#earlyBytes += byteCount;
    if (this.#host.isClosing()) return;
    void this.whenLoaded(deliver).then(() => this.#host.isClosing() || remove());
  }

  /** Lets a sender that closes describe itself to observers whose subscriptions are still in flight. */
  #describe({ sent, hasNewSchema, hasRecentSchema }: SentTypes, endsMs: number): Wait {
    if (sent.length === 0) return undefined;
    const mayBeFetched = sent.some(this.#isBlind ? hasRecentSchema : hasNewSchema);
    const isDue = mayBeFetched || this.#early.size > 0 || this.#isObserverJoining;
    const timeMs = Math.min(observersMsMax, (endsMs - systemClock.nowMs()) / 2);
    if (!isDue || timeMs <= 0) return undefined;
    return this.#awaitObservers(timeMs).catch((cause: unknown) => this.#reportFailure(cause));
  }

  /** A broker does not show its subscribers. */
  get #isBlind(): boolean {
    return this.#carriers.some(({ peers }) => peers === undefined);
  }

  get #isObserverJoining(): boolean {
    return this.services?.isObserved !== true && this.#carriers.some(({ isCalled }) => isCalled);
  }

  async #awaitObservers(timeMs: number): Promise<void> {
    const startedMs = systemClock.nowMs();
    const timeout = makeLatch();
    const timer = background.startTimer(timeMs, timeout.open);
    // A peer sends its subscription before it confirms a message.
    const flushes = this.#host.ganglia().flatMap(({ ganglion, control }) => {
      return control
        ? whileConnected(control, Promise.race([ganglion.flush(), timeout.opened]))
        : [];
    });
    await Promise.allSettled(flushes);
    timer.cancel();
    const flushMs = systemClock.nowMs() - startedMs;
    // Behind a broker, an observer subscribes when the message shows it this sender.
    let waitMs = this.#isBlind ? flushMs + replyMs : 0;
    // Steps are counted, because a test may have stopped the clock.
    for (let leftMs = timeMs - flushMs; leftMs > 0; leftMs -= stepMs, waitMs -= stepMs) {
      // Further observers subscribe at about the same time as the first.
      if (this.#isObserverJoining) waitMs = replyMs;
      if (this.#early.size > 0) {
        const services = this.#start(await this.#importModule());
        for (const deliver of this.#early) deliver(services);
        waitMs = Math.max(waitMs, stepMs);
      }
      if (waitMs <= 0 && !this.#carriers.some(({ isNew }) => isNew)) return;
      await nextRealTask(stepMs);
    }
  }

  get #carriers(): Talk[] {
    const carriers = this.#host.ganglia().flatMap(({ control }) => control ?? []);
    return this.#parent ? [...carriers, this.#parent] : carriers;
  }

  gangliaChanged(): void {
    const ganglia = this.#host.ganglia();
    this.services?.router.setGanglia(ganglia, this.#parent);
    const before = this.#storeCount;
    this.#storeCount = ganglia.filter(({ control }) => control?.store).length;
    if (this.#storeCount > before) announceStore(this.#host.outermost(), this.#host.plexus);
  }

  parentChanged(): void {
    const { plexus, origin } = this.#host;
    const junction = this.#host.junction();
    this.#parent =
      junction?.heard &&
      new NestedControl(
        "inner",
        origin.text,
        (message, peer) => void junction.heard?.(message, plexus, peer),
        // While backpressure pauses a transport, missing heartbeats do not show that a sender is gone.
        () =>
          this.#host
            .outermost()
            .ganglia()
            .some(({ control }) => control?.isHeld),
      );
  }

  /** Creates the carrier through which the parent plexus sends control messages to this one. */
  carrierForParent(): Talk {
    return new NestedControl("outer", this.#host.origin.text, (message, peer) => {
      void this.receive(message, undefined, peer);
    });
  }

  /**
   * Sends the close notice, and closes the router.
   * @param all This loader, and those of the nested plexuses that close with this one.
   * @param hasPublisher True if any of those plexuses has sent kept values.
   * @returns A promise if the notice has to wait for an observer, the code, a transport or a nested plexus.
   */
  close(
    all: readonly ControlLoader<Module, Services>[],
    hasPublisher: boolean,
    endsMs: number,
    types: SentTypes,
  ): Wait {
    const close = (): Wait => this.#close(all, hasPublisher, endsMs);
    return this.#describe(types, endsMs)?.then(close) ?? close();
  }

  #close(
    all: readonly ControlLoader<Module, Services>[],
    hasPublisher: boolean,
    endsMs: number,
  ): Wait {
    // Observers take a nested plexus whose notice is cut off for one that has crashed.
    const hasObserved = all.some((each) => each !== this && each.services?.isObserved === true);
    const hasNotice = hasPublisher || hasObserved;
    if (!hasNotice || !this.#mustNoticeWait(all.length > 1) || systemClock.nowMs() >= endsMs) {
      this.services?.router.close();
      return undefined;
    }
    return this.#importModule().then(
      async (module) => {
        const routers = all.map((each) => each.#start(module).router);
        await module.sendCloseNotices(routers, endsMs);
        this.services?.router.close();
      },
      (cause: unknown) => this.#reportFailure(cause),
    );
  }

  #mustNoticeWait(hasNested: boolean): boolean {
    if (this.#carriers.length === 0) return false;
    const router = this.services?.router;
    return router === undefined || hasNested || (router.isNewSender && router.isOpening);
  }
}

/** Ends the wait early once a transport is known to have no peer, and so no observer. */
async function whileConnected(control: Talk, wait: Promise<void>): Promise<void> {
  const absent = makeLatch();
  const check = (): void => {
    const peers = control.neighbours ?? control.peers;
    const isAlone = peers ? peers.size === 0 : control.calls?.reaches("") === false;
    if (isAlone && !control.isOpening) absent.open();
    else timer = background.startTimer(stepMs, check);
  };
  let timer = background.startTimer(stepMs, check);
  await Promise.race([wait, absent.opened]).finally(() => timer.cancel());
}

/** States read the servers of all plexuses that are nested in one another. */
function announceStore(host: PlexusHost, from: Ganglion): void {
  // "as": a plexus is the junction of its ganglia.
  (host.plexus as Ganglion & Junction).talkersChanged?.(from);
  for (const nested of host.nested()) announceStore(nested, from);
}
