/** A bit set of the topic numbers that have been announced to one peer. */

export class AnnouncedTopics {
  #words = new Int32Array(1);

  has(number: number): boolean {
    // Past the end the word is undefined, which bit operations treat as 0.
    return ((this.#words[number >>> 5] as number) & (1 << (number & 31))) !== 0;
  }

  add(number: number): void {
    const index = number >>> 5;
    if (index >= this.#words.length) {
      const words = new Int32Array(Math.max(index + 1, 2 * this.#words.length));
      words.set(this.#words);
      this.#words = words;
    }
    // "as": there is room.
    this.#words[index] = (this.#words[index] as number) | (1 << (number & 31));
  }
}
