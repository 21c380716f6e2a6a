/**
 * Replaces the plexus ids that an untrusted client uses, so that it cannot pose as another sender.
 * Others know each id by a hash with the client's secret and its user. The hash survives a restart of
 * the server, no other client can produce it, and it never passes from one user to another.
 */
import { inspect } from "node:util";
import { type Label, originOfText, textOfOrigin } from "../../core/impulse-id.ts";
import { shortHash } from "../../io/websocket-listener.ts";
import { PeerError } from "../../util/errors.ts";

/** A page has one id for each of its plexuses, and one for its ganglion. */
const idsMax = 16;

export class ClientIds {
  readonly #secret: string;
  readonly #publicIds = new Map<string, string>();
  readonly #ownIds = new Map<string, string>();
  readonly #added: (publicId: string) => void;
  #last: { readonly own: Label; readonly high: number; readonly low: number } | undefined;

  constructor(secret: string, user: unknown, added: (publicId: string) => void) {
    const whole = { depth: null, maxArrayLength: null, maxStringLength: null, sorted: true };
    this.#secret = JSON.stringify([secret, inspect(user, whole)]);
    this.#added = added;
  }

  get all(): Iterable<string> {
    return this.#ownIds.keys();
  }

  /** @throws {PeerError} if the client uses too many ids. */
  publicIdOf(ownId: string): string {
    const known = this.#publicIds.get(ownId);
    if (known !== undefined) return known;
    if (this.#publicIds.size === idsMax) {
      throw new PeerError(`more than ${idsMax} senders; a bridge needs the permission isTrusted`);
    }
    const publicId = shortHash(`id ${ownId} ${this.#secret}`);
    this.#publicIds.set(ownId, publicId);
    this.#ownIds.set(publicId, ownId);
    this.#added(publicId);
    return publicId;
  }

  /** Undefined if the id is not one of this client's. */
  ownIdOf(publicId: string): string | undefined {
    return this.#ownIds.get(publicId);
  }

  /** @throws {PeerError} as `publicIdOf`. */
  publicLabelOf(label: Label): Label {
    let last = this.#last;
    if (last?.own.originHigh !== label.originHigh || last.own.originLow !== label.originLow) {
      const { originHigh, originLow } = originOfText(this.publicIdOf(textOfOrigin(label)));
      this.#last = last = { own: label, high: originHigh, low: originLow };
    }
    const { sequence, hops } = label;
    return { originHigh: last.high, originLow: last.low, sequence, hops };
  }
}
