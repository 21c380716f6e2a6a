import { expect, test } from "vitest";
import { AgeRequests } from "./age-requests.ts";

const first = { after: 4, upTo: 10, isLast: false };
const second = { after: 10, upTo: 20, isLast: false };
const last = { after: 20, upTo: 30, isLast: true };

test.each([
  { parts: [first, second, last], timelyUpTo: [10, 20, undefined] },
  { parts: [first, last, second], timelyUpTo: [10, 10, undefined] },
  { parts: [last, second, first], timelyUpTo: [4, 4, undefined] },
])(
  "one snapshot gives all ages, in any order of its parts: $timelyUpTo",
  ({ parts, timelyUpTo }) => {
    const ages = new AgeRequests();
    ages.doubtAfter(4);
    const progress = parts.map((part) => {
      ages.timelySnapshotArrived(part);
      return ages.timelyUpTo;
    });
    expect(progress).toEqual(timelyUpTo);
  },
);

test("a snapshot does not cover messages that were late after its last part", () => {
  const ages = new AgeRequests();
  ages.doubtAfter(4);
  ages.timelySnapshotArrived(last);
  ages.doubtAfter(35);
  ages.timelySnapshotArrived(first);
  ages.timelySnapshotArrived(second);
  expect(ages.timelyUpTo).toBe(30);
});
