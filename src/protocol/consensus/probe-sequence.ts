/**
 * The probe sequence of a type: its preferred addresses, best first. All nodes compute the same
 * sequence, so nodes in different partitions usually choose the same address.
 */
import { fnv1a, fnv1aOfWord, mix } from "../hash.ts";
import { encodeUtf8 } from "../utf8.ts";
import type { AddressSpace } from "./address-space.ts";

/** Only this many probes count when two records are compared. */
export const probesRanked = 64;

/** How many probes are tried before the network is searched address by address. */
const probesTried = 256;

/** How many addresses the linear search covers: the size of the default network. */
const addressesTried = 65_536;

/**
 * The address that `typeName` prefers most (`index` 0), second (1) and so on, as an offset below
 * `size`: MurmurHash3's finalizer over FNV-1a (32 bits) of the name in UTF-8 and of the index in four
 * bytes, the most significant first, modulo the size.
 */
export function probe(typeName: string, index: number, size: number): number {
  return probeFrom(fnv1a(encodeUtf8(typeName)), index, size);
}

/** The index of the probe that gives `address`; Infinity if none of the first 64 does. */
export function probeIndexOf(typeName: string, address: number, size: number): number {
  const nameHash = fnv1a(encodeUtf8(typeName));
  for (let index = 0; index < probesRanked; index += 1) {
    if (probeFrom(nameHash, index, size) === address) return index;
  }
  return Number.POSITIVE_INFINITY;
}

/**
 * Chooses the address for a type that has none.
 * @returns undefined if no address is free.
 */
export function chooseAddress(
  typeName: string,
  space: AddressSpace,
  isFree: (address: number) => boolean,
): number | undefined {
  for (let index = 0; index < probesTried; index += 1) {
    const address = probe(typeName, index, space.size);
    if (isFree(address)) return address;
  }
  const first = probe(typeName, 0, space.size);
  for (let step = 1; step < Math.min(space.size, addressesTried); step += 1) {
    const address = (first + step) % space.size;
    if (isFree(address)) return address;
  }
  return undefined;
}

function probeFrom(nameHash: number, index: number, size: number): number {
  return mix(fnv1aOfWord(index, nameHash)) % size;
}
