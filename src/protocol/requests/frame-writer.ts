/**
 * Encodes call frames. The wire format:
 *
 * ```
 * kind     1 byte, see `callKinds`
 * hops     1 byte: how many transports the frame has crossed
 * from     8 bytes
 * topic    varint: length; the topic in UTF-8
 * to       8 bytes
 * session  varint
 * ...      the fields of this kind
 * ```
 *
 * The first four fields are common to all control messages, so that a reader can skip a frame of an unknown kind.
 */
import { ByteWriter } from "../byte-writer.ts";
import { writeVarint } from "../compact/varint.ts";
import { bytesOfId } from "../kept/control-codec.ts";
import { type CallAddress, type CallFrame, refusals } from "./call-frame.ts";
import { callKinds } from "./call-kinds.ts";

/** The parts of a message that a frame carries besides the payload. */
export interface MessageHead {
  /** The sequence number in the message's id. The id's origin is the sender of the frame. */
  readonly sequence: number;
  /** From `encodeFields`; undefined if there are none. */
  readonly fields: Uint8Array | undefined;
}

export const replyFlags = { isLast: 1, hasMessage: 2 } as const;

/**
 * Heads are cut from a slab, because allocating an array for each would cost more than encoding it.
 */
const slabBytes = 16 * 1024;
/** Kind, hops, flags and seven varints. */
const numbersBytesMax = 3 + 7 * 8;

export class FrameWriter {
  readonly #addresses = new WeakMap<CallAddress, Uint8Array>();
  #slab = new Uint8Array(0);
  #at = 0;

  /**
   * Returns the frame up to the payload of its message. The bytes are never overwritten.
   * @param head The head of the frame's message, if the frame has one.
   */
  write(frame: CallFrame<unknown>, hops: number, head?: MessageHead): Uint8Array {
    const address = this.#bytesOf(frame.address);
    if (frame.kind !== "request" && frame.kind !== "reply") {
      const writer = new ByteWriter(address.length + 32);
      writer.byte(callKinds[frame.kind]);
      writer.byte(hops);
      writer.bytes(address);
      writeControl(writer, frame);
      return writer.finish();
    }
    const bytesMax = numbersBytesMax + address.length + (head?.fields?.length ?? 1);
    if (this.#at + bytesMax > this.#slab.length) {
      this.#slab = new Uint8Array(Math.max(slabBytes, bytesMax));
      this.#at = 0;
    }
    const slab = this.#slab;
    const start = this.#at;
    slab[start] = frame.kind === "request" ? callKinds.request : callKinds.reply;
    slab[start + 1] = hops;
    slab.set(address, start + 2);
    let at = writeVarint(slab, start + 2 + address.length, frame.id);
    if (frame.kind === "request") {
      at = writeVarint(slab, at, frame.token);
      at = writeVarint(slab, at, frame.sentMs);
      at = writeVarint(slab, at, frame.endedBelow);
      at = writeVarint(slab, at, frame.timeoutMs);
    } else {
      at = writeVarint(slab, at, frame.part);
      slab[at++] = (frame.isLast ? replyFlags.isLast : 0) | (head ? replyFlags.hasMessage : 0);
    }
    if (head !== undefined) {
      at = writeVarint(slab, at, head.sequence);
      // Without fields, the zero in the slab is their length.
      if (head.fields !== undefined) slab.set(head.fields, at);
      at += head.fields?.length ?? 1;
    }
    this.#at = at;
    return slab.subarray(start, at);
  }

  #bytesOf(address: CallAddress): Uint8Array {
    const known = this.#addresses.get(address);
    if (known !== undefined) return known;
    const writer = new ByteWriter();
    writer.bytes(bytesOfId(address.from));
    writer.text(address.topic);
    writer.bytes(bytesOfId(address.to));
    writer.varint(address.session);
    const bytes = writer.finish();
    this.#addresses.set(address, bytes);
    return bytes;
  }
}

type ControlFrame = Exclude<CallFrame<unknown>, { kind: "request" | "reply" }>;

function writeControl(writer: ByteWriter, frame: ControlFrame): void {
  const write = (...numbers: number[]): void => {
    for (const number of numbers) writer.varint(number);
  };
  switch (frame.kind) {
    case "hello":
      return write(frame.token, frame.sentMs, frame.endedBelow);
    case "cancel":
      return write(frame.id);
    case "credit":
      return write(frame.id, frame.consumed);
    case "check":
      write(frame.token, frame.beat, frame.fromId, frame.belowId, frame.calls.length);
      for (const { id, received, consumed } of frame.calls) write(id, received, consumed);
      if (frame.sentMs !== undefined) write(frame.sentMs);
      return;
    case "bye":
      return;
    case "welcome":
      return write(frame.token, frame.beat);
    case "fail":
      write(frame.id, frame.part, frame.failure.status ?? 0);
      writer.text(frame.failure.name);
      writer.text(frame.failure.message);
      return writer.block(frame.failure.data);
    case "refuse":
      return write(frame.id, refusals.indexOf(frame.reason));
    case "drain":
      return write(frame.fromId);
    case "reset":
      write(frame.token);
      return write(frame.sentMs);
    default:
      frame satisfies never;
  }
}
