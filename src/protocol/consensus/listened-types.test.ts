import fc from "fast-check";
import { describe, expect, test } from "vitest";
import { OwnListenedTypes, PeerListenedTypes } from "./listened-types.ts";
import { TypeIndex } from "./type-index.ts";

function namesFrom(first: number, count: number): string[] {
  return Array.from({ length: count }, (_, index) => `dev.Type${first + index}`);
}

function own(names: readonly string[], namesMax = 4): OwnListenedTypes {
  const types = new OwnListenedTypes(namesMax);
  for (const name of names) types.set(name, true);
  return types;
}

describe("R2: heartbeats tell the types listened to", () => {
  test("R2: new types are announced first, as fast as heartbeats are allowed", () => {
    const types = own(namesFrom(0, 10));
    while (types.hasUnannounced) types.nextAnnouncement();
    types.set("dev.New", true);
    expect(types.hasUnannounced).toBe(true);
    expect(types.nextAnnouncement().listening[0]).toBe("dev.New");
    expect(types.hasUnannounced).toBe(false);
  });

  test("R2: any sufficient series of heartbeats names every type", () => {
    fc.assert(
      fc.property(fc.integer({ min: 0, max: 40 }), fc.nat(20), (count, skipped) => {
        const types = own(namesFrom(0, count));
        for (let index = 0; index < skipped; index += 1) types.nextAnnouncement();
        const told = new Set<string>();
        types.announceAll();
        for (let index = 0; index < Math.ceil(count / 4); index += 1) {
          for (const name of types.nextAnnouncement().listening) told.add(name);
        }
        expect(told.size).toBe(count);
      }),
    );
  });

  test("R2: a new type does not count as announced while others are repeated", () => {
    const types = own(namesFrom(0, 3), 2);
    types.nextAnnouncement();
    types.announceAll();
    types.nextAnnouncement();
    types.set("dev.New", true);
    expect(types.hasAnnounced("dev.New")).toBe(false);
    while (types.hasUnannounced) types.nextAnnouncement();
    expect(types.hasAnnounced("dev.New")).toBe(true);
  });

  test("R2: announced types stay announced when another one is removed", () => {
    const types = own(["dev.A"], 2);
    types.nextAnnouncement();
    for (const name of ["dev.B", "dev.C"]) types.set(name, true);
    types.nextAnnouncement();
    types.set("dev.B", false);
    expect(["dev.A", "dev.C"].map((name) => types.hasAnnounced(name))).toEqual([true, true]);
  });

  test("R2: whether a type was announced is known for each, after any changes", () => {
    const change = fc.oneof(
      fc.record({ add: fc.nat(9) }),
      fc.record({ remove: fc.nat(9) }),
      fc.constant("tell" as const),
      fc.constant("tell all" as const),
    );
    fc.assert(
      fc.property(fc.array(change, { maxLength: 30 }), (changes) => {
        const types = own([], 2);
        const untold = new Set<string>();
        const names = new Set<string>();
        for (const each of changes) {
          if (each === "tell") {
            for (const name of types.nextAnnouncement().listening) untold.delete(name);
          } else if (each === "tell all") {
            types.announceAll();
            for (const name of names) untold.add(name);
          } else if ("add" in each) {
            const name = `dev.Type${each.add}`;
            if (types.set(name, true)) untold.add(name);
            names.add(name);
          } else {
            types.set(`dev.Type${each.remove}`, false);
            untold.delete(`dev.Type${each.remove}`);
            names.delete(`dev.Type${each.remove}`);
          }
          for (const name of untold) expect(types.hasAnnounced(name)).toBe(false);
          if (!types.hasUnannounced)
            for (const name of names) expect(types.hasAnnounced(name)).toBe(true);
        }
      }),
    );
  });

  test("R2: when all types are announced, every eighth heartbeat repeats some", () => {
    const types = own(namesFrom(0, 4));
    types.nextAnnouncement();
    const counts = Array.from({ length: 16 }, () => types.nextAnnouncement().listening.length);
    expect(counts).toEqual([0, 0, 0, 0, 0, 0, 0, 4, 0, 0, 0, 0, 0, 0, 0, 4]);
  });

  test("the digest depends only on the set, not on earlier changes", () => {
    const types = own(["a", "b", "c"]);
    types.set("b", false);
    expect(types.nextAnnouncement().listeningDigest).toBe(
      own(["c", "a"]).nextAnnouncement().listeningDigest,
    );
    expect(types.nextAnnouncement().listeningDigest).not.toBe(
      own(["a", "b"]).nextAnnouncement().listeningDigest,
    );
  });

  test("removing an unknown type and adding a known one have no effect", () => {
    const types = own(["a", "b"]);
    types.set("c", false);
    types.set("a", true);
    expect([...types.nextAnnouncement().listening].sort()).toEqual(["a", "b"]);
  });
});

describe("the announced types of another node", () => {
  test("R2: all become known, even if heartbeats are lost or repeated", () => {
    const changes = fc.array(
      fc.record({ name: fc.nat(30).map((index) => `dev.Type${index}`), adds: fc.boolean() }),
      { maxLength: 40 },
    );
    fc.assert(
      fc.property(changes, fc.array(fc.nat(2), { minLength: 50 }), (allChanges, copies) => {
        const types = new OwnListenedTypes(4);
        const heard = new PeerListenedTypes(new TypeIndex());
        const listened = new Set<string>();
        const say = (count: number): void => {
          const said = types.nextAnnouncement();
          for (let copy = 0; copy < count; copy += 1) heard.merge(said);
        };
        for (const [index, { name, adds }] of allChanges.entries()) {
          if (adds) {
            types.set(name, true);
            listened.add(name);
          } else {
            types.set(name, false);
            listened.delete(name);
          }
          say(copies[index] ?? 1);
        }
        // Names come with one heartbeat in eight, four at a time.
        for (let index = 0; index < 88; index += 1) say(1);
        for (let index = 0; index <= 30; index += 1) {
          const name = `dev.Type${index}`;
          expect(heard.has(name)).toBe(listened.has(name));
        }
      }),
    );
  });

  test("earlier types still count until all new ones are announced", () => {
    const heard = new PeerListenedTypes(new TypeIndex());
    heard.merge(own(["dev.Old"]).nextAnnouncement());
    const types = own(namesFrom(0, 6));
    heard.merge(types.nextAnnouncement());
    expect(heard.has("dev.Old")).toBe(true);
    heard.merge(types.nextAnnouncement());
    expect(heard.has("dev.Old")).toBe(false);
  });

  test("a type that was removed is known from the next heartbeat", () => {
    const types = own(["dev.A", "dev.B"]);
    const heard = new PeerListenedTypes(new TypeIndex());
    heard.merge(types.nextAnnouncement());
    types.set("dev.A", false);
    heard.merge(types.nextAnnouncement());
    expect(["dev.A", "dev.B"].map((name) => heard.has(name))).toEqual([false, true]);
  });

  test("R2: even of many types, a removed one is forgotten as fast as heartbeats are allowed", () => {
    const types = own(namesFrom(0, 10));
    const heard = new PeerListenedTypes(new TypeIndex());
    const tellAll = (): number => {
      let count = 0;
      for (; types.isAnnouncing; count += 1) heard.merge(types.nextAnnouncement());
      return count;
    };
    tellAll();
    types.set("dev.Type3", false);
    heard.merge(types.nextAnnouncement());
    types.set("dev.New", true);
    expect(tellAll()).toBe(3);
    expect(["dev.Type3", "dev.Type4", "dev.New"].map((name) => heard.has(name))).toEqual([
      false,
      true,
      true,
    ]);
    expect(types.nextAnnouncement().listening).toEqual([]);
  });

  test("L2: more names than addresses are not kept", () => {
    const index = new TypeIndex();
    const heard = new PeerListenedTypes(index);
    for (let round = 0; round < 1_100; round += 1) {
      heard.merge({
        listeningDigest: 1n,
        listeningCount: 1_100 * 64,
        listening: namesFrom(round * 64, 64),
      });
    }
    expect(index.get("dev.Type65535")).toBe(65_535);
    expect(index.get("dev.Type65536")).toBeUndefined();
    expect(heard.has("dev.Type65536")).toBe(false);
  });

  test("L2: a name without listeners makes room for another one", () => {
    const index = new TypeIndex();
    const [one, other] = [new PeerListenedTypes(index), new PeerListenedTypes(index)];
    other.merge(own(["dev.Stays", "dev.>"]).nextAnnouncement());
    for (let round = 0; round < 1_100; round += 1) {
      one.merge(own(["dev.Stays", ...namesFrom(round * 64, 63)], 64).nextAnnouncement());
    }
    expect(one.has(`dev.Type${1_099 * 64}`)).toBe(true);
    expect(index.get(`dev.Type${1_098 * 64}`)).toBeUndefined();
    one.forget();
    expect(index.get(`dev.Type${1_099 * 64}`)).toBeUndefined();
    expect([other.has("dev.Stays"), [...index.patterns].length]).toEqual([true, 1]);
    other.forget();
    expect([...index.patterns]).toEqual([]);
  });
});
