/**
 * A radix tree that finds the holders (subscribers) of all prefixes of a topic in one pass. A run
 * of bytes without branches is one edge.
 */

/** A prefix with holders, or one where longer prefixes branch. */
export class PrefixNode<H> {
  /**
   * The whole prefix, one character per byte, because a short string takes less memory than a short
   * array. The part after the parent's prefix is the label of the edge.
   */
  readonly text: string;
  /** Undefined only for the root, which is the empty prefix. */
  parent: PrefixNode<H> | undefined;
  #holders: H[] = [];
  /** In ascending order of the byte after this prefix. No two have the same byte. */
  readonly #children: PrefixNode<H>[] = [];

  constructor(text: string, parent: PrefixNode<H> | undefined) {
    this.text = text;
    this.parent = parent;
  }

  /** In no particular order. */
  get holders(): readonly H[] {
    return this.#holders;
  }

  /** @returns The index of the new holder. */
  addHolder(holder: H): number {
    if (this.#holders.length > 0) return this.#holders.push(holder) - 1;
    // Most nodes have one holder, and `push` would allocate room for 17.
    this.#holders = [holder];
    return 0;
  }

  /**
   * Removes the holder at `index`, and moves the last holder into the gap.
   * @returns The moved holder; undefined if none was moved.
   */
  removeHolder(index: number): H | undefined {
    const last = this.#holders.pop();
    if (last === undefined || index === this.#holders.length) return undefined;
    this.#holders[index] = last;
    return last;
  }

  get childCount(): number {
    return this.#children.length;
  }

  /** The child whose edge begins with `byte`, if there is one. */
  child(byte: number | undefined): PrefixNode<H> | undefined {
    if (byte === undefined) return undefined;
    const child = this.#children[this.#indexOf(byte)];
    return child !== undefined && this.#edgeByteOf(child) === byte ? child : undefined;
  }

  /** Makes `node` a child. It replaces any child whose edge begins with the same byte. */
  setChild(node: PrefixNode<H>): void {
    const byte = this.#edgeByteOf(node);
    const isReplacing = this.child(byte) !== undefined;
    this.#children.splice(this.#indexOf(byte), isReplacing ? 1 : 0, node);
    node.parent = this;
  }

  removeChild(child: PrefixNode<H>): void {
    this.#children.splice(this.#indexOf(this.#edgeByteOf(child)), 1);
  }

  /** The only child; undefined if there are none or several. */
  get onlyChild(): PrefixNode<H> | undefined {
    return this.#children.length === 1 ? this.#children[0] : undefined;
  }

  #edgeByteOf(child: PrefixNode<H>): number {
    return child.text.charCodeAt(this.text.length);
  }

  /** The index of the child with `byte`, or the index at which to insert it. */
  #indexOf(byte: number): number {
    let low = 0;
    let high = this.#children.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      // "as": `middle` is below `high`, so the child exists.
      if (this.#edgeByteOf(this.#children[middle] as PrefixNode<H>) < byte) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}

export class PrefixTree<H> {
  readonly #root = new PrefixNode<H>("", undefined);

  /**
   * Finds the node of the longest prefix of `topic`. Its ancestors are the nodes of all shorter
   * prefixes. Reads each byte of the topic at most twice.
   */
  longest(topic: Uint8Array): PrefixNode<H> {
    let node = this.#root;
    for (;;) {
      const depth = node.text.length;
      const next = node.child(topic[depth]);
      if (next === undefined || sharedLength(next.text, topic, depth) < next.text.length) {
        return node;
      }
      node = next;
    }
  }

  /** The node of exactly this prefix, if there is one. */
  find(prefix: Uint8Array): PrefixNode<H> | undefined {
    const node = this.longest(prefix);
    return node.text.length === prefix.length ? node : undefined;
  }

  /** Finds or creates the node of exactly this prefix. Add a holder to it, or `release` it. */
  obtain(prefix: Uint8Array): PrefixNode<H> {
    const above = this.longest(prefix);
    const depth = above.text.length;
    if (depth === prefix.length) return above;
    const existing = above.child(prefix[depth]);
    if (existing === undefined) return insert(prefix, above);
    // Split the edge where the prefix ends, or where it differs from the existing child.
    const fork = insert(prefix.subarray(0, sharedLength(existing.text, prefix, depth)), above);
    fork.setChild(existing);
    return fork.text.length === prefix.length ? fork : insert(prefix, fork);
  }

  /** Removes a node without holders, unless prefixes branch there. */
  release(node: PrefixNode<H>): void {
    const parent = node.parent;
    if (parent === undefined || node.holders.length > 0 || node.childCount > 1) return;
    if (node.onlyChild !== undefined) {
      parent.setChild(node.onlyChild);
      return;
    }
    parent.removeChild(node);
    this.release(parent);
  }
}

function insert<H>(prefix: Uint8Array, parent: PrefixNode<H>): PrefixNode<H> {
  const node = new PrefixNode(textOf(prefix), parent);
  parent.setChild(node);
  return node;
}

/** The length of the common prefix. The first `from` bytes are known to be equal. */
function sharedLength(text: string, bytes: Uint8Array, from: number): number {
  const lengthMax = Math.min(text.length, bytes.length);
  let length = from;
  while (length < lengthMax && text.charCodeAt(length) === bytes[length]) length++;
  return length;
}

// This many arguments fit on any stack.
const argumentsMax = 4_096;

/** Builds a new string, because a substring would keep its whole parent string in memory. */
function textOf(bytes: Uint8Array): string {
  const pieces: string[] = [];
  for (let at = 0; at < bytes.length; at += argumentsMax) {
    pieces.push(String.fromCharCode(...bytes.subarray(at, at + argumentsMax)));
  }
  return pieces.join("");
}
