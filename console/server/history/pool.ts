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
}

export class Pool {
  readonly #bytesMax: number;
  readonly #members: Member[] = [];
  #bytes = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** @param shrink Releases a part of the share. Only `enforce` calls it. */
  join(shrink: () => void): Share {
    const member = {
      bytes: 0,
      shrink,
      charge: (bytes: number): void => {
        member.bytes += bytes;
        this.#bytes += bytes;
      },
    };
    this.#members.push(member);
    return member;
  }

  /** Shrinks the largest shares until the pool is within its budget. */
  enforce(): void {
    while (this.#bytes > this.#bytesMax) {
      const before = this.#bytes;
      this.#members.reduce((most, each) => (each.bytes > most.bytes ? each : most)).shrink();
      if (this.#bytes >= before) return;
    }
  }
}
