/**
 * Notes: the request protocol of plexo 0.2, for peers without call frames. Request and replies are
 * ordinary messages. A note says which responder has to handle a request, and which request a reply
 * belongs to.
 *
 * ```
 * kind    1 byte, see `kinds`
 * topic   varint: length; that of the question, in UTF-8
 * number  varint: that of the question's message, as in its id
 * ...     the fields of this kind
 * ```
 *
 * Readers skip kinds that they do not know, and bytes after the fields that they know.
 */
import { ByteReader } from "../../byte-reader.ts";
import { ByteWriter } from "../../byte-writer.ts";

/** Identifies a question of the plexus that has asked it. */
export interface QuestionId {
  readonly topic: string;
  /** The number in the id of its message. */
  readonly number: number;
}

export type Note = AskNote | DropNote | AnswerNote | FailNote | RefuseNote | ProbeNote;

/** A responder echoes `probe` as `probed`. The number is that of a session that is being opened. */
interface ProbeNote extends QuestionId {
  readonly kind: "probe" | "probed";
}

/** "This message is a question for you." */
interface AskNote extends QuestionId {
  readonly kind: "ask";
  /** How long the asker still waits for the answer. */
  readonly leftMs: number;
  /** True if this repeats a note, because something may have been lost since. */
  readonly isAgain?: boolean;
}

/** "Nobody waits for the answer any more." */
interface DropNote extends QuestionId {
  readonly kind: "drop";
}

/** "This message is an answer, or a part of it." */
export interface AnswerNote extends QuestionId {
  readonly kind: "answer";
  /** Parts are counted from 0. */
  readonly part: number;
  /** The number of the message; undefined for an end without a value. */
  readonly message: number | undefined;
  readonly isLast: boolean;
}

/** "There is no answer, or no further one, because of this error." */
export interface FailNote extends QuestionId {
  readonly kind: "fail";
  /** How many parts came before. */
  readonly part: number;
  readonly name: string;
  readonly message: string;
  /** The data of the error, encoded by its codec; empty if there is none. */
  readonly data: Uint8Array;
}

/**
 * - `busy`: too many questions wait there.
 * - `unheard`: the message of the question has not arrived.
 * - `closed`: it no longer answers.
 * - `lost`: a connection broke meanwhile, and the question or its answer was lost with it.
 */
export type NoteRefusal = (typeof refusals)[number];

/** "I do not even try to answer." */
interface RefuseNote extends QuestionId {
  readonly kind: "refuse";
  readonly why: NoteRefusal;
}

const refusals = ["busy", "unheard", "closed", "lost"] as const;
const kinds = { ask: 1, drop: 2, answer: 3, fail: 4, refuse: 5, probe: 6, probed: 7 } as const;
const lastFlag = 1;
const againFlag = 1;

export function encodeNote(note: Note): Uint8Array {
  const writer = new ByteWriter();
  writer.byte(kinds[note.kind]);
  writer.text(note.topic);
  writer.varint(note.number);
  switch (note.kind) {
    case "ask":
      writer.varint(note.leftMs);
      writer.byte(note.isAgain === true ? againFlag : 0);
      break;
    case "drop":
    case "probe":
    case "probed":
      break;
    case "answer":
      writer.byte(note.isLast ? lastFlag : 0);
      writer.varint(note.part);
      writer.varint(note.message === undefined ? 0 : note.message + 1);
      break;
    case "fail":
      writer.varint(note.part);
      writer.text(note.name);
      writer.text(note.message);
      writer.block(note.data);
      break;
    case "refuse":
      writer.byte(refusals.indexOf(note.why));
      break;
    default:
      note satisfies never;
  }
  return writer.finish();
}

/**
 * Returns undefined for a kind that is not known.
 * @throws {PeerError} if the note is malformed.
 */
export function decodeNote(bytes: Uint8Array): Note | undefined {
  const reader = new ByteReader(bytes);
  const kind = reader.byte();
  const id = { topic: reader.text(), number: reader.varint() };
  switch (kind) {
    case kinds.ask:
      return {
        kind: "ask",
        ...id,
        leftMs: reader.varint(),
        isAgain: (reader.byte() & againFlag) !== 0,
      };
    case kinds.drop:
      return { kind: "drop", ...id };
    case kinds.probe:
      return { kind: "probe", ...id };
    case kinds.probed:
      return { kind: "probed", ...id };
    case kinds.answer: {
      const isLast = (reader.byte() & lastFlag) !== 0;
      const part = reader.varint();
      const message = reader.varint();
      return {
        kind: "answer",
        ...id,
        part,
        message: message === 0 ? undefined : message - 1,
        isLast,
      };
    }
    case kinds.fail: {
      const [part, name, message] = [reader.varint(), reader.text(), reader.text()];
      return { kind: "fail", ...id, part, name, message, data: reader.block().slice() };
    }
    case kinds.refuse:
      // A later version may have other reasons.
      return { kind: "refuse", ...id, why: refusals[reader.byte()] ?? "closed" };
    default:
      return undefined;
  }
}
