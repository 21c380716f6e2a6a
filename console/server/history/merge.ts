/** Merges sorted sequences. */

interface Cursor<T> {
  item: T;
  readonly rest: Iterator<T>;
}

/** Yields the items of all sequences, each of which must be sorted by `serial`, in that order. */
export function* mergeBySerial<T extends { readonly serial: number }>(
  sequences: readonly Iterable<T>[],
): Generator<T> {
  // A binary heap. A sorted array is one.
  const heap: Cursor<T>[] = sequences
    .flatMap((sequence) => {
      const rest = sequence[Symbol.iterator]();
      const first = rest.next();
      return first.done === true ? [] : { item: first.value, rest };
    })
    .sort((one, other) => one.item.serial - other.item.serial);
  for (let top = heap[0]; top !== undefined; top = heap[0]) {
    yield top.item;
    const next = top.rest.next();
    if (next.done !== true) top.item = next.value;
    const moved = next.done === true ? heap.pop() : top;
    if (moved !== undefined && heap.length > 0) siftDown(heap, moved);
  }
}

function siftDown<T extends { readonly serial: number }>(
  heap: Cursor<T>[],
  cursor: Cursor<T>,
): void {
  const serialAt = (index: number): number => heap[index]?.item.serial ?? Infinity;
  let index = 0;
  for (;;) {
    const left = 2 * index + 1;
    const least = serialAt(left + 1) < serialAt(left) ? left + 1 : left;
    const child = heap[least];
    if (child === undefined || child.item.serial >= cursor.item.serial) break;
    heap[index] = child;
    index = least;
  }
  heap[index] = cursor;
}
