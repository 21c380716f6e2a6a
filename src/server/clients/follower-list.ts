/** Describes the clients that follow each type to `plexo why`, consoles and other servers. */

import type {
  Follower,
  FollowersDescription,
  FollowerVersion,
  RefusedValue,
} from "../../inspect/network/why/followers.ts";
import { payloadFormatOf } from "../../inspect/schemas/payload-format.ts";
import { networkTopic } from "../../plexus/control/reserved-topics.ts";
import { keyOf, networkNeuron } from "../../plexus/network/description.ts";
import { CacheBudget, TopicCache } from "../../protocol/kept/topic-cache.ts";
import { obtain } from "../../util/collections/obtain.ts";
import type { RefusingPrograms } from "../catalog/refusing-programs.ts";
import type { Keys } from "./audience.ts";
import type { DeclaredType } from "./declared-type.ts";
import type { RefusedSettings } from "./refused-settings.ts";
import type { Sender } from "./senders/sender.ts";
import type { SenderTable } from "./senders/table.ts";

/** One state or subscription of a client. */
export interface Following {
  readonly name: string;
  readonly type: DeclaredType;
  readonly keys: Keys;
  readonly mayWrite: boolean;
  readonly refused: RefusedSettings | undefined;
}

/** The clients that declare a type in the same way. */
interface Version {
  readonly followings: Set<Following>;
  /** How many of them share each list of refusals. */
  readonly judges: Map<RefusedSettings | undefined, number>;
}

// These limit a description, whatever the number of clients.
const versionsMax = 8;
const clientsMax = 64;
const keysMax = 32;

/** The limits of topics and of clients bound it. */
const unlimited = { keysMax: Infinity, bytesMax: Infinity };
const noFields = new Uint8Array(0);
const noCounts = { sentCount: 0, reactantCount: 0, deliveredCount: 0, waitingCount: 0 };

export class FollowerList {
  readonly cache: TopicCache = new TopicCache(networkTopic, new CacheBudget(unlimited));
  /** True while an observer diagnoses the network. */
  isCounting = false;
  readonly #table: SenderTable;
  readonly #refusing: RefusingPrograms;
  /** The settings that a plexus has followed. */
  readonly #judgedTopics = new Set<string>();
  readonly #byTopic = new Map<string, Map<DeclaredType, Version>>();
  readonly #outdated = new Set<string>();
  /** By topic, the JSON that was published last. */
  readonly #published = new Map<string, string>();
  #sender: Sender | undefined;
  #isStarted = false;
  #sequence = 0;

  constructor(table: SenderTable, refusing: RefusingPrograms) {
    this.#table = table;
    this.#refusing = refusing;
    refusing.onChange = (topic) => {
      this.#judgedTopics.add(topic);
      this.invalidate(topic);
    };
  }

  /** @returns A function that removes it. */
  add(following: Following): () => void {
    const { type, refused } = following;
    // Nothing about an encrypted type may travel in clear text.
    if (payloadFormatOf(type.topic).isEncrypted) return () => {};
    const versions = obtain(this.#byTopic, type.topic, () => new Map());
    const create = (): Version => ({ followings: new Set(), judges: new Map() });
    const { followings, judges } = obtain(versions, type, create);
    followings.add(following);
    judges.set(refused, (judges.get(refused) ?? 0) + 1);
    this.invalidate(type.topic);
    return () => {
      if (!followings.delete(following)) return;
      judges.set(refused, (judges.get(refused) ?? 1) - 1);
      if (judges.get(refused) === 0) judges.delete(refused);
      if (followings.size === 0) versions.delete(type);
      if (versions.size === 0) this.#byTopic.delete(type.topic);
      this.invalidate(type.topic);
    };
  }

  invalidate(topic: string): void {
    // It fails only if the server closes.
    if (!this.#isStarted) this.#start().catch(() => {});
    this.#outdated.add(topic);
    this.#sender?.description.invalidate();
  }

  /** Stores the descriptions that have changed in the cache. */
  update(): void {
    if (this.isCounting) for (const topic of this.#judgedTopics) this.#outdated.add(topic);
    for (const topic of this.#outdated) {
      const description = this.#describe(topic);
      const json = description && JSON.stringify(description);
      if (json === this.#published.get(topic)) continue;
      const [key, sequence] = [keyOf.type(topic), this.#sequence++];
      if (description === undefined || json === undefined) {
        this.#published.delete(topic);
        this.cache.withdraw(key, sequence);
      } else {
        this.#published.set(topic, json);
        const payload = networkNeuron.codec.encode(description);
        this.cache.keep(key, { sequence, payload, fields: noFields });
      }
    }
    this.#outdated.clear();
  }

  async #start(): Promise<void> {
    this.#isStarted = true;
    await this.#table.open();
    const identity = { key: undefined, name: "clients", isTrusted: true, sleeps: false };
    this.#sender = this.#table.obtain(identity);
    this.#sender.description.replaceAnnouncer(this);
    await this.#sender.join();
  }

  #describe(topic: string): FollowersDescription | undefined {
    const versions = this.#byTopic.get(topic);
    const plexuses = (this.isCounting ? this.#refusing.plexusesOf(topic) : [])
      .slice(0, clientsMax)
      .map(({ node, refusals }) => ({ node, refusals: this.#permitted(refusals) }));
    if (versions === undefined && plexuses.length === 0) return undefined;
    const followers = [...(versions ?? [])]
      .slice(0, versionsMax)
      .map(([type, version]) => this.#describeVersion(type, version));
    const server = this.#table.link.parentId;
    return {
      kind: "type",
      topic,
      ...noCounts,
      withheldFrom: [],
      kept: false,
      server,
      followers,
      plexuses,
    };
  }

  /** Clients reveal no more than their server, and a reason may describe a value. */
  #permitted(refusals: readonly RefusedValue[]): readonly RefusedValue[] {
    if (this.#sender?.host.announcesSchemas) return refusals;
    return refusals.length > 0 ? [{ key: "", reason: "the server withholds schemas" }] : [];
  }

  #describeVersion(type: DeclaredType, { followings, judges }: Version): FollowerVersion {
    const { schema, mismatch, isDurable } = type;
    // Keys may name users, and only the advice on settings needs them.
    const listsKeys = isDurable === true && this.#sender?.host.announcesSchemas === true;
    const refusing: Follower[] = [];
    const others: Follower[] = [];
    const hasRefusals = [...judges.keys()].some((refused) => refused?.reasons.size);
    for (const following of followings) {
      const refusals = this.#permitted(refusalsOf(following));
      const list = refusals.length > 0 ? refusing : others;
      if (list.length < clientsMax) list.push(followerOf(following, refusals, listsKeys));
      if ((hasRefusals ? refusing : others).length >= clientsMax) break;
    }
    return {
      schema: this.#sender?.host.announcesSchemas ? schema : undefined,
      acceptsMismatch: mismatch === "accept" || undefined,
      clients: [...refusing, ...others].slice(0, clientsMax),
    };
  }
}

function followerOf(
  { name, keys, mayWrite }: Following,
  refusals: readonly RefusedValue[],
  listsKeys: boolean,
): Follower {
  return {
    name,
    keys: !listsKeys || keys === "all" || keys.size > keysMax ? undefined : [...keys],
    mayWrite: mayWrite || undefined,
    refusals: refusals.length > 0 ? refusals : undefined,
  };
}

function refusalsOf({ keys, refused }: Following): RefusedValue[] {
  const refusals: RefusedValue[] = [];
  if (refused === undefined || refused.reasons.size === 0) return refusals;
  for (const key of keys === "all" ? refused.reasons.keys() : keys) {
    const reason = refused.reasons.get(key);
    if (reason !== undefined) refusals.push({ key, reason });
    if (refusals.length >= keysMax) break;
  }
  return refusals;
}
