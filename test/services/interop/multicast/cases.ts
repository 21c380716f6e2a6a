/** The cases of the multicast ganglion: plexo and the original on separate hosts in one network. */
import { checkSame } from "../check-same.ts";
import { Lan } from "../epgm/lan.ts";
import type { Playable } from "../playable.ts";
import { Member, type MemberKind } from "./member.ts";

const counts = [1, 2, 3] as const;

/** The number of messages that each member sends of each type. */
const messageCount = 30;

/** The original's default is 30 s, which would also be the duration of its start. */
const heartbeatIntervalMs = 2_000;

/** The time after which the original repeats a request that nobody has answered. */
const timeoutMs = 5_000;

const probeIntervalMs = 100;

/** Named after the members that ask for an address first. */
const types = ["TheirsFirst", "OursFirst", "AllAtOnce"] as const;
type Type = (typeof types)[number];

/** How many members of each kind take part. */
type Cast = Partial<Readonly<Record<MemberKind, number>>>;

/**
 * @param python A Python with the original, and a pyzmq that supports EPGM. Without it, only the
 *   previous release takes part.
 */
export function multicastCasesOf(python: string | undefined): readonly Playable[] {
  const withPrevious = [1, 2].map((count) => together(python, { ours: count, previous: count }));
  if (python === undefined) return withPrevious;
  const withOriginal = counts.flatMap((ours) =>
    counts.map((original) => together(python, { ours, original })),
  );
  return [...withPrevious, ...withOriginal];
}

function together(python: string | undefined, cast: Cast): Playable {
  const { ours, previous, original } = cast;
  const others =
    previous === undefined ? `${original} of the original` : `${previous} of the previous release`;
  return {
    name: `multicast; ${ours} of ours and ${others} agree and talk`,
    play: async () => {
      await using company = await Company.gather(python, cast);
      const times: string[] = [];
      for (const type of types) times.push(`${type} ${await company.agree(type)} ms`);
      await company.meet();
      await company.talk();
      return times.join(", ");
    },
  };
}

class Company implements AsyncDisposable {
  readonly #lan: Lan;
  readonly #members: readonly Member[];

  /** Starts the members. Resolves when all of them hear each other. */
  static async gather(python: string | undefined, cast: Cast): Promise<Company> {
    const kinds = (["ours", "previous", "original"] as const).flatMap((kind) =>
      Array<MemberKind>(cast[kind] ?? 0).fill(kind),
    );
    const lan = await Lan.open({ near: kinds.map((kind, index) => `${kind}${index}`) });
    const members = lan.hosts.map((host, index) => {
      // "as": there is a host for each kind.
      const kind = kinds[index] as MemberKind;
      return new Member({ kind, host, python, heartbeatIntervalMs });
    });
    const company = new Company(lan, members);
    try {
      await Promise.all(members.map((member) => member.hears(members.length - 1)));
    } catch (error) {
      await company[Symbol.asyncDispose]();
      throw error;
    }
    return company;
  }

  private constructor(lan: Lan, members: readonly Member[]) {
    this.#lan = lan;
    this.#members = members;
  }

  /** Lets all members use a type. @returns The time in ms until the last one had an address. */
  async agree(type: Type): Promise<number> {
    const groups: Readonly<Record<Type, readonly (readonly Member[])[]>> = {
      TheirsFirst: [this.#others, this.#ours],
      OursFirst: [this.#ours, this.#others],
      AllAtOnce: [this.#members],
    };
    const adapted = [];
    for (const group of groups[type]) {
      adapted.push(...(await Promise.all(group.map((member) => member.adapt(type)))));
    }
    const addresses = adapted.map(({ address }) => address);
    checkSame(`the addresses of ${type}`, addresses, Array(addresses.length).fill(addresses[0]));
    const mostMs = Math.max(...adapted.map(({ tookMs }) => tookMs));
    if (mostMs >= timeoutMs) throw new Error(`${type} has an address after ${mostMs} ms only`);
    return mostMs;
  }

  /** Resolves when all members hear each other on each type. */
  async meet(): Promise<void> {
    const timer = setInterval(() => {
      for (const member of this.#members) {
        for (const type of types) member.do({ type, texts: ["probe"] });
      }
    }, probeIntervalMs);
    try {
      await this.#eachWay((member, type, sender) => member.probed(type, sender));
    } finally {
      clearInterval(timer);
    }
  }

  /** Lets each member send messages of all types, and checks that all arrive in order and once. */
  async talk(): Promise<void> {
    const texts = Array.from({ length: messageCount }, (_, index) => index);
    for (const member of this.#members) for (const type of types) member.do({ type, texts });
    await this.#eachWay((member, type, sender) => member.reached(type, sender, messageCount - 1));
    await this.#eachWay((member, type, sender) => {
      checkSame(`${type} of ${sender} at ${member.name}`, member.of(type, sender), texts);
    });
    for (const { name, incidents } of this.#members) {
      checkSame(`incidents at ${name}`, incidents, []);
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#members.map((member) => member[Symbol.asyncDispose]()));
    await this.#lan[Symbol.asyncDispose]();
  }

  async #eachWay(
    act: (member: Member, type: Type, sender: string) => Promise<void> | void,
  ): Promise<void> {
    for (const member of this.#members) {
      for (const { name } of this.#members) {
        if (name === member.name) continue;
        for (const type of types) await act(member, type, name);
      }
    }
  }

  get #ours(): readonly Member[] {
    return this.#members.filter(({ kind }) => kind === "ours");
  }

  get #others(): readonly Member[] {
    return this.#members.filter(({ kind }) => kind !== "ours");
  }
}
