/**
 * Orders the losses that transports remember for `flush`. A server flushes on behalf of many callers, and
 * must not fail one of them for a loss that preceded its message.
 */

let lossCount = 0;

/** Read it before a message is sent, and pass it to `flush` as `since`. */
export function lossMark(): number {
  return lossCount;
}

/** Numbers a new loss. The number exceeds all earlier marks. */
export function numberLoss(): number {
  lossCount += 1;
  return lossCount;
}
