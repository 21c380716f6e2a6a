/**
 * The plexus in which a monitor subscribes to kept values. It is nested in the monitored plexus.
 * A plexus has one replica and one `keep` for each topic, so states of undecoded values would
 * conflict there with the neurons of the program.
 */
import { type ArrivalMetadata, Impulse } from "../../core/impulse.ts";
import type { Label } from "../../core/impulse-id.ts";
import type { Neuron } from "../../core/neuron.ts";
import type { Control } from "../../plexus/internals.ts";
import { Plexus } from "../../plexus/plexus.ts";
import type { Heartbeat, Snapshot } from "../../protocol/kept/control-messages.ts";
import type { Wait } from "../../util/waiting/wait.ts";

/** The value of a message that was reported when it arrived. */
export class ReportedValue extends Uint8Array {}

/** Replicas need a payload only to recognize a device's retained message as the same reading. */
const payloadBytesMax = 1_024;
const omitted = new ReportedValue(0);

export class KeptSubscriber extends Plexus {
  readonly #control: Control = this.internals.control;

  /** @param controlReceived Called with each heartbeat, and each part of a snapshot. */
  constructor(controlReceived: (message: Heartbeat | Snapshot) => void) {
    super({ name: "monitor", visibility: "hidden" });
    void this.#control.whenLoaded(({ router }) => {
      router.register({
        messageReceived: (message) => {
          if (message.kind === "beat" || message.kind === "told") controlReceived(message);
        },
      });
    });
  }

  /** Messages come through `record` instead, after they have been reported. */
  override transduce(): Wait {
    return undefined;
  }

  /** The monitored plexus has another transport, whose server may have stored values. */
  transportAdded(): void {
    void this.#control.whenLoaded(({ router }) => router.peersChanged());
  }

  /** Passes a message to the state of its topic. */
  record(
    neuron: Neuron<Uint8Array>,
    label: Label | undefined,
    metadata: ArrivalMetadata,
    payload?: Uint8Array,
  ): void {
    const value =
      payload && payload.length <= payloadBytesMax ? new ReportedValue(payload) : omitted;
    const impulse = Impulse.ofBytes(neuron, value, undefined, label, metadata);
    if (this.#control.services?.kept.takeMessage(value, impulse) === true) return;
    // The state buffers it while its code is loading.
    impulse.claim();
    void super.transduce(impulse);
  }
}
