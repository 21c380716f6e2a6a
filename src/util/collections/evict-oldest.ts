/**
 * Caps a Set or Map at `countMax` entries. When it exceeds the cap, evicts the oldest sixteenth.
 * @param evict Removes an entry by its key. Default: `delete`.
 */
export function evictOldest<Key>(
  entries: Set<Key> | Map<Key, unknown>,
  countMax: number,
  evict: (key: Key) => void = (key) => void entries.delete(key),
): void {
  if (entries.size <= countMax) return;
  // Evict in batches, because finding the oldest entry skips the slots of all entries deleted
  // before it. Evicting one at a time took 23 µs at 8,192 entries (Node 20).
  let count = Math.ceil(countMax / 16);
  for (const oldest of entries.keys()) {
    evict(oldest);
    count -= 1;
    if (count === 0) return;
  }
}
