import fc from "fast-check";
import { expect, test, vi } from "vitest";
import type { KeyWatcher } from "../../core/state.ts";
import { Directory } from "./directory.ts";
import { Selection } from "./selection.ts";

interface Entry {
  readonly sender: string;
  readonly arrival: number;
  readonly value: { readonly answer: string; readonly keys: string[] | undefined };
  isStale: boolean;
}

/** A directory and a selection over offers that the test controls. Its own id is "0". */
class Fleet {
  readonly entries = new Map<string, Entry>();
  /** The responders whose offers were read, or whose routes were looked up. */
  readonly visited = new Set<string>();
  readonly directory: Directory;
  readonly selection: Selection;
  /** The first hop to all responders. */
  hop = { isReachable: true, send: vi.fn() };
  #arrivalCount = 0;
  #changed: KeyWatcher = () => {};

  constructor() {
    const source = {
      all: () => {
        for (const id of this.entries.keys()) this.visited.add(id);
        return [...this.entries.values()];
      },
      find: (_topic: string, id: string) => this.entries.get(id),
      watch: (changed: KeyWatcher) => {
        this.#changed = changed;
      },
    };
    const ignore = (): void => {};
    const control = {
      register: ignore,
      renew: ignore,
      syncOf: ignore,
      driverOf: () => ({ act: ignore }),
    };
    // "as": these stand-ins have only the members that choosing a responder uses.
    this.directory = new Directory(
      control as never,
      { sourceOf: () => source } as never,
      "0",
      ignore,
    );
    const hopTo = (id: string): object => {
      this.visited.add(id);
      return this.hop;
    };
    const register = (): object => ({ state: "open", sendHello: ignore });
    this.selection = new Selection(
      { asked: { name: "Ask" }, answered: { name: "Reply" } } as never,
      { id: "0", directory: this.directory, router: { hopTo }, host: {}, register } as never,
    );
  }

  join(id: string, keys: string[] | undefined, answer = "Reply"): void {
    const offer = { topic: "Ask", answer, keys, silenceMsMax: undefined };
    const { visited } = this;
    this.entries.delete(id);
    this.entries.set(id, {
      sender: id,
      arrival: this.#arrivalCount++,
      isStale: false,
      get value() {
        visited.add(id);
        return offer;
      },
    });
    if (id === "0") this.directory.add(offer);
    this.#changed("Ask", new Set([id]));
  }

  leave(id: string): void {
    this.entries.delete(id);
    if (id === "0") this.directory.withdraw("Ask");
    this.#changed("Ask", new Set([id]));
  }

  silenceAll(): void {
    for (const entry of this.entries.values()) entry.isStale = true;
    this.#changed("Ask", new Set([...this.entries.keys()].reverse()));
  }

  toggleFreshness(id: string): void {
    const entry = this.entries.get(id);
    if (entry !== undefined && id !== "0") entry.isStale = !entry.isStale;
    this.#changed("Ask", new Set([id]));
  }

  /** Like `leave`, from a source that does not tell whose offer has changed. */
  vanish(id: string): void {
    if (id !== "0") this.entries.delete(id);
    this.#changed("Ask");
  }

  choose(key: string | undefined): string | undefined {
    return this.selection.next({ key, options: {} } as never, Number.MAX_VALUE)?.listing.id;
  }
}

test("a change of one device visits no other offer, link or route", () => {
  const fleet = new Fleet();
  for (let id = 1; id <= 100; id++) fleet.join(`${id}`, [`${id}`]);
  expect(fleet.selection.links).toHaveLength(100);
  for (const link of fleet.selection.links) {
    let { listing } = link;
    fleet.choose(listing.id);
    Object.defineProperty(link, "listing", {
      get: () => {
        fleet.visited.add(listing.id);
        return listing;
      },
      set: (next: typeof listing) => {
        listing = next;
      },
    });
  }
  fleet.visited.clear();
  fleet.toggleFreshness("50");
  expect(fleet.choose("50")).toBeUndefined();
  expect(fleet.directory.lossOf("Ask", "50")).toMatchObject({ id: "50", isSilent: true });
  fleet.toggleFreshness("50");
  expect(fleet.choose("50")).toBe("50");
  fleet.leave("50");
  expect(fleet.choose("50")).toBeUndefined();
  expect(fleet.directory.lossOf("Ask", "50")).toMatchObject({ id: "50", isSilent: false });
  fleet.join("50", ["50"]);
  expect(fleet.choose("50")).toBe("50");
  expect([...fleet.visited]).toEqual(["50"]);
});

test("after a change of another offer, new and open calls take the current route", () => {
  const fleet = new Fleet();
  for (const id of ["1", "2"]) {
    fleet.join(id, [id]);
    fleet.choose(id);
  }
  const [first, second] = fleet.selection.links;
  fleet.hop = { isReachable: true, send: vi.fn() };
  fleet.join("3", ["3"]);
  fleet.choose("1");
  expect(first?.hop).toBe(fleet.hop);
  // "as": the link reads only the kind.
  second?.send({ kind: "cancel" } as never);
  expect(fleet.hop.send).toHaveBeenCalledOnce();
});

test("responders that become silent together cause one renewal, and are lost in their order", async () => {
  const fleet = new Fleet();
  for (const id of ["1", "2", "3"]) fleet.join(id, [id]);
  expect(fleet.selection.count).toBe(3);
  const renew = vi.spyOn(fleet.directory, "renew");
  fleet.silenceAll();
  await Promise.resolve();
  expect(renew).toHaveBeenCalledOnce();
  expect(fleet.directory.lossOf("Ask")?.id).toBe("3");
});

test("after any changes, responders take turns as after a full rebuild", () => {
  const change = fc.record({
    kind: fc.constantFrom("join", "join", "leave", "vanish", "toggleFreshness", "toggleFreshness"),
    id: fc.constantFrom("0", "1", "2", "3", "4"),
    keys: fc.option(fc.array(fc.constantFrom("a", "b"), { maxLength: 3 }), { nil: undefined }),
    answer: fc.constantFrom("Reply", "Reply", "Reply", "Other"),
  });
  const rounds = fc.array(fc.array(change, { maxLength: 4 }), { minLength: 20 });
  fc.assert(
    fc.property(rounds, (batches) => {
      const fleet = new Fleet();
      const turns = new Map<string | undefined, number>();
      for (const batch of batches) {
        for (const { kind, id, keys, answer } of batch) fleet[kind](id, keys, answer);
        const fresh = [...fleet.entries.values()]
          .filter(({ isStale }) => !isStale)
          .sort((one, other) => Number(other.sender === "0") - Number(one.sender === "0"));
        expect(fleet.directory.firstResponderOf("Ask")?.id).toBe(fresh[0]?.sender);
        const all = fresh.filter(({ value }) => value.answer === "Reply");
        expect(fleet.selection.links.map(({ listing }) => listing.id)).toEqual(
          all.map(({ sender }) => sender),
        );
        for (const key of [undefined, "a", "b"]) {
          let name = key;
          let group = all.filter(({ value }) => key === undefined || value.keys?.includes(key));
          if (key !== undefined && group.length === 0) {
            turns.delete(key);
            name = "without keys";
            group = all.filter(({ value }) => value.keys === undefined);
          }
          const index = (turns.get(name) ?? 0) % group.length;
          if (group.length > 0) turns.set(name, index + 1);
          expect(fleet.choose(key)).toBe(group[index]?.sender);
        }
      }
    }),
  );
});
