/**
 * Parses the segment table of an unpacked Cap'n Proto message, and follows pointers.
 *
 * Source: Cap'n Proto, "Encoding Spec" (capnproto.org/encoding.html).
 */
import { type ErrorDetails, PeerError } from "../../util/errors.ts";
import { uint32At, wordCountOf } from "./words.ts";

export interface CapnpMessage {
  readonly bytes: Uint8Array;
  /** The first segment has at least one word: the root pointer. */
  readonly segments: readonly [Segment, ...Segment[]];
}

export interface Segment {
  /** The index of its first byte in the message. */
  readonly start: number;
  readonly wordCount: number;
}

/** The target of a pointer, not yet validated. */
export interface PointerTarget {
  /** One of `pointerKind`, or 3, which has a meaning only in an RPC. */
  readonly kind: number;
  readonly segment: Segment;
  /** Where in the segment the object begins. May lie outside it. */
  readonly wordIndex: number;
  /** The pointer's upper half, unsigned: the object's size, in a form that depends on the kind. */
  readonly size: number;
}

/** The values of the lowest two bits of a pointer. */
export const pointerKind = { struct: 0, list: 1, far: 2 } as const;

/** The customary limit. Writers need few segments, and a longer table only wastes CPU time. */
const segmentCountMax = 512;

const kindMask = 0b011;
/** Set in a far pointer whose landing pad has two words instead of one. */
const doubleFarBit = 0b100;

/**
 * Finds the segments of a message. Each message fills its frame, so trailing bytes are an error.
 *
 * Source: section Serialization Over a Stream.
 * @throws {PeerError} if the segment table does not fit `bytes`.
 */
export function openCapnpMessage(bytes: Uint8Array): CapnpMessage {
  const segmentCount = bytes.length < 8 ? 1 : uint32At(bytes, 0) + 1;
  if (segmentCount > segmentCountMax) {
    throw malformed(`${segmentCount} segments, at most ${segmentCountMax} accepted`, {
      segmentCount,
      segmentCountMax,
    });
  }
  const tableByteCount = wordCountOf(4 + 4 * segmentCount) * 8;
  if (bytes.length < tableByteCount) {
    throw malformed(`${bytes.length} bytes, ${tableByteCount} needed for the segment table`, {
      byteCount: bytes.length,
      tableByteCount,
    });
  }
  const first = { start: tableByteCount, wordCount: uint32At(bytes, 4) };
  if (first.wordCount === 0) {
    throw malformed("the first segment is empty; a pointer to the root must stand there", {
      segmentCount,
    });
  }
  const segments: [Segment, ...Segment[]] = [first];
  let end = first.start + first.wordCount * 8;
  for (let index = 1; index < segmentCount; index++) {
    const wordCount = uint32At(bytes, 4 + 4 * index);
    segments.push({ start: end, wordCount });
    end += wordCount * 8;
  }
  if (end !== bytes.length) {
    throw malformed(`${bytes.length} bytes, but ${end} by its segment table`, {
      byteCount: bytes.length,
      claimedByteCount: end,
    });
  }
  return { bytes, segments };
}

/**
 * Reads the pointer at `wordIndex`, which must be inside `segment`, and follows it if it is a far
 * pointer. That takes at most two steps, so pointer cycles are harmless.
 *
 * Source: sections Structs, Lists and Inter-Segment Pointers.
 * @returns undefined for a null pointer.
 * @throws {PeerError} if a far pointer does not lead to a landing pad.
 */
export function followPointer(
  message: CapnpMessage,
  segment: Segment,
  wordIndex: number,
): PointerTarget | undefined {
  const pointer = pointerAt(message, segment, wordIndex);
  if (pointer.lower === 0 && pointer.size === 0) return undefined;
  if ((pointer.lower & kindMask) === pointerKind.far) return followFar(message, pointer);
  return nearTarget(segment, wordIndex, pointer);
}

/** Creates the error for a malformed message. */
export function malformed(what: string, details: ErrorDetails = {}): PeerError {
  return new PeerError(`malformed Cap'n Proto message: ${what}`, { details });
}

/** The two halves of a pointer, unsigned. */
export interface Pointer {
  readonly lower: number;
  readonly size: number;
}

/** Reads the pointer at `wordIndex`, which must be inside `segment`. */
export function pointerAt(message: CapnpMessage, segment: Segment, wordIndex: number): Pointer {
  const offset = segment.start + wordIndex * 8;
  return { lower: uint32At(message.bytes, offset), size: uint32At(message.bytes, offset + 4) };
}

/**
 * Follows a far pointer. A one-word landing pad is a pointer to an object in the pad's segment. A
 * two-word pad is a far pointer to the object, followed by a tag: the object's own pointer with an
 * offset of 0.
 */
function followFar(message: CapnpMessage, far: Pointer): PointerTarget {
  const padWordCount = (far.lower & doubleFarBit) === 0 ? 1 : 2;
  const padIndex = far.lower >>> 3;
  const segment = segmentOf(message, far.size);
  if (padIndex + padWordCount > segment.wordCount) {
    throw malformed(
      `landing pad from word ${padIndex} to ${padIndex + padWordCount}, ` +
        `in a segment that ends at word ${segment.wordCount}`,
      { padIndex, padWordCount, segmentWordCount: segment.wordCount },
    );
  }
  const pad = pointerAt(message, segment, padIndex);
  // If the pad is a far pointer again, the result has a kind that no caller accepts.
  if (padWordCount === 1) return nearTarget(segment, padIndex, pad);
  const tag = pointerAt(message, segment, padIndex + 1);
  if ((pad.lower & (kindMask | doubleFarBit)) !== pointerKind.far || tag.lower >>> 2 !== 0) {
    throw malformed("landing pad of two words that are not a far pointer and a tag", {
      pad: pad.lower,
      tag: tag.lower,
    });
  }
  return {
    kind: tag.lower & kindMask,
    segment: segmentOf(message, pad.size),
    wordIndex: pad.lower >>> 3,
    size: tag.size,
  };
}

function nearTarget(segment: Segment, wordIndex: number, pointer: Pointer): PointerTarget {
  return {
    kind: pointer.lower & kindMask,
    segment,
    wordIndex: wordIndex + 1 + (pointer.lower >> 2), // the offset is signed
    size: pointer.size,
  };
}

function segmentOf(message: CapnpMessage, segmentId: number): Segment {
  const segment = message.segments[segmentId];
  if (segment === undefined) {
    throw malformed(`pointer into segment ${segmentId} of ${message.segments.length}`, {
      segmentId,
      segmentCount: message.segments.length,
    });
  }
  return segment;
}
