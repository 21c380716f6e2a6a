import { describe, expect, test } from "vitest";
import { Interest } from "./interest.ts";

const [one, other] = [{}, {}];

describe("Interest", () => {
  test("reports whether a change makes a difference", () => {
    const interest = new Interest();
    expect(interest.set("dev.X", one, false)).toBe(false);
    expect(interest.set("dev.X", one, true)).toBe(true);
    expect(interest.set("dev.X", one, true)).toBe(false);
    expect(interest.set("dev.X", other, true)).toBe(true);
    expect(interest.set("dev.X", one, false)).toBe(true);
    expect(interest.set("dev.X", one, false)).toBe(false);
  });

  test("knows what holders other than a given one want", () => {
    const interest = new Interest();
    expect(interest.isWantedByOthers("dev.X", one)).toBe(false);
    interest.set("dev.X", one, true);
    expect(interest.isWantedByOthers("dev.X", one)).toBe(false);
    expect(interest.isWantedByOthers("dev.X", other)).toBe(true);
    interest.set("dev.X", other, true);
    expect(interest.isWantedByOthers("dev.X", one)).toBe(true);
    interest.set("dev.>", one, true);
    expect(interest.isWantedByOthers("dev.>", other)).toBe(true);
    expect(interest.isWantedByOthers("dev.>", one)).toBe(false);
  });

  test("finds a topic by name or pattern, for all holders and for one", () => {
    const interest = new Interest();
    interest.set("dev.X", one, true);
    interest.set("dev.*.json", other, true);
    expect(["dev.X", "dev.a.json", "dev.Y"].map((topic) => interest.covers(topic))).toEqual([
      true,
      true,
      false,
    ]);
    expect(interest.isWantedBy(one, "dev.X")).toBe(true);
    expect(interest.isWantedBy(other, "dev.X")).toBe(false);
    expect(interest.isWantedBy(one, "dev.a.json")).toBe(false);
    expect(interest.isWantedBy(other, "dev.a.json")).toBe(true);
  });

  test("forgets what nobody wants any more", () => {
    const interest = new Interest();
    for (const target of ["dev.X", "dev.>"]) {
      interest.set(target, one, true);
      interest.set(target, other, true);
      interest.set(target, one, false);
    }
    expect(interest.targets()).toEqual(["dev.X", "dev.>"]);
    for (const target of ["dev.X", "dev.>"]) interest.set(target, other, false);
    expect(interest.targets()).toEqual([]);
    expect(interest.covers("dev.X")).toBe(false);
  });
});
