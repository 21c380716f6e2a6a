/** Compares decoded values. */

export type Members = Readonly<Record<string | number, unknown>>;

/**
 * True if `received` has all that `sent` has. It runs for each message, and allocates nothing for
 * plain data.
 */
export function isSame(sent: unknown, received: unknown): boolean {
  if (sent === received) return true;
  if (!isMembers(sent) || !isMembers(received)) return Object.is(sent, received);
  if (Array.isArray(sent)) {
    if (!Array.isArray(received) || sent.length !== received.length) return false;
    for (let index = 0; index < sent.length; index += 1) {
      if (sent[index] !== received[index] && !isSame(sent[index], received[index])) return false;
    }
    return true;
  }
  if (sent.constructor !== Object) {
    if (sent instanceof Date) return received instanceof Date && +sent === +received;
    if (sent instanceof Uint8Array && received instanceof Uint8Array) {
      return isSameBytes(sent, received);
    }
    if (kindOf(sent) !== kindOf(received)) return false;
    if (Symbol.iterator in sent && Symbol.iterator in received) {
      return isSame([...(sent as Iterable<unknown>)], [...(received as Iterable<unknown>)]);
    }
  }
  for (const key in sent) {
    const member = sent[key];
    const other = received[key];
    if (member !== other && member !== undefined && !isSame(member, other)) return false;
  }
  return true;
}

function isSameBytes(one: Uint8Array, other: Uint8Array): boolean {
  let index = 0;
  while (index < one.length && one[index] === other[index]) index += 1;
  return index === one.length && index === other.length;
}

export function isMembers(value: unknown): value is Members {
  return typeof value === "object" && value !== null;
}

export function kindOf(value: unknown): string {
  if (isMembers(value) && value.constructor === Object) return "[object Object]";
  return Object.prototype.toString.call(value);
}
