import fc from "fast-check";
import { expect, test } from "vitest";
import { Directory } from "./directory.ts";
import { Selection } from "./selection.ts";

interface Entry {
  readonly sender: string;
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
  #changed = (_topic: string): void => {};

  constructor() {
    const source = {
      all: () => [...this.entries.values()],
      find: (_topic: string, id: string) => this.entries.get(id),
      watch: (changed: (topic: string) => void) => {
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
      return { isReachable: true };
    };
    const register = (): object => ({ state: "open", sendHello: ignore });
    this.selection = new Selection(
      { asked: { name: "Ask" }, answered: { name: "Reply" } } as never,
      { id: "0", directory: this.directory, router: { hopTo }, host: {}, register } as never,
    );
  }

  join(id: string, keys: string[] | undefined, answer = "Reply"): void {
    const offer = { topic: "Ask", answer, keys, hasSessions: true, silenceMsMax: undefined };
    const { visited } = this;
    this.entries.delete(id);
    this.entries.set(id, {
      sender: id,
      isStale: false,
      get value() {
        visited.add(id);
        return offer;
      },
    });
    if (id === "0") this.directory.add(offer);
    this.#changed("Ask");
  }

  leave(id: string): void {
    this.entries.delete(id);
    if (id === "0") this.directory.withdraw("Ask");
    this.#changed("Ask");
  }

  toggleFreshness(id: string): void {
    const entry = this.entries.get(id);
    if (entry !== undefined && id !== "0") entry.isStale = !entry.isStale;
    this.#changed("Ask");
  }

  choose(key: string | undefined): string | undefined {
    return this.selection.next({ key, options: {} } as never, Number.MAX_VALUE)?.listing.id;
  }
}

test("a change of one device reads no other offer, and looks up no unused route", () => {
  const fleet = new Fleet();
  for (let id = 1; id <= 100; id++) fleet.join(`${id}`, [`${id}`]);
  expect(fleet.selection.links).toHaveLength(100);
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

test("after any changes, responders take turns as after a full rebuild", () => {
  const change = fc.record({
    kind: fc.constantFrom("join", "join", "leave", "toggleFreshness", "toggleFreshness"),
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
        const all = [...fleet.entries.values()]
          .filter(({ isStale, value }) => !isStale && value.answer === "Reply")
          .sort((one, other) => Number(other.sender === "0") - Number(one.sender === "0"));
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
