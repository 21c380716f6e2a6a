/** The one connection between two members of a mesh. Each side publishes and subscribes on it. */

import type { Connection } from "../../io/connection.ts";
import { CompactReader } from "../../protocol/compact/reader.ts";
import { decodeGossip, encodeGossip, type Gossip } from "../../protocol/mesh/gossip.ts";
import type { Span } from "../../protocol/span.ts";
import { encodeCommand } from "../../protocol/zmtp/command.ts";
import { SubscriberLink, type SubscriberLinkOwner } from "../pubsub/subscriber-link.ts";
import type { PubSubSynapse } from "../pubsub/synapse.ts";
import { FlushWaiters } from "../wire/flush-waiters.ts";
import type { CompactReceiver } from "../wire/link.ts";
import { NumberedSynapses } from "../wire/numbered-synapses.ts";

export interface MeshLinkOwner extends SubscriberLinkOwner, CompactReceiver<MeshLink> {
  gossipReceived(gossip: Gossip): void;
}

export class MeshLink extends SubscriberLink {
  /** The synapses of the topics that the peer has numbered. */
  readonly synapses: NumberedSynapses<PubSubSynapse> = new NumberedSynapses();
  readonly #owner: MeshLinkOwner;
  readonly #message = new CompactReader();
  readonly #syncs: FlushWaiters = new FlushWaiters(() => {
    this.#syncs.sent();
    this.sendCommand(encodeCommand("SYNC", new Uint8Array(0)));
  });

  constructor(connection: Connection, owner: MeshLinkOwner) {
    super(connection, owner);
    this.#owner = owner;
    void this.gone.then(() => this.#syncs.end());
  }

  sendSubscription(prefix: Uint8Array, isWanted: boolean): void {
    this.sendCommand(encodeCommand(isWanted ? "SUBSCRIBE" : "CANCEL", prefix));
  }

  /** Resolves when the peer has the subscriptions. Unlike a PING, this does not wait for its reactants. */
  subscribed(): Promise<void> {
    return this.supportsControl ? this.#syncs.wait() : Promise.resolve();
  }

  sendGossip(gossip: Gossip): void {
    this.sendCommand(encodeCommand("PEERS", encodeGossip(gossip)));
  }

  // Called by the connection.

  command(name: string, data: Uint8Array): void {
    if (name === "SUBSCRIBE") this.subscribe(data);
    else if (name === "CANCEL") this.cancel(data);
    else if (name === "SYNC") this.sendCommand(encodeCommand("SYNCED", new Uint8Array(0)));
    else if (name === "SYNCED") this.#syncs.answered();
    else if (name === "PEERS") this.#owner.gossipReceived(decodeGossip(data));
  }

  protected override receive(body: Span, more: boolean): void {
    this.receiveCompact(body, more, this.#message, this.#owner);
  }
}
