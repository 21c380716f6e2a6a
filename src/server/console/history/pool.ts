/** A memory budget that types share. The largest user pays, so a fast type cannot evict a slow one. */

/** One type's part of a pool. */
export interface Share {
  readonly bytes: number;
  /** Records an allocation, or with a negative number a release. */
  charge(bytes: number): void;
}

interface Member {
  bytes: number;
  readonly shrink: () => void;
  readonly owner: unknown;
}

export class Pool {
  readonly #bytesMax: number;
  #members: Member[] = [];
  /** The largest members that have not paid yet. Finding them anew each time would be slow. */
  #largest: Member[] = [];
  #bytes = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** @param shrink Releases a part of the share. Only `enforce` calls it. */
  join(shrink: () => void, owner?: unknown): Share {
    const member = {
      bytes: 0,
      shrink,
      owner,
      charge: (bytes: number): void => {
        member.bytes += bytes;
        this.#bytes += bytes;
      },
    };
    this.#members.push(member);
    return member;
  }

  /** Removes the shares of an owner. */
  leave(owner: unknown): void {
    for (const member of this.#members) if (member.owner === owner) this.#bytes -= member.bytes;
    this.#members = this.#members.filter((member) => member.owner !== owner);
    this.#largest = [];
  }

  /** Shrinks the largest shares until the pool is within its budget. */
  enforce(): void {
    while (this.#bytes > this.#bytesMax) {
      const before = this.#bytes;
      if (this.#largest.length === 0) {
        const most = this.#members.reduce((max, { bytes }) => Math.max(max, bytes), 0);
        this.#largest = this.#members.filter(({ bytes }) => bytes >= 0.9 * most);
      }
      this.#largest.pop()?.shrink();
      if (this.#bytes >= before) return;
    }
  }
}
