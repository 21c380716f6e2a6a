/**
 * Holds the greatest known record of each type.
 *
 * Merging is a join: the same records give the same table in any order, also if some arrive twice.
 */

import { fnv1a, mix } from "../hash.ts";
import { encodeUtf8 } from "../utf8.ts";
import type { AddressSpace } from "./address-space.ts";
import { Digest, type Halves, halvesOf } from "./digest.ts";
import { probeIndexOf } from "./probe-sequence.ts";
import { type AddressRecord, epochMax, isSameRecord } from "./record.ts";

/** The number of buckets in which nodes compare their records. */
export const bucketCount = 256;

/**
 * With 65,504 types, a bucket has about 256. The limit keeps messages small if an attacker invents
 * names that fall into one bucket.
 */
const bucketTypesMax = 2048;

/**
 * The limit per bucket for types that this node does not use, so that forged records leave room for
 * its own types.
 */
const bucketUnusedTypesMax = 1024;

interface Entry {
  readonly record: AddressRecord;
  readonly probeIndex: number;
  readonly name: Uint8Array;
  readonly hash: Halves;
  readonly bucket: Bucket;
  /** The version of the table when the type got this address. */
  readonly version: number;
}

/** The types that have the same address. */
interface AddressClaims {
  readonly entries: Set<Entry>;
  /** The type with the best claim, which keeps the address. */
  holder: Entry;
}

interface Bucket {
  readonly digest: Digest;
  readonly entries: Map<string, Entry>;
}

/**
 * - `adopted`: the record is new, or greater than the known one.
 * - `refused`: the record breaks a rule or a limit.
 */
export type MergeResult = "adopted" | "known" | "lesser" | "refused";

export class RecordTable {
  readonly #space: AddressSpace;
  readonly #entries = new Map<string, Entry>();
  readonly #claims = new Map<number, AddressClaims>();
  readonly #digest = new Digest();
  #version = 0;
  readonly #buckets: readonly Bucket[] = Array.from({ length: bucketCount }, () => ({
    digest: new Digest(),
    entries: new Map<string, Entry>(),
  }));

  constructor(space: AddressSpace) {
    this.#space = space;
  }

  get size(): number {
    return this.#entries.size;
  }

  /** The digest of all records. */
  get digest(): bigint {
    return this.#digest.value;
  }

  /** Increases whenever a type gets an address, its first or another. */
  get version(): number {
    return this.#version;
  }

  /** The version in which a type got its address; Infinity if it has none. */
  versionOf(typeName: string): number {
    return this.#entries.get(typeName)?.version ?? Number.POSITIVE_INFINITY;
  }

  get(typeName: string): AddressRecord | undefined {
    return this.#entries.get(typeName)?.record;
  }

  *records(): Generator<AddressRecord> {
    for (const { record } of this.#entries.values()) yield record;
  }

  *recordsIn(bucket: number): Generator<AddressRecord> {
    for (const { record } of this.#bucket(bucket).entries.values()) yield record;
  }

  countIn(bucket: number): number {
    return this.#bucket(bucket).entries.size;
  }

  digestOf(bucket: number): bigint {
    return this.#bucket(bucket).digest.value;
  }

  /**
   * Stores a record, unless the known one is at least as great.
   * @param isUsed Whether this node uses the type. Such a type gets room even if others do not.
   */
  merge(record: AddressRecord, isUsed = false): MergeResult {
    const known = this.#entries.get(record.typeName);
    if (known !== undefined && isSameRecord(known.record, record)) return "known";
    if (!this.#space.canLease(record.address) || record.epoch > epochMax) return "refused";
    const name = known?.name ?? encodeUtf8(record.typeName);
    const entry: Entry = {
      record,
      name,
      probeIndex: probeIndexOf(record.typeName, record.address, this.#space.size),
      hash: halvesOf(hashedBytes(name, record)),
      bucket: known?.bucket ?? this.#bucket(bucketOf(record.typeName)),
      version: known?.record.address === record.address ? known.version : this.#version + 1,
    };
    if (known === undefined) {
      if (!isUsed && this.size >= this.#space.capacity) return "refused";
      const typesMax = isUsed ? bucketTypesMax : bucketUnusedTypesMax;
      if (entry.bucket.entries.size >= typesMax) return "refused";
    } else {
      if (compareEntries(entry, known) < 0) return "lesser";
      this.#remove(known);
    }
    this.#add(entry);
    this.#version = Math.max(this.#version, entry.version);
    return "adopted";
  }

  /** Whether the known record is at least as great as `record`, which would then change nothing. */
  covers(record: AddressRecord): boolean {
    const known = this.#entries.get(record.typeName);
    if (known === undefined) return false;
    if (isSameRecord(known.record, record)) return true;
    const probeIndex = probeIndexOf(record.typeName, record.address, this.#space.size);
    return compareEntries(known, { record, probeIndex }) >= 0;
  }

  isFree(address: number): boolean {
    return this.#space.canLease(address) && !this.#claims.has(address);
  }

  /**
   * Whether another type has a better claim to the address of `typeName`. That is the type with the
   * lower probe index or, if these are equal, the one whose name comes first in byte order. A pyplexo
   * holder, which cannot move, always has the best claim.
   */
  isDisplaced(typeName: string): boolean {
    const own = this.#entries.get(typeName);
    if (own === undefined || own.record.pyplexo) return false;
    return this.#claims.get(own.record.address)?.holder !== own;
  }

  /** The type with the best claim to an address. It displaces all other types at that address. */
  holderAt(address: number): string | undefined {
    return this.#claims.get(address)?.holder.record.typeName;
  }

  #bucket(index: number): Bucket {
    const bucket = this.#buckets[index];
    if (bucket === undefined) throw new RangeError(`bucket ${index} of ${bucketCount}`);
    return bucket;
  }

  #add(entry: Entry): void {
    const { typeName, address } = entry.record;
    this.#entries.set(typeName, entry);
    entry.bucket.entries.set(typeName, entry);
    this.#toggle(entry);
    const claims = this.#claims.get(address);
    if (claims === undefined) {
      this.#claims.set(address, { entries: new Set([entry]), holder: entry });
      return;
    }
    claims.entries.add(entry);
    if (hasBetterClaim(entry, claims.holder)) claims.holder = entry;
  }

  #remove(entry: Entry): void {
    const { address } = entry.record;
    this.#toggle(entry);
    const claims = this.#claims.get(address);
    claims?.entries.delete(entry);
    if (claims === undefined || claims.holder !== entry) return;
    const [first, ...others] = claims.entries;
    if (first === undefined) this.#claims.delete(address);
    else
      claims.holder = others.reduce((best, one) => (hasBetterClaim(one, best) ? one : best), first);
  }

  #toggle({ hash, bucket }: Entry): void {
    this.#digest.toggle(hash);
    bucket.digest.toggle(hash);
  }
}

/** The bucket of a type: the highest 8 bits of its name's hash. */
export function bucketOf(typeName: string): number {
  return mix(fnv1a(encodeUtf8(typeName))) >>> 24;
}

/**
 * Compares two records of a type. The greater record is, in order of precedence, the one with a
 * pyplexo holder, the higher epoch, the lower probe index, or the lower address.
 */
function compareEntries(
  left: Pick<Entry, "record" | "probeIndex">,
  right: Pick<Entry, "record" | "probeIndex">,
): number {
  if (left.record.pyplexo !== right.record.pyplexo) return left.record.pyplexo ? 1 : -1;
  if (left.record.epoch !== right.record.epoch) {
    return left.record.epoch > right.record.epoch ? 1 : -1;
  }
  if (left.probeIndex !== right.probeIndex) return left.probeIndex < right.probeIndex ? 1 : -1;
  return right.record.address - left.record.address;
}

function hasBetterClaim(left: Entry, right: Entry): boolean {
  if (left.record.pyplexo !== right.record.pyplexo) return left.record.pyplexo;
  if (left.probeIndex !== right.probeIndex) return left.probeIndex < right.probeIndex;
  for (let index = 0; index < left.name.length; index += 1) {
    const difference = (left.name[index] ?? 0) - (right.name[index] ?? -1);
    if (difference !== 0) return difference < 0;
  }
  return true;
}

/**
 * The bytes for the digest of a record: the name in UTF-8, a 0, epoch (8 bytes), address (4), pyplexo
 * (1).
 */
function hashedBytes(name: Uint8Array, record: AddressRecord): Uint8Array {
  const bytes = new Uint8Array(name.length + 14);
  bytes.set(name);
  const view = new DataView(bytes.buffer, name.length + 1);
  view.setBigUint64(0, record.epoch);
  view.setUint32(8, record.address);
  view.setUint8(12, record.pyplexo ? 1 : 0);
  return bytes;
}
