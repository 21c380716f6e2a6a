/**
 * Applies a client's permissions to control messages and call frames, in both directions, and
 * translates the ids of an untrusted client.
 */

import { isTopic } from "../../core/topic.ts";
import { systemClock } from "../../io/clock.ts";
import { ByteReader } from "../../protocol/byte-reader.ts";
import { decodeFields, encodeFields } from "../../protocol/compact/fields.ts";
import { directionOf } from "../../protocol/history/direction.ts";
import {
  bytesOfId,
  decodeKeptMessage,
  encodeKeptMessage,
  idOf,
} from "../../protocol/kept/control-codec.ts";
import type {
  Follow,
  KeptMessage,
  KeptValue,
  Snapshot,
} from "../../protocol/kept/control-messages.ts";
import { networkTopic } from "../../protocol/kept/network-topic.ts";
import { leaseMs } from "../../protocol/kept/peer-table.ts";
import { onlyWanted } from "../../protocol/kept/wanted-keys.ts";
import { sessionMemoryMs } from "../../protocol/requests/call-frame.ts";
import { callKinds, isCallFrame } from "../../protocol/requests/call-kinds.ts";
import { answersTopic } from "../../protocol/requests/control-priority.ts";
import { parseBoundedJson } from "../../util/bounded-json.ts";
import { PeerError } from "../../util/errors.ts";
import type { ClientIds } from "./client-ids.ts";
import type { Grant } from "./permissions.ts";

export interface GuardOwner {
  readonly grant: Grant;
  /** Undefined for a trusted client. */
  readonly ids: ClientIds | undefined;
  /** The names of both ends in control messages. */
  readonly name: string;
  readonly serverName: string;
  /** Sends a control message to the client, unchecked. */
  respond(message: Uint8Array): void;
  /**
   * Records a topic for which the plexus will keep state.
   * @param message Undefined for a call frame.
   * @throws {PeerError} beyond the limit.
   */
  used(topic: string, message?: KeptMessage): void;
  /** Reports a request or a reply that the client may not send. */
  refused(topic: string): void;
}

/** The sender's id follows the kind and the hops, and the topic follows the id. */
const fromAt = 2;
const idBytes = 8;
/** A client has one session for each request type and responder. */
const callSessionsMax = 256;
/** One heartbeat passes the guards of many clients in a row. */
let lastBeat: { readonly bytes: Uint8Array; readonly message: KeptMessage } | undefined;

export class ControlGuard {
  readonly #owner: GuardOwner;
  /** When each of the client's request sessions was last used, by its address. */
  readonly #callSessions = new Map<string, number>();

  constructor(owner: GuardOwner) {
    this.#owner = owner;
  }

  /** Whether the client may keep values of a topic. */
  mayKeep(topic: string): boolean {
    const { grant } = this.#owner;
    if (topic === answersTopic) return grant.requests.list.length > 0;
    return topic === networkTopic || grant.send.has(topic);
  }

  #mayFollow(topic: string): boolean {
    const { grant } = this.#owner;
    if (topic === networkTopic) return grant.seesNetwork;
    return topic === answersTopic ? grant.send.list.length > 0 : grant.receive.has(topic);
  }

  /** A bridge's letter about recent calls names its topics in a format that is not checked here. */
  get #hasAllPermissions(): boolean {
    const { send, receive, requests } = this.#owner.grant;
    return [send, receive, requests].every(({ list }) => list.includes(">"));
  }

  // From the client.

  /**
   * @returns The message as the plexus should see it; undefined to drop it.
   * @throws {PeerError} if it is malformed.
   */
  incoming(bytes: Uint8Array): Uint8Array | undefined {
    if (isCallFrame(bytes)) return this.#incomingCall(bytes);
    const message = decodeKeptMessage(bytes);
    if (message === undefined) return undefined;
    if (!isTopic(message.topic)) throw new PeerError("a control message with an invalid topic");
    if (!this.#maySend(message)) {
      if (message.kind === "follow" && message.isNew) this.#decline(message);
      return undefined;
    }
    this.#owner.used(message.topic, message);
    const permitted = message.kind === "told" ? this.#incomingSnapshot(message) : message;
    return encodeKeptMessage(this.#asItself(permitted));
  }

  #maySend(message: KeptMessage): boolean {
    if (isAboutRecentCalls(message)) return this.#hasAllPermissions;
    const { topic } = message;
    return isFromReader(message) ? this.#mayFollow(topic) : this.mayKeep(topic);
  }

  /** The subscriber waits for a reply. This one is the same whether or not the topic exists. */
  #decline({ topic, from, number }: Follow): void {
    const { serverName } = this.#owner;
    const head = { kind: "here", topic, from: serverName, hops: 0, to: [from] } as const;
    const nothing = { names: [serverName], others: [], isSure: topic === answersTopic, latest: -1 };
    this.#owner.respond(encodeKeptMessage({ ...head, ...nothing, answers: [number] }));
  }

  /** Removes whatever an untrusted client claims about its identity, or about other programs. */
  #asItself(given: KeptMessage): KeptMessage {
    const { ids, grant, name } = this.#owner;
    if (ids === undefined) return given;
    const message = { ...given, from: ids.publicIdOf(given.from) };
    switch (message.kind) {
      case "follow": {
        // Otherwise the replies would show whether a forbidden request type has a responder.
        const keys = message.keys?.filter((key) => grant.send.has(key));
        return { ...message, leaseMs: Math.min(message.leaseMs, leaseMs), keys };
      }
      case "here":
        return { ...message, names: [name], others: [], isSure: true };
      case "beat":
      case "told": {
        const isReserved = message.topic === answersTopic || message.topic === networkTopic;
        const senderName = isReserved ? undefined : grant.nameFor(message.name ?? "");
        return { ...message, name: senderName || undefined, storeId: undefined };
      }
      default:
        return message;
    }
  }

  #incomingSnapshot(snapshot: Snapshot): Snapshot {
    const { grant, ids } = this.#owner;
    const permit = (value: KeptValue): KeptValue | [] => {
      if (snapshot.topic === answersTopic) {
        const offer = objectIn(value);
        const { topic, answer } = offer;
        const isNamed = typeof topic === "string" && typeof answer === "string";
        if (!isNamed || !grant.requests.has(topic) || !grant.replies.has(answer)) return [];
        return ids === undefined
          ? value
          : withObject(value, { ...offer, keyField: undefined, root: undefined });
      }
      if (snapshot.topic === networkTopic) return this.#incomingDescription(value);
      if (ids === undefined || value.fields.length === 0) return value;
      const fields = decodeFields(value.fields);
      const claims = { durableId: undefined, changeId: undefined, isStored: undefined };
      return { ...value, fields: encodeFields({ ...fields, ...claims }) };
    };
    return { ...snapshot, values: snapshot.values.flatMap(permit) };
  }

  #incomingDescription(value: KeptValue): KeptValue | [] {
    const { grant, ids } = this.#owner;
    const description = objectIn(value);
    const { kind, name, topic } = description;
    if (!this.#isVisible(description)) return [];
    if (ids === undefined) return value;
    if (kind !== "node") {
      const mayWrite =
        typeof topic !== "string" || grant.send.has(topic) || grant.requests.has(topic);
      // Servers enforce the keys of other clients by this field.
      const { requestKeyField, ...others } = description;
      if (mayWrite && requestKeyField === undefined) return value;
      return withObject(value, mayWrite ? others : asReader(others));
    }
    const named = { ...description, name: grant.nameFor(typeof name === "string" ? name : "") };
    return withObject(value, named);
  }

  #isVisible({ topic }: Readonly<Record<string, unknown>>): boolean {
    return topic === undefined || (typeof topic === "string" && this.#owner.grant.sees(topic));
  }

  #incomingCall(frame: Uint8Array): Uint8Array | undefined {
    const { grant, ids } = this.#owner;
    const { kind, topic, toAt } = headOf(frame);
    // A responder that does not know the request type has no reply type to name.
    const isGeneral = topic === answersTopic && kind !== callKinds.reply && this.mayKeep(topic);
    if (
      kind < callKinds.welcome ? !grant.send.has(topic) : !grant.replies.has(topic) && !isGeneral
    ) {
      this.#owner.refused(topic);
      return undefined;
    }
    if (ids === undefined) return frame;
    this.#owner.used(topic);
    if (kind < callKinds.welcome) this.#trackCallSession(kind, frame, toAt);
    return withId(frame, fromAt, ids.publicIdOf(idOf(frame.subarray(fromAt, fromAt + idBytes))));
  }

  /**
   * A responder has a limit for all sessions together, which one client must not use up.
   * @throws {PeerError} beyond the client's share.
   */
  #trackCallSession(kind: number, frame: Uint8Array, toAt: number): void {
    const reader = new ByteReader(frame.subarray(toAt + idBytes));
    reader.varint();
    const address = frame.subarray(fromAt, toAt + idBytes + reader.position).join();
    const sessions = this.#callSessions;
    const nowMs = systemClock.nowMs();
    if (kind === callKinds.bye) return void sessions.delete(address);
    if (!sessions.has(address) && sessions.size >= callSessionsMax) {
      for (const [each, seenMs] of sessions)
        if (nowMs > seenMs + sessionMemoryMs) sessions.delete(each);
      if (sessions.size >= callSessionsMax)
        throw new PeerError(`more than ${callSessionsMax} request sessions`);
    }
    sessions.set(address, nowMs);
  }

  // To the client.

  /**
   * @param bytes A control message, or the head of a call frame.
   * @returns What the client should see; undefined to drop it.
   */
  outgoing(bytes: Uint8Array): Uint8Array | undefined {
    if (isCallFrame(bytes)) return this.#outgoingCall(bytes);
    const given = lastBeat?.bytes === bytes ? lastBeat.message : decodeKeptMessage(bytes);
    if (given?.kind === "beat") lastBeat = { bytes, message: given };
    if (given === undefined || !this.#mayReceive(given)) return undefined;
    if (given.kind === "follow" && (given.keys ?? given.sought) !== undefined) {
      const { grant, ids } = this.#owner;
      // An untrusted client must not learn which other clients get requests.
      const follow = ids === undefined ? given : { ...given, sought: undefined };
      return encodeKeptMessage(onlyWanted(follow, (topic) => grant.requests.has(topic)));
    }
    if (!("to" in given)) return bytes;
    const message = given.kind === "told" ? this.#outgoingSnapshot(given) : given;
    const { ids } = this.#owner;
    const to = message.to.map((id) => ids?.ownIdOf(id) ?? id);
    return encodeKeptMessage({ ...message, to });
  }

  #mayReceive(message: KeptMessage): boolean {
    if (isAboutRecentCalls(message)) return this.#hasAllPermissions;
    const { topic } = message;
    return isFromReader(message) ? this.mayKeep(topic) : this.#mayFollow(topic);
  }

  #outgoingSnapshot(snapshot: Snapshot): Snapshot {
    if (snapshot.topic !== answersTopic && snapshot.topic !== networkTopic) return snapshot;
    const { grant } = this.#owner;
    const values = snapshot.values.flatMap((value) => {
      const content = objectIn(value);
      const { topic, answerTopic } = content;
      if (typeof topic === "string" && grant.send.has(topic)) return value;
      if (snapshot.topic === answersTopic || !this.#isVisible(content)) return [];
      const hidesReply = typeof answerTopic === "string" && !grant.sees(answerTopic);
      if (!hidesReply) return value;
      return withObject(value, { ...content, answerTopic: undefined, failure: undefined });
    });
    return { ...snapshot, values };
  }

  #outgoingCall(head: Uint8Array): Uint8Array | undefined {
    const { grant, ids } = this.#owner;
    const { kind, topic, toAt } = headOf(head);
    if (kind < callKinds.welcome && !grant.requests.has(topic)) return undefined;
    if (ids === undefined) return head;
    const to = ids.ownIdOf(idOf(head.subarray(toAt, toAt + idBytes)));
    return to === undefined ? undefined : withId(head, toAt, to);
  }
}

function isAboutRecentCalls(message: KeptMessage): boolean {
  return message.kind === "letter" && directionOf(message) === undefined;
}

function isFromReader(message: KeptMessage): boolean {
  return message.kind === "follow" || message.kind === "ask" || directionOf(message) === "toSender";
}

/**
 * What a client declares about a type that it may only read must not affect others. Its schema moves to
 * a member that only diagnoses use.
 */
function asReader(description: Readonly<Record<string, unknown>>): object {
  const { kind, topic, notation, text, typeName, descriptorSet } = description;
  if (kind !== "schema")
    return { ...description, kept: undefined, historyMs: undefined, answerTopic: undefined };
  const readerSchema = notation === "" ? undefined : { notation, text, typeName, descriptorSet };
  return { kind, topic, notation: "", text: "", readerSchema };
}

/** @throws {PeerError} if the frame is too short. */
function headOf(frame: Uint8Array): { kind: number; topic: string; toAt: number } {
  const reader = new ByteReader(frame);
  const kind = reader.byte();
  reader.skip(1 + idBytes);
  return { kind, topic: reader.text(), toAt: reader.skip(idBytes) };
}

function withId(frame: Uint8Array, at: number, id: string): Uint8Array {
  const copy = frame.slice();
  copy.set(bytesOfId(id), at);
  return copy;
}

function withObject(value: KeptValue, content: object): KeptValue {
  return { ...value, payload: new TextEncoder().encode(JSON.stringify(content)) };
}

/** The value of a reserved topic. A malformed one names a topic that nothing matches. */
function objectIn({ payload }: KeptValue): Readonly<Record<string, unknown>> {
  try {
    const value: unknown = parseBoundedJson(new TextDecoder().decode(payload));
    if (typeof value === "object" && value !== null) return { ...value };
  } catch {
    // The same as any other value that is no object.
  }
  return { topic: null };
}
