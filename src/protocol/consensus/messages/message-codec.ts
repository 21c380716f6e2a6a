/**
 * Encodes and decodes the messages of the address agreement. Each is an unpacked Cap'n Proto struct
 * without an envelope.
 *
 * Source: `docs/protocols/plexo-control.capnp`, which names the structs of pyplexo 1.0.0.
 */
import { PeerError, UsageError } from "../../../util/errors.ts";
import { type CapnpStruct, readCapnpRoot } from "../../capnp/reader.ts";
import type { CapnpWriter } from "../../capnp/writer.ts";
import type { AddressSpace } from "../address-space.ts";
import { readAssignment, writeAssignment } from "./assignment-struct.ts";
import {
  promiseDataWordCount,
  readApproval,
  readPreparation,
  readPromise,
  readProposal,
  readRejection,
  writeApproval,
  writePreparation,
  writePromise,
  writeProposal,
  writeRejection,
} from "./ballot-structs.ts";
import { type AgreementChannel, channelOf } from "./channel.ts";
import { readHeartbeat, writeHeartbeat } from "./heartbeat-struct.ts";
import type { ControlMessage } from "./message.ts";
import { checkMessage, controlLimits } from "./message-rules.ts";

export class ControlMessageCodec {
  readonly #space: AddressSpace;

  /** @param space The network that contains all addresses. */
  constructor(space: AddressSpace) {
    this.#space = space;
  }

  /**
   * Encodes `message` for the channel of its kind. `misdirected` has no effect on the bytes of a
   * promise.
   * @throws {UsageError} if {@link decode} would refuse the message.
   */
  encode(message: ControlMessage): Uint8Array {
    try {
      checkMessage(message);
      return write(message, this.#space).finish();
    } catch (error) {
      if (!(error instanceof PeerError)) throw error;
      throw new UsageError(...errorArguments(channelOf(message.kind), error));
    }
  }

  /**
   * Decodes a message that arrived on `channel`. The result does not refer to `bytes`.
   *
   * The channel determines the kind of message, with one exception: pyplexo 1.0.0 sends its
   * promises on the channel of proposals. Their size distinguishes them from proposals.
   * @throws {PeerError} that names the channel, if the message is malformed, too long, or breaks a
   *   rule.
   */
  decode(channel: AgreementChannel, bytes: Uint8Array): ControlMessage {
    try {
      checkByteCount(bytes);
      const message = read(channel, bytes, this.#space);
      checkMessage(message);
      return message;
    } catch (error) {
      if (!(error instanceof PeerError)) throw error;
      throw new PeerError(...errorArguments(channel, error));
    }
  }
}

function checkByteCount(bytes: Uint8Array): void {
  const { messageBytesMax } = controlLimits;
  if (bytes.length <= messageBytesMax) return;
  throw new PeerError(`message of ${bytes.length} bytes, at most ${messageBytesMax} accepted`, {
    details: { byteCount: bytes.length, messageBytesMax },
  });
}

function read({ kind }: AgreementChannel, bytes: Uint8Array, space: AddressSpace): ControlMessage {
  const root = readCapnpRoot(bytes);
  switch (kind) {
    case "heartbeat":
      return readHeartbeat(root, bytes);
    case "preparation":
      return readPreparation(root, bytes);
    case "promise":
      return readPromise(root, bytes, { space, misdirected: false });
    case "rejection":
      return readRejection(root, bytes);
    case "proposal":
      return isPromise(root)
        ? readPromise(root, bytes, { space, misdirected: true })
        : readProposal(root, bytes, space);
    case "approval":
      return readApproval(root, bytes, space);
    case "assignment":
      return readAssignment(root, bytes, space);
    default:
      return kind satisfies never;
  }
}

function isPromise(proposal: CapnpStruct): boolean {
  return proposal.dataWordCount === promiseDataWordCount;
}

function write(message: ControlMessage, space: AddressSpace): CapnpWriter {
  switch (message.kind) {
    case "heartbeat":
      return writeHeartbeat(message);
    case "preparation":
      return writePreparation(message);
    case "promise":
      return writePromise(message, space);
    case "rejection":
      return writeRejection(message);
    case "proposal":
      return writeProposal(message, space);
    case "approval":
      return writeApproval(message, space);
    case "assignment":
      return writeAssignment(message, space);
    default:
      return message satisfies never;
  }
}

/** Returns the arguments for an error that names the channel. */
function errorArguments(
  { kind, topic }: AgreementChannel,
  error: PeerError,
): ConstructorParameters<typeof PeerError> {
  return [
    `${topic}: ${error.message}`,
    { cause: error, details: { ...error.details, channel: kind } },
  ];
}
