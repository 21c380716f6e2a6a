/** The access that control messages, kept values and requests have to their plexus. */
import type { HandlerHook } from "../core/handler-hook.ts";
import type { ArrivalMetadata, Impulse } from "../core/impulse.ts";
import type { Replay } from "../core/local-sender.ts";
import type { Neuron } from "../core/neuron.ts";
import type { Receptor } from "../core/receptor.ts";
import type { Subscription } from "../core/subscription.ts";
import type { Wait } from "../util/waiting/wait.ts";
import type { CallHost } from "./calls/call-host.ts";
import type { PlexusSynapse } from "./plexus-synapse.ts";

export interface PlexusHost extends CallHost {
  /** The `name` option, if the program gave one. */
  readonly givenName: string | undefined;
  readonly aroundHandler: HandlerHook | undefined;
  /** Of the outermost plexus: the kept values that must not leave the process, as `SENDER TOPIC`. */
  readonly privateValues: Set<string>;
  /** The outermost plexus around this one, or this one. Only it knows all transports. */
  outermost(): PlexusHost;
  /** The plexuses among its ganglia. */
  nested(): readonly PlexusHost[];
  isClosing(): boolean;
  /** @throws {ClosedError} */
  checkOpen(): void;
  closedError(): Error;
  /** Finds or creates a neuron's synapse. @throws {UsageError | ClosedError} as `transmit` does. */
  synapseOf(neuron: Neuron): PlexusSynapse;
  /** See `PlexusSynapse.calledMs`. */
  calledMsOf(topic: string): number | undefined;
  /** Subscribes a receptor to the messages of a neuron. */
  addReceptor(neuron: Neuron, receptor: Receptor, signal?: AbortSignal): Subscription;
  /** Sets the metadata of a request or reply, and adds the trace context and the time. */
  stampCall(impulse: Impulse, marks: ArrivalMetadata): void;
  /** Stores a message of a kept topic in the last-value cache. @throws as `transmit` does. */
  keep(synapse: PlexusSynapse, impulse: Impulse, replay?: Replay): void;
  /** Sends a message to all its subscribers. @throws as `transmit` does. */
  transmit(synapse: PlexusSynapse, impulse: Impulse): Wait;
}

/** True if `inner` is `outer`, or is nested in it at any depth. */
export function encloses(outer: PlexusHost, inner: PlexusHost): boolean {
  return outer === inner || outer.nested().some((each) => encloses(each, inner));
}
