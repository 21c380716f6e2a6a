/** Creates targets for decoders of streams, which may arrive in pieces of any size. */

import { fnv1a } from "../../src/protocol/hash.ts";
import { Random } from "../../src/testing/random.ts";
import { PeerError } from "../../src/util/errors.ts";
import { Finding, type FuzzTarget, type Law } from "./target.ts";

export interface StreamDecoder extends Omit<FuzzTarget, "check"> {
  /**
   * Creates a decoder at the start of a stream.
   * @param note Called with a description of each output of the decoder.
   * @param wantsPause Called wherever the decoder can be paused. True means that it has to pause.
   */
  open(note: (line: string) => void, wantsPause: () => boolean): OpenStream;
}

interface OpenStream {
  /**
   * Takes the next piece, whose memory now belongs to the decoder.
   * @throws {PeerError} if the stream is refused. Nothing more is pushed after that.
   */
  push(piece: Uint8Array): void;
  /** Continues after a pause. @returns False if it was not paused. */
  resume?(): boolean;
  /** Called at the end of the stream. */
  end?(): void;
}

const never = (): boolean => false;

export function streamTarget(decoder: StreamDecoder): FuzzTarget {
  return {
    dictionary: decoder.dictionary,
    check(input) {
      const whole = transcriptOf(decoder, [input.slice()], never);
      // The cuts depend only on the input, so that a failure can be reproduced.
      const random = new Random(fnv1a(input));
      const pieces = cutAtRandom(input, random);
      compare("how the stream is cut changes nothing", whole, decoder, pieces, never);
      compare("pauses change nothing", whole, decoder, pieces, () => random.onceIn(2));
    },
  };
}

function compare(
  law: Law,
  whole: string,
  decoder: StreamDecoder,
  pieces: readonly Uint8Array[],
  wantsPause: () => boolean,
): void {
  const cut = transcriptOf(
    decoder,
    pieces.map((piece) => piece.slice()),
    wantsPause,
  );
  if (cut === whole) return;
  const lengths = pieces.map((piece) => piece.length).join(" ");
  throw new Finding(law, `in one piece:\n${whole}\nin pieces of ${lengths} bytes:\n${cut}`);
}

/** The outputs of the decoder for a stream, one per line. */
function transcriptOf(
  decoder: StreamDecoder,
  pieces: readonly Uint8Array[],
  wantsPause: () => boolean,
): string {
  const lines: string[] = [];
  let isPaused = false;
  const note = (line: string): void => {
    if (isPaused) throw new Finding("nothing comes during a pause", line);
    lines.push(line);
  };
  const stream = decoder.open(note, () => {
    isPaused = wantsPause();
    return isPaused;
  });
  const resumeFully = (): void => {
    do isPaused = false;
    while (stream.resume?.() === true);
  };
  try {
    for (const piece of pieces) {
      stream.push(piece);
      if (!wantsPause()) resumeFully();
    }
    resumeFully();
    stream.end?.();
  } catch (error) {
    if (!(error instanceof PeerError)) throw error;
    lines.push(`refused: ${error.message}`);
  }
  return lines.join("\n");
}

/** Cuts the bytes into pieces of a similar length, which may be anything from one byte to the whole. */
function cutAtRandom(bytes: Uint8Array, random: Random): Uint8Array[] {
  const pieces: Uint8Array[] = [];
  const longest = 2 ** random.below(2 + Math.ceil(Math.log2(bytes.length + 1)));
  for (let at = 0; at < bytes.length; ) {
    const end = at + 1 + random.below(longest);
    pieces.push(bytes.subarray(at, end));
    at = end;
  }
  return pieces;
}
