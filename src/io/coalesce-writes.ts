/** Joins the small writes of a client library, which writes each field of a packet separately. */
import { Buffer } from "node:buffer";

export interface WriteTarget {
  write(chunk: Uint8Array | string): boolean;
  readonly writableCorked: number;
  uncork(): void;
}

export interface CoalescedWrites {
  /** Passes everything on at once. */
  readonly writeNow: () => void;
  readonly hasBufferedBytes: () => boolean;
}

const slabBytes = 64 * 1024;
/** Longer chunks are not copied. A character takes up to three bytes. */
const copiedLengthMax = 8 * 1024;

/**
 * Replaces `write` of a socket. It takes bytes or UTF-8 text, and no callback. It always returns
 * true, so the caller must limit what is in flight. Everything is passed on before the next I/O.
 */
export function coalesceWrites(socket: WriteTarget): CoalescedWrites {
  const write = socket.write.bind(socket);
  let slab = Buffer.alloc(0);
  let start = 0;
  let end = 0;
  let isDue = false;
  const flush = (): void => {
    if (end > start) write(slab.subarray(start, end));
    start = end;
  };
  const flushDue = (): void => {
    isDue = false;
    flush();
  };
  socket.write = (chunk) => {
    if (chunk.length > copiedLengthMax) {
      flush();
      write(chunk);
      return true;
    }
    if (end + 3 * chunk.length > slab.length) {
      flush();
      slab = Buffer.allocUnsafe(slabBytes);
      start = end = 0;
    }
    if (typeof chunk === "string") end += slab.write(chunk, end);
    else {
      slab.set(chunk, end);
      end += chunk.length;
    }
    // Wait for both queues: a sender loops in microtasks, and the library reads in ticks.
    if (!isDue) queueMicrotask(() => process.nextTick(flushDue));
    isDue = true;
    return true;
  };
  const writeNow = (): void => {
    flush();
    while (socket.writableCorked > 0) socket.uncork();
  };
  return { writeNow, hasBufferedBytes: () => end > start };
}
