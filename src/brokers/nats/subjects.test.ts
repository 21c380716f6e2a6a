import { describe, expect, test } from "vitest";
import { UsageError } from "../../util/errors.ts";
import { Subjects } from "./subjects.ts";

describe("the subject that a stream takes for a topic", () => {
  test.each([
    ["dev.brewery.Ale.json", "dev.brewery.>"],
    ["Ale.json", "Ale.>"],
    ["Ale", "Ale"],
    ["dev.*.Ale.json", "dev.>"],
    ["*.Ale.json", undefined],
    [">", undefined],
    // Else the server would not hear its clients any more.
    ["$JS.Ale.json", undefined],
    ["_INBOX.Ale.json", undefined],
    ["_INBOXES.Ale.json", "_INBOXES.>"],
  ])("%s: %s", (topic, family) => {
    expect(new Subjects(undefined).namespaceOf(topic)).toBe(family);
  });

  test("an own prefix for answers is taken like that of others", () => {
    const subjects = new Subjects(undefined, "_INBOX_brewer");
    expect(subjects.namespaceOf("_INBOX_brewer.a.b")).toBeUndefined();
    expect(subjects.isSystemMatch(">", "_INBOX_brewer.a.b")).toBe(true);
  });

  test("with a prefix, it is everything below the prefix", () => {
    expect(new Subjects("plant7").namespaceOf("plant7.$JS.Ale.json")).toBe("plant7.>");
  });
});

test.each(["$JS", "$SYS.REQ", "_INBOX", "_INBOX.a", "a.>", ""])(
  "%j is not a valid prefix",
  (prefix) => {
    expect(() => new Subjects(prefix)).toThrow(UsageError);
  },
);
