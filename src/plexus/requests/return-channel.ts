/** Sends the frames of a responder back along the route of the requester's last frame. */
import type { Impulse } from "../../core/impulse.ts";
import type { CallChannel, ResponderFrame } from "../../protocol/requests/call-frame.ts";
import type { Hop } from "../calls/next-hop.ts";

export class ReturnChannel implements CallChannel<ResponderFrame<Impulse>> {
  hop: Hop;

  constructor(hop: Hop) {
    this.hop = hop;
  }

  send(frame: ResponderFrame<Impulse>): Error | undefined {
    return this.hop.send(frame);
  }

  get isBlocked(): boolean {
    return this.hop.isBlocked;
  }

  get isReachable(): boolean {
    return this.hop.isReachable;
  }
}
