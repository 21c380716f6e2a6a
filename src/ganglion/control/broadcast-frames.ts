/**
 * Adds sender and recipient to control messages on a medium where every node receives every frame,
 * such as a multicast group:
 *
 * ```
 * from     8 bytes: the name of the sender
 * to       8 bytes: the name of the only recipient, or 0 for all
 * ...      the message
 * ```
 */

import { originOfText, textOfOrigin } from "../../core/impulse-id.ts";
import { PeerError } from "../../util/errors.ts";

const headByteCount = 16;

/** An incoming control message for this node, or for all nodes. */
export interface ReceivedControl {
  readonly from: string;
  /** True if this node is the only recipient. */
  readonly isUnicast: boolean;
  /** A view into the frame. */
  readonly message: Uint8Array;
}

/**
 * Writes and reads frames for one node. A name is a nonzero 64-bit number as 16 hexadecimal digits.
 */
export class BroadcastFrames {
  readonly name: string;
  readonly #high: number;
  readonly #low: number;

  constructor(name: string) {
    this.name = name;
    ({ originHigh: this.#high, originLow: this.#low } = originOfText(name));
  }

  /** @param peer The only recipient; undefined for all. */
  frame(message: Uint8Array, peer: string | undefined): Uint8Array {
    const frame = new Uint8Array(headByteCount + message.length);
    const head = new DataView(frame.buffer);
    head.setInt32(0, this.#high);
    head.setInt32(4, this.#low);
    if (peer !== undefined) {
      const { originHigh, originLow } = originOfText(peer);
      head.setInt32(8, originHigh);
      head.setInt32(12, originLow);
    }
    frame.set(message, headByteCount);
    return frame;
  }

  /**
   * Returns undefined for this node's own frames, and for frames addressed to another node.
   * @throws {PeerError} if the frame is too short.
   */
  read(frame: Uint8Array): ReceivedControl | undefined {
    if (frame.length < headByteCount) {
      throw new PeerError(
        `a control frame has ${frame.length} bytes, but needs at least ${headByteCount}`,
        { details: { byteCount: frame.length, bytesMin: headByteCount } },
      );
    }
    const head = new DataView(frame.buffer, frame.byteOffset, headByteCount);
    const [toHigh, toLow] = [head.getInt32(8), head.getInt32(12)];
    const isForOne = toHigh !== 0 || toLow !== 0;
    if (isForOne && !this.#isOwn(toHigh, toLow)) return undefined;
    const [originHigh, originLow] = [head.getInt32(0), head.getInt32(4)];
    if (this.#isOwn(originHigh, originLow)) return undefined;
    const from = textOfOrigin({ originHigh, originLow });
    return { from, isUnicast: isForOne, message: frame.subarray(headByteCount) };
  }

  #isOwn(high: number, low: number): boolean {
    return low === this.#low && high === this.#high;
  }
}
