/**
 * A message received from a NATS server. This file does not depend on the client library's types.
 */

import type { ArrivalMetadata } from "../../core/impulse.ts";
import type { Label } from "../../core/impulse-id.ts";

export interface NatsArrival {
  readonly bytes: Uint8Array;
  readonly label: Label | undefined;
  readonly notes: ArrivalMetadata | undefined;
  /**
   * Settles when the server has the ack or NAK of this message. The next message of the topic waits
   * for it.
   */
  readonly confirmed?: Promise<void> | undefined;
}
