/** Starts the control services of a plexus at their first use, and closes them. */

import type { Ganglion, Junction } from "../core/ganglion.ts";
import type { Talk } from "../core/talk.ts";
import { background, nextRealTask, systemClock } from "../io/clock.ts";
import { makeLatch } from "../util/waiting/latch.ts";
import type { Wait } from "../util/waiting/wait.ts";
import { sendCloseNotices } from "./control/close-notice.ts";
import { NestedControl } from "./control/nested-control.ts";
import type { ControlServices } from "./control-services.ts";
import type { PlexusHost } from "./host.ts";
import type { PlexusSynapse } from "./plexus-synapse.ts";

/** The longest time for which a closing sender waits for observers. */
const observersMsMax = 1_000;
/** An observer reacts within this time, apart from the delay of the network. */
const replyMs = 30;
const stepMs = 5;

/** The types that observers may want to know. */
interface SentTypes {
  readonly sent: readonly PlexusSynapse[];
  readonly hasNewSchema: (synapse: PlexusSynapse) => boolean;
  readonly hasRecentSchema: (synapse: PlexusSynapse) => boolean;
}

export class ControlFacade {
  /** Undefined until their first use. */
  services: ControlServices | undefined;
  readonly #host: PlexusHost;
  /** How many transports have a server that stores values. */
  #storeCount = 0;
  readonly #createServices: () => ControlServices;
  /** Carries control messages to the parent plexus, if there is one. */
  #parent: Talk | undefined;
  #isClosed = false;

  constructor(host: PlexusHost, createServices: () => ControlServices) {
    this.#host = host;
    this.#createServices = createServices;
  }

  /** Returns the services, which the first call starts. Those of a closed plexus are closed. */
  obtain(): ControlServices {
    if (this.services !== undefined) return this.services;
    this.services = this.#createServices();
    if (this.#isClosed) this.services.router.close();
    else this.gangliaChanged();
    return this.services;
  }

  /**
   * Starts the services now if snapshot requests can arrive only after they have joined a multicast
   * group, subscribed, or announced their topics to a server. Otherwise the first request starts them.
   * @param isPublisher True if the plexus has sent kept values.
   */
  startIfNeeded(isPublisher: boolean): void {
    if (this.services !== undefined) return;
    const carriers = this.#carriers;
    // Only bridges and publishers get such requests.
    const getsRequests = carriers.length > 1 || isPublisher;
    const mustAttend = carriers.some(({ isShared, serve }) => isShared || serve !== undefined);
    if (getsRequests && mustAttend) this.obtain();
  }

  /** Lets a sender that closes describe itself to observers whose subscriptions are still in flight. */
  #describe({ sent, hasNewSchema, hasRecentSchema }: SentTypes, endsMs: number): Wait {
    if (sent.length === 0) return undefined;
    const mayBeFetched = sent.some(this.#isBlind ? hasRecentSchema : hasNewSchema);
    const isDue = mayBeFetched || this.#isObserverJoining;
    const timeMs = Math.min(observersMsMax, (endsMs - systemClock.nowMs()) / 2);
    if (!isDue || timeMs <= 0) return undefined;
    return this.#awaitObservers(timeMs);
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
      void this.obtain().receive(message, undefined, peer);
    });
  }

  /**
   * Sends the close notice, and closes the router.
   * @param all This facade, and those of the nested plexuses that close with this one.
   * @param hasPublisher True if any of those plexuses has sent kept values.
   * @returns A promise if the notice has to wait for an observer, a transport or a nested plexus.
   */
  close(
    all: readonly ControlFacade[],
    hasPublisher: boolean,
    endsMs: number,
    types: SentTypes,
  ): Wait {
    const close = (): Wait => this.#close(all, hasPublisher, endsMs);
    return this.#describe(types, endsMs)?.then(close) ?? close();
  }

  #close(all: readonly ControlFacade[], hasPublisher: boolean, endsMs: number): Wait {
    // Observers take a nested plexus whose notice is cut off for one that has crashed.
    const hasObserved = all.some((each) => each !== this && each.services?.isObserved === true);
    const hasNotice = (hasPublisher || hasObserved) && this.#carriers.length > 0;
    if (!hasNotice || systemClock.nowMs() >= endsMs) return this.#closeRouter();
    const routers = all.map((each) => each.obtain().router);
    const mustWait = all.length > 1 || routers.some((each) => each.isNewSender && each.isOpening);
    if (!mustWait) return this.#closeRouter();
    return sendCloseNotices(routers, endsMs).then(() => this.#closeRouter());
  }

  #closeRouter(): undefined {
    this.#isClosed = true;
    this.services?.router.close();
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
