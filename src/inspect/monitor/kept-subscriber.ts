/**
 * The plexus in which a monitor subscribes to kept values. It is nested in the monitored plexus.
 * A plexus has one replica and one `keep` for each topic, so states of undecoded values would
 * conflict there with the neurons of the program.
 */
import { Impulse } from "../../core/impulse.ts";
import type { Neuron } from "../../core/neuron.ts";
import type { ControlServices } from "../../plexus/control-services.ts";
import { SubscribingPlexus } from "../../plexus/subscribing-plexus.ts";
import type { Heartbeat, Snapshot } from "../../protocol/kept/control-messages.ts";
import type { Wait } from "../../util/waiting/wait.ts";

/** The value of a message that was reported when it arrived. */
export class ReportedValue extends Uint8Array {}

/** Replicas need a payload only to recognize a device's retained message as the same reading. */
const payloadBytesMax = 1_024;
const omitted = new ReportedValue(0);

/**
 * Copies as much of a payload as a replica needs.
 * @param reusable The value that it replaces in the replica. It is overwritten if the length fits.
 */
export function reportedValueOf(payload?: Uint8Array, reusable?: ReportedValue): ReportedValue {
  if (payload === undefined || payload.length > payloadBytesMax) return omitted;
  if (reusable?.length !== payload.length) return new ReportedValue(payload);
  reusable.set(payload);
  return reusable;
}

export class KeptSubscriber extends SubscribingPlexus {
  readonly #control: ControlServices = this.internals.control.obtain();

  /** @param controlReceived Called with each heartbeat, and each part of a snapshot. */
  constructor(controlReceived: (message: Heartbeat | Snapshot) => void) {
    super("monitor");
    this.#control.router.register({
      messageReceived: (message) => {
        if (message.kind === "beat" || message.kind === "told") controlReceived(message);
      },
    });
  }

  /** Messages come through `record` instead, after they have been reported. */
  override transduce(): Wait {
    return undefined;
  }

  /** The monitored plexus has another transport, whose server may have stored values. */
  transportAdded(): void {
    this.#control.router.peersChanged();
  }

  hasSnapshotOf(topic: string, sender: string): boolean {
    return this.#control.router.syncOf(topic)?.hasSnapshotOf(sender) === true;
  }

  /** Passes a message to the state of its topic, with `value` in place of its payload. */
  record(neuron: Neuron<Uint8Array>, impulse: Impulse, value: ReportedValue): void {
    const { kept } = this.#control;
    const { label, key, isReplayed, isBacklog } = impulse;
    // The replica would replace a missing key, decode a local value, and hold on to a stream's history.
    const isUsable = key !== undefined && !impulse.holdsSentValue && !isReplayed && !isBacklog;
    if (isUsable && kept.takeMessage(value, impulse)) return;
    const { version, sentAtMs, staleAfterMs, delivery, missedAtMs } = impulse;
    const metadata = {
      key: key ?? "",
      version,
      sentAtMs,
      staleAfterMs,
      delivery,
      isReplayed,
      isBacklog,
      missedAtMs,
    };
    kept.takeMessage(value, Impulse.ofBytes(neuron, value, undefined, label, metadata));
  }
}
