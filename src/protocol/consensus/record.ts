/** A record is a decision of the agreement: in this epoch, a type's messages go to this address. */
export interface AddressRecord {
  readonly typeName: string;
  /** 0 for the first address of a type, and one more for each later one. */
  readonly epoch: bigint;
  /** The offset from the first address of the network. */
  readonly address: number;
  /** True if a pyplexo node holds this address. It cannot be replaced. */
  readonly pyplexo: boolean;
}

/**
 * The same limit as for proposal ids, so that adding one never exceeds 64 bits. No real network
 * moves a type that often.
 */
export const epochMax: bigint = 2n ** 63n - 1n;

/** Whether two records of one type are equal. */
export function isSameRecord(left: AddressRecord, right: AddressRecord): boolean {
  return (
    left.address === right.address && left.epoch === right.epoch && left.pyplexo === right.pyplexo
  );
}
