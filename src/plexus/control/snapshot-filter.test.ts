import { expect, test } from "vitest";
import type { Follow } from "../../protocol/kept/control-messages.ts";
import { answersTopic } from "../../protocol/requests/control-priority.ts";
import { onlyPermitted } from "./snapshot-filter.ts";

test("a filter removes its topics from the request types that a requester lists", () => {
  const follow = {
    kind: "follow",
    topic: answersTopic,
    keys: ["public", "secret"],
  } as unknown as Follow;
  expect(onlyPermitted(follow, (topic) => topic === "public").keys).toEqual(["public"]);
  expect(onlyPermitted(follow, () => false).keys).toEqual([]);
});

test("a filter removes the sought keys of its topics", () => {
  const sought = { topic: "secret", keyHashes: [7] };
  const follow = { kind: "follow", topic: answersTopic, sought } as unknown as Follow;
  expect(onlyPermitted(follow, (topic) => topic === "secret").sought).toEqual(sought);
  expect(onlyPermitted(follow, (topic) => topic === "public").sought).toBeUndefined();
});
